/** Combines the health check of a service with that of its image, and with Docker's defaults. */
import type { ImageHealthCheck } from '../../harness/systems/unpacked-image.ts';
import { nsPerMs } from '../../history/time-units.ts';
import { type Service, unescaped } from './project.ts';

export interface HealthCheck {
  readonly command: readonly string[];
  readonly intervalMs: number;
  readonly timeoutMs: number;
  /** Until the first success, failures during this time do not count, and `startIntervalMs` applies. */
  readonly startPeriodMs: number;
  readonly startIntervalMs: number;
  readonly retries: number;
}

const unitsMs: Readonly<Record<string, number>> = { h: 3_600_000, m: 60_000, s: 1000, ms: 1 };

/** Parses a duration as Go prints it, such as `1m30s`. */
const durationMsOf = (text = ''): number =>
  [...text.matchAll(/([\d.]+)(\D+)/g)].reduce(
    (sum, [, count, unit = '']) => sum + Number(count) * (unitsMs[unit] ?? 0),
    0,
  );

/** Returns undefined if the service has none. */
export function healthCheckOf(
  { healthcheck: own = {} }: Service,
  inherited: ImageHealthCheck = {},
): HealthCheck | undefined {
  const [form = 'NONE', ...words] = own.test?.length ? own.test.map(unescaped) : (inherited.Test ?? []);
  if (own.disable || form === 'NONE') return undefined;
  const timeMs = (text: string | undefined, inheritedNs = 0): number => durationMsOf(text) || inheritedNs / nsPerMs;
  return {
    command: form === 'CMD' ? words : ['/bin/sh', '-c', ...words],
    intervalMs: timeMs(own.interval, inherited.Interval) || 30_000,
    timeoutMs: timeMs(own.timeout, inherited.Timeout) || 30_000,
    startPeriodMs: timeMs(own.start_period, inherited.StartPeriod),
    startIntervalMs: timeMs(own.start_interval, inherited.StartInterval) || 5000,
    retries: own.retries || inherited.Retries || 3,
  };
}
