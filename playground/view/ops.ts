/** The table of recent client ops, and the form that submits a new one. */

import { readTimedOp } from '../../harness/schedule/op-syntax.ts';
import { displayText, displayTime } from '../../history/display.ts';
import type { Op } from '../../history/op.ts';
import { element } from '../../reports/client/elements.ts';
import { describeRequest, describeResponse } from '../../reports/explain/op-text.ts';
import { spanOf } from '../event-text.ts';
import type { Act, Play } from '../play.ts';
import { commandForm } from './command-form.ts';

const opsShown = 12;

/** Lists the most recently invoked ops, newest first, with the responses received so far. */
export function opTable(play: Play): HTMLElement {
  const { history } = play.tape;
  const invocations: Op[] = [];
  const completed = new Set<number>();
  for (let i = play.cursor; i >= 0 && invocations.length < opsShown; i--) {
    const event = play.events[i];
    if (event?.is !== 'line' || event.op.process === 'nemesis') continue;
    const { op } = event;
    if (op.type === 'invoke') invocations.push(op);
    else completed.add(history.invocationOf(op.index));
  }
  const rows = invocations.map((op) => {
    const span = spanOf(op, play.tape);
    const isConflicting = play.isPastViolation && play.violation?.conflictingOps.has(op.index);
    const response = completed.has(op.index) ? describeResponse(span) : '…';
    return element(
      'tr',
      { class: isConflicting ? 'told' : undefined },
      element('th', { scope: 'row' }, `${isConflicting ? '✗ ' : ''}${displayTime(op.time)}`),
      ...[`${op.process} on ${op.node}`, describeRequest(span), response].map((text) =>
        element('td', {}, displayText(text)),
      ),
    );
  });
  const head = ['Invoked', 'Process', 'Op', 'Response'].map((text) => element('th', { scope: 'col' }, text));
  return element(
    'div',
    { class: 'scroll', tabindex: 0, role: 'group', 'aria-label': 'Recent ops' },
    element('table', {}, element('thead', {}, element('tr', {}, ...head)), element('tbody', {}, ...rows)),
  );
}

/** Suggests inputs for the form: the latest op of each kind, in schedule syntax. */
function examples(play: Play): readonly string[] {
  const { service } = play.tape.test;
  const found = new Map<string, string>();
  for (let i = play.cursor; i >= 0 && found.size < 6 && play.cursor - i < 20_000; i--) {
    const event = play.events[i];
    if (event?.is !== 'line' || event.op.process === 'nemesis' || event.op.type !== 'invoke') continue;
    const { f, value, key } = event.op;
    const opText = value === null ? f : `${f} ${JSON.stringify(value)}`;
    if (!found.has(f)) found.set(f, key === undefined ? opText : `${opText} of ${JSON.stringify(key)}`);
  }
  // Reads come first because they are a harmless default.
  return [...found].sort(([a], [b]) => Number(service.isRead(b)) - Number(service.isRead(a))).map(([, text]) => text);
}

export function requestForm(play: Play, act: Act): HTMLElement {
  const { spec, nodeIds, service } = play.tape.test;
  const clients = Array.from({ length: spec.concurrency }, (_, i) =>
    element('option', { value: i }, `${i}, on ${nodeIds[i % nodeIds.length]}`),
  );
  const client = element('select', { id: 'ask-client', class: 'field' }, ...clients);
  client.value = (document.getElementById('ask-client') as HTMLSelectElement | null)?.value ?? '0';
  return commandForm({
    id: 'ask',
    label: 'sends ',
    button: 'Send',
    examples: examples(play),
    isDisabled: play.readOnlyReason !== undefined,
    before: element('label', {}, 'Client ', client),
    submit: (syntax) => {
      const text = `client ${client.value} ${syntax}`;
      const { f, key, value } = readTimedOp(`at 0 s ${text}`, spec.concurrency);
      service.request({ f, value, ...(key === undefined ? {} : { key }) }, 1);
      act((now) => now.submitOp(text));
    },
  });
}
