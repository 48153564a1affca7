/** The seed decides what a node does, or no run could be done again. */
import { displayTime, displayValue } from '../history/display.ts';
import { encodeOp } from '../history/jsonl.ts';
import type { Op } from '../history/op.ts';
import type { Violation } from './violation.ts';

/** @param how what has shown it */
export const notDeterministic = (how: string): Violation => ({
  checker: 'determinism',
  kind: '',
  reason: `the nodes are not deterministic: ${how}; the usual causes are a clock, chance, and state outside of the node`,
  isVisible: false,
});

/** Of two histories of one spec; undefined where they are the same. */
export function differenceOf(first: readonly Op[], second: readonly Op[]): Violation | undefined {
  for (let line = 0; line < Math.max(first.length, second.length); line++) {
    const [a, b] = [first[line], second[line]];
    if (a !== undefined && b !== undefined && encodeOp(a) === encodeOp(b)) continue;
    // Where nothing but the time differs, it may do so in the last digit.
    const time = a && b && displayTime(a.time) === displayTime(b.time) && a.time !== b.time ? inNs : displayTime;
    const [one, other] = [a, b].map((op) => (op === undefined ? 'its end' : `${told(op)} at ${time(op.time)}`));
    return notDeterministic(`the first difference is line ${line + 1} of the history, once ${one}, and then ${other}`);
  }
  return undefined;
}

const inNs = (ns: number): string => `${ns} ns`;

function told({ process, type, f, key, value, node }: Op): string {
  const what = [type, f, displayValue(value), ...(key === undefined ? [] : [`of key ${displayValue(key)}`])].join(' ');
  return process === 'nemesis' ? `"${what}" of the nemesis` : `"${what}" of process ${process} on ${node}`;
}
