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

export type Go = (cursor: number) => void;

function line(play: Play, place: number, go: Go, id: string, timeOf: (ns: number) => string): HTMLLIElement {
  const event = play.events[place] as TapeEvent;
  const isNow = place === play.cursor;
  const isWrong = place === play.violation?.at;
  const state = place > play.cursor ? 'later' : isWrong ? 'wrong' : '';
  return element(
    'li',
    { class: state },
    element(
      'button',
      { type: 'button', id: `${id}-${place}`, 'aria-current': isNow ? 'step' : undefined, click: () => go(place) },
      element('span', { class: 'when' }, timeOf(event.atNs)),
      element('span', {}, `${isWrong ? '✗ ' : ''}${describeTapeEvent(event, play.tape)}`),
    ),
  );
}

export function nearbyEvents(play: Play, go: Go): HTMLElement {
  const from = Math.max(0, play.cursor - before);
  const to = Math.min(play.events.length, play.cursor + after + 1);
  const places = Array.from({ length: to - from }, (_, i) => from + i);
  return element('ol', { class: 'events' }, ...places.map((place) => line(play, place, go, 'at', exactTime)));
}

/** Shows the input and effects of the current step. Returns undefined for other events. */
export function stepDetails(play: Play): HTMLElement | undefined {
  const step = play.events[play.cursor];
  if (step?.is !== 'step') return undefined;
  const { event, effects } = step;
  const did = displayText(describeEffects(effects, undefined, 1));
  const body = event.type === 'message' ? JSON.stringify(event.message.body, null, 2).split('\n') : undefined;
  return element(
    'div',
    { class: 'details' },
    element('p', {}, did === '' ? 'This step has no effects.' : `Effects: ${did}`),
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
  const places = events.flatMap((event, place) => {
    if (place === violation?.at) return [place];
    if (event.is === 'change') {
      const { node, primary, role } = event.change;
      const isNews = (primary && leaders.get(node) !== true) || role === 'down';
      leaders.set(node, primary);
      return isNews ? [place] : [];
    }
    if (event.is !== 'line') return [];
    const { process, type, index } = event.op;
    if (process === 'nemesis') return [place];
    const invocation = type === 'invoke' ? index : tape.history.invocationOf(index);
    return violation?.conflictingOps.has(invocation) ? [place] : [];
  });
  // Prefer the events that lead up to the violation.
  const end = violation === undefined ? keyEventsMax : places.indexOf(violation.at) + keyEventsMax / 4;
  return places.slice(Math.max(0, end - keyEventsMax), Math.max(end, keyEventsMax));
}

export function keyEventList(play: Play, places: readonly number[], go: Go): HTMLElement {
  return element('ol', { class: 'events' }, ...places.map((place) => line(play, place, go, 'moment', displayTime)));
}
