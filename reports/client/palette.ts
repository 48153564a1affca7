/** Canvas colors are read from the style sheet, so that the light and dark themes are defined in one place. */
import type { FaultColor } from '../html/fault-color.ts';

const faultColors: readonly FaultColor[] = ['partition', 'kill', 'pause', 'clock', 'packet', 'disk'];

/** The variables of the style sheet. `before` and `after` are for events in the selection's causal past and future. */
const colorNames = [
  ...(['text', 'muted', 'rule', 'raised', 'on-strong', 'invalid', 'before', 'after'] as const),
  ...(['ok', 'fail', 'info', 'refused'] as const),
  ...(['primary', 'follower', 'candidate', 'stopped'] as const),
  ...faultColors.map((color) => `fault-${color}` as const),
];

export type ColorName = (typeof colorNames)[number];

/** The colors of the current theme. */
export const palette = {} as Record<ColorName, string>;

function readPalette(): void {
  const style = getComputedStyle(document.documentElement);
  for (const name of colorNames) palette[name] = style.getPropertyValue(`--${name}`).trim();
}

export const font = '11.5px system-ui, sans-serif';

const darkTheme = matchMedia('(prefers-color-scheme: dark)');

/** Calls `listener` when the user has switched between the light and dark themes, and `palette` has been updated. */
export const onThemeChange = (listener: () => void): void => darkTheme.addEventListener('change', listener);

readPalette();
onThemeChange(readPalette);
