/**
 * Describes the events of a simulated run for traces and the playground: steps, faults, and lost messages. A `scale`
 * multiplies the limits on length, which suit a terminal.
 */

import type { Delivery, Write } from '../../harness/recording/trace.ts';
import { writeFault } from '../../harness/schedule/fault-syntax.ts';
import { beginsFault, type FaultOp } from '../../harness/spec/fault.ts';
import { displayList, displayTime, truncate } from '../../history/display.ts';
import { isClientId, type Message } from '../../node-contract/message.ts';
import type { Durable, Effect } from '../../node-contract/node.ts';
import { describeDelivery, type Receipt } from './deliveries.ts';
import { compactText, type FieldChange } from './node-state.ts';
import { isWrite, type NodeStep } from './step-log.ts';

const bodyMax = 260;
const recordMax = 160;
const changesMax = 8;
const valueMax = 100;

/** Fields that repeat others or mean nothing to a reader. */
export const isHiddenField = (path: string): boolean => /(^|\.)(digest|primary)$/.test(path);

/** Whether the message was sent in an earlier term than the one that its receiver was in. */
export const isFromEarlierTerm = ({ sentBy, previous }: NodeStep): boolean =>
  sentBy !== undefined && previous !== undefined && sentBy.term > 0 && sentBy.term < previous.term;

export const isTimer = ({ type }: Effect): boolean => type === 'set-timer' || type === 'clear-timer';

const describeParticipant = (id: string): string =>
  isClientId(id) ? `process ${Number(id.slice(1)) - 1} (${id})` : id;

function fieldsOf({ type: _, ...fields }: Message['body'], scale: number): string {
  return Object.keys(fields).length === 0 ? '' : ` ${compactText(fields, scale * bodyMax)}`;
}

/** Returns a line such as `n2 receives vote from n1 {term: 3}, late, sent at 0.004 s in term 3`. */
export function describeEvent(step: NodeStep, scale: number): string {
  const { node, event, sentBy, arrival } = step;
  if (event.type === 'timer') return `${node}'s "${event.name}" timer fires`;
  if (event.type === 'start') return `${node} starts with ${describeDisk(event.durable, scale)}`;
  const { src, body } = event.message;
  const received = `${node} receives ${body.type} from ${describeParticipant(src)}${isClientId(src) ? '' : fieldsOf(body, scale)}`;
  if (sentBy === undefined || (arrival === 'first' && !isFromEarlierTerm(step))) return received;
  const remark = arrival === 'first' ? '' : arrival === 'late' ? 'out of order, ' : 'a duplicate, ';
  return `${received} (${remark}sent at ${displayTime(sentBy.atNs)}${sentBy.term > 0 ? ` in term ${sentBy.term}` : ''})`;
}

function describeDisk({ values, logs }: Durable, scale: number): string {
  const parts = [
    ...[...values].map(([key, value]) => `${key} ${compactText(value, scale * recordMax)}`),
    ...[...logs].map(([name, { first, entries }]) => {
      const range = entries.length === 0 ? 'empty, next' : `${first} to`;
      return `${name} (${range} ${first + Math.max(0, entries.length - 1)}) ${compactText(entries, scale * bodyMax)}`;
    }),
  ];
  return parts.length === 0 ? 'an empty disk' : `${truncate(parts.join('; '), 3 * scale * bodyMax)} on disk`;
}

export function describeWrite(write: Write, scale: number): string {
  if (write.type === 'put') return `put ${write.key} ${compactText(write.value, scale * recordMax)}`;
  if (write.type === 'append') return `append to ${write.log} ${compactText(write.entries, scale * recordMax)}`;
  return write.type === 'truncate'
    ? `truncate ${write.log} from ${write.from}`
    : `compact ${write.log} before ${write.before}`;
}

