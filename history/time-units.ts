/** Units of time. Histories and runtimes count nanoseconds; options and timers count milliseconds. */
export const nsPerMs = 1_000_000;
export const nsPerS = 1_000_000_000;

/** Formats nanoseconds as seconds: `1.5 s`. */
export const nsAsSeconds = (ns: number, decimals = 1): string => `${(ns / nsPerS).toFixed(decimals)} s`;

/** Formats milliseconds as seconds: `1.5 s`. */
export const msAsSeconds = (ms: number, decimals = 1): string => `${(ms / 1000).toFixed(decimals)} s`;
