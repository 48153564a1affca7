/** The list of in-flight messages, with buttons to deliver, drop, delay, or duplicate each. */

import { displayMs } from '../../history/display.ts';
import { element } from '../../reports/client/elements.ts';
import type { InFlightMessage } from '../cluster.ts';
import type { Act, Play } from '../play.ts';
import { editButtons } from './controls.ts';
import { formatMessage } from './json-summary.ts';

const shownMax = 40;
const delayMs = 200;

export function messageList(play: Play, act: Act): readonly HTMLElement[] {
  const { inFlight } = play.cluster;
  if (inFlight.length === 0) return [element('p', { class: 'hint' }, 'No messages are in flight.')];
  const omitted = inFlight.length - shownMax;
  return [
    element(
      'ul',
      { class: 'messages' },
      ...inFlight.slice(0, shownMax).map((each, i) => messageLine(play, each, i, act)),
    ),
    ...(omitted > 0 ? [element('p', { class: 'hint' }, `And ${omitted} more.`)] : []),
  ];
}

function messageLine(play: Play, { flight, ...message }: InFlightMessage, place: number, act: Act): HTMLElement {
  const { from, to } = message;
  const label = `${formatMessage(flight.message.body)}, ${from} → ${to}`;
  const arrival = Number.isFinite(flight.dueNs) ? `, arrives in ${displayMs((flight.dueNs - play.atNs) / 1e6)}` : '';
  const button = (name: string, change: (play: Play) => Promise<Play>): HTMLElement =>
    editButtons(play, act)(name, change, { id: `message-${place}-${name}`, 'aria-label': `${name}: ${label}` });
  return element(
    'li',
    {},
    element('span', {}, `${label}${arrival}`),
    element(
      'span',
      { class: 'tools' },
      button('Deliver', (current) => current.takeStep({ does: 'deliver', message })),
      button('Drop', (current) => current.takeStep({ does: 'lose', message })),
      play.isAnyOrder
        ? button('Duplicate', (current) => current.takeStep({ does: 'copy', message }))
        : button(`Delay ${delayMs} ms`, (current) => current.takeStep({ does: 'delay', message, ms: delayMs })),
    ),
  );
}
