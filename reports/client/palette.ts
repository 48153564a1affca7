/** Canvas colors are read from the style sheet, so that the light and dark themes are defined in one place. */
import type { FaultColor } from '../html/fault-color.ts';

export interface Palette {
  readonly text: string;
  readonly muted: string;
  readonly rule: string;
  readonly ground: string;
  readonly invalid: string;
  readonly types: readonly string[];
  /** The colors of events that are causally before and after the selection. */
  readonly before: string;
  readonly after: string;
  readonly primary: string;
  readonly follower: string;
  readonly candidate: string;
  readonly stopped: string;
  readonly onStrong: string;
  fault(color: FaultColor): string;
}

export function readPalette(): Palette {
  const style = getComputedStyle(document.documentElement);
  const colour = (name: string): string => style.getPropertyValue(`--${name}`).trim();
  const faults = new Map(
    ['partition', 'kill', 'pause', 'clock', 'packet', 'disk'].map((family) => [family, colour(`fault-${family}`)]),
  );
  return {
    text: colour('text'),
    muted: colour('muted'),
    rule: colour('rule'),
    ground: colour('raised'),
    invalid: colour('invalid'),
    types: [colour('ok'), colour('fail'), colour('info'), colour('refused')],
    before: colour('before'),
    after: colour('after'),
    primary: colour('primary'),
    follower: colour('follower'),
    candidate: colour('candidate'),
    stopped: colour('stopped'),
    onStrong: colour('on-strong'),
    fault: (color) => faults.get(color) ?? '',
  };
}

export const font = '11.5px system-ui, sans-serif';

/** Calls `listener` when the user switches between the light and dark themes. */
export function onThemeChange(listener: () => void): void {
  matchMedia('(prefers-color-scheme: dark)').addEventListener('change', listener);
}