/** Returns the state changes as `commitIndex 2 → 3, role candidate → leader`. */
export function describeChanges(all: readonly FieldChange[], scale: number): string {
  const repeats = (change: FieldChange): boolean =>
    change.path.endsWith('progress') &&
    all.some((other) => other !== change && other.from === change.from && other.to === change.to);
  // A list has a path of its own only while it is empty or flat. Its items report the rest.
  const isListItself = ({ from = '[]', to = '[]' }: FieldChange): boolean => from === '[]' && to === '[]';
  // A change of role usually implies the change of `primary`.
  const isShown = ({ path }: FieldChange): boolean =>
    !isHiddenField(path) || (path === 'primary' && !all.some((other) => other.path === 'role'));
  const changes = all.filter((change) => isShown(change) && !repeats(change) && !isListItself(change));
  const texts = changes.slice(0, scale * changesMax).map(({ path, ...values }) => {
    const [from, to] = [values.from, values.to].map((value) => value && truncate(value, scale * valueMax));
    if (from === undefined) return `${path} = ${to}`;
    return to === undefined ? `${path} (${from}) removed` : `${path} ${from} → ${to}`;
  });
  return [...texts, ...(changes.length > texts.length ? [`${changes.length - texts.length} more`] : [])].join(', ');
}

type Send = Extract<Effect, { readonly type: 'send' }>;

/**
 * Lists the effects in order, as `put vote "n1"; sync; send vote to n1 and n3`. Timers appear only if there is nothing
 * else. Given `receipts`, it also says which messages did not arrive.
 */
export function describeEffects(
  effects: readonly Effect[],
  receipts: readonly Receipt[] | undefined,
  scale: number,
): string {
  const deliveryNote = (batch: readonly Send[]): string =>
    receipts === undefined ? '' : describeDelivery(batch, receipts);
  const texts: string[] = [];
  let sends: Send[] = [];
  const others = effects.filter((effect) => !isTimer(effect));
  (others.length > 0 ? others : effects).forEach((effect, i, all) => {
    if (effect.type !== 'send') texts.push(describeEffect(effect, scale));
    else if (isClientId(effect.to)) {
      const { to, body } = effect;
      const verb = body.in_reply_to === undefined ? 'send' : 'reply';
      texts.push(`${verb} ${body.type}${fieldsOf(body, scale)} to ${to}${deliveryNote([effect])}`);
    } else {
      sends.push(effect);
      const next = all[i + 1];
      if (next?.type === 'send' && !isClientId(next.to) && next.body.type === effect.body.type) return;
      const receivers = displayList([...new Set(sends.map(({ to }) => to))]);
      texts.push(`send ${effect.body.type} to ${receivers}${deliveryNote(sends)}`);
      sends = [];
    }
  });
  const distinct = texts.filter((text, i) => !text.startsWith('reach ') || texts.indexOf(text) === i);
  // Only whole effects are omitted, because a send without its remark would read as received.
  let length = 0;
  const shown = distinct.filter((text) => {
    length += text.length;
    return length <= 3 * scale * bodyMax || length === text.length;
  });
  return [...shown, ...(shown.length < distinct.length ? [`${distinct.length - shown.length} more`] : [])].join('; ');
}

function describeEffect(effect: Exclude<Effect, Send>, scale: number): string {
  if (isWrite(effect)) return describeWrite(effect, scale);
  if (effect.type === 'sync') return 'sync';
  if (effect.type === 'log') return `log "${truncate(effect.text, scale * recordMax)}"`;
  if (effect.type === 'mark') return `reach ${effect.name}`;
  return `${effect.type === 'set-timer' ? 'set' : 'clear'} timer ${effect.name}`;
}

export function describeFault({ f, value }: FaultOp, nodeIds: readonly string[]): string {
  if (f === 'any-order')
    return 'Any-order mode starts: messages, timers, and syncs may be delayed, duplicated, or lost.';
  if (f === 'in-order') return 'Any-order mode ends.';
  if (f === 'heal') return 'The partition heals.';
  return `${beginsFault(f) ? 'Fault' : 'Fault ends'}: ${writeFault(value, nodeIds)}.`;
}

/** Describes a message that did not arrive, as in `vote from n1 to n2 is lost`. */
export function describeLoss({ src, dest, body }: Message, fate: Delivery): string {
  const reason = fate === 'cut' ? ': the link is blocked' : fate === 'down' ? `: ${dest} is down` : '';
  return `${body.type} from ${src} to ${dest} is ${fate === 'delayed' ? fate : 'lost'}${reason}`;
}
