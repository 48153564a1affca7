/** The two event lists: events near the cursor, and the key events of the whole run. */

import { displayText, displayTime } from '../../history/display.ts';
import { element } from '../../reports/client/elements.ts';
import { describeEffects } from '../../reports/explain/step-text.ts';
import { describeTapeEvent } from '../event-text.ts';
import type { Play } from '../play.ts';
import type { TapeEvent } from '../tape.ts';

const before = 7;
const after = 5;
const keyEventsMax = 60;

/** Formats a time to the microsecond, which is needed to distinguish consecutive messages. */
export const exactTime = (ns: number): string => `${(ns / 1e9).toFixed(6)} s`;

export type Seek = (cursor: number) => void;

function line(play: Play, at: number, seek: Seek, id: string, timeOf: (ns: number) => string): HTMLLIElement {
  const event = play.events[at] as TapeEvent;
  const isCurrent = at === play.cursor;
  const isViolation = at === play.violation?.at;
  const state = at > play.cursor ? 'later' : isViolation ? 'wrong' : '';
  return element(
    'li',
    { class: state },
    element(
      'button',
      { type: 'button', id: `${id}-${at}`, 'aria-current': isCurrent ? 'step' : undefined, click: () => seek(at) },
      element('span', { class: 'when' }, timeOf(event.atNs)),
      element('span', {}, `${isViolation ? '✗ ' : ''}${describeTapeEvent(event, play.tape)}`),
    ),
  );
}

export function nearbyEvents(play: Play, seek: Seek): HTMLElement {
  const from = Math.max(0, play.cursor - before);
  const to = Math.min(play.events.length, play.cursor + after + 1);
  const indexes = Array.from({ length: to - from }, (_, i) => from + i);
  return element('ol', { class: 'events' }, ...indexes.map((at) => line(play, at, seek, 'at', exactTime)));
}

/** Shows the input and effects of the current step. Returns undefined for other events. */
export function stepDetails(play: Play): HTMLElement | undefined {
  const step = play.events[play.cursor];
  if (step?.is !== 'step') return undefined;
  const { event, effects } = step;
  const effectsText = displayText(describeEffects(effects, undefined, 1));
  const body = event.type === 'message' ? JSON.stringify(event.message.body, null, 2).split('\n') : undefined;
  return element(
    'div',
    { class: 'details' },
    element('p', {}, effectsText === '' ? 'This step has no effects.' : `Effects: ${effectsText}`),
    body !== undefined
      ? element(
          'details',
          {},
          element('summary', {}, 'Message body'),
          element('pre', { tabindex: 0, 'aria-label': 'Message body' }, body.map(displayText).join('\n')),
        )
      : undefined,
  );
}

/** Returns the indexes of the key events: faults, crashes, new leaders, and the conflicting ops. */
export function keyEventsOf({ events, violation, tape }: Play): readonly number[] {
  const leaders = new Map<string, boolean>();
  const indexes = events.flatMap((event, at) => {
    if (at === violation?.at) return [at];
    if (event.is === 'change') {
      const { node, primary, role } = event.change;
      const isKeyChange = (primary && leaders.get(node) !== true) || role === 'down';
      leaders.set(node, primary);
      return isKeyChange ? [at] : [];
    }
    if (event.is !== 'line') return [];
    const { process, type, index } = event.op;
    if (process === 'nemesis') return [at];
    const invocation = type === 'invoke' ? index : tape.history.invocationOf(index);
    return violation?.conflictingOps.has(invocation) ? [at] : [];
  });
  // Prefer the events that lead up to the violation.
  const end = violation === undefined ? keyEventsMax : indexes.indexOf(violation.at) + keyEventsMax / 4;
  return indexes.slice(Math.max(0, end - keyEventsMax), Math.max(end, keyEventsMax));
}

export function keyEventList(play: Play, indexes: readonly number[], seek: Seek): HTMLElement {
  return element('ol', { class: 'events' }, ...indexes.map((at) => line(play, at, seek, 'moment', displayTime)));
}
