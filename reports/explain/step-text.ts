/** Describes a node's step: what it handled, how its state changed, and what it did. */
import type { Write } from '../../harness/trace.ts';
import { cut, displayList, displayTime } from '../../history/display.ts';
import { isClientId, type Message } from '../../protocol/message.ts';
import type { Durable, Effect } from '../../protocol/node.ts';
import { compactText, type FieldChange } from './node-state.ts';
import { isWrite, type NodeStep } from './step-log.ts';

const bodyMax = 260;
const recordMax = 160;
const changesMax = 8;

/** Fields that repeat others or mean nothing to a reader. */
export const isHiddenField = (path: string): boolean => /(^|\.)(digest|primary)$/.test(path);

/** Whether the message was sent in an earlier term than the one that its receiver was in. */
export const isFromEarlierTerm = ({ sentBy, previous }: NodeStep): boolean =>
  sentBy !== undefined && previous !== undefined && sentBy.term > 0 && sentBy.term < previous.term;

export const isTimer = ({ type }: Effect): boolean => type === 'set-timer' || type === 'clear-timer';

const partyOf = (id: string): string => (isClientId(id) ? `process ${Number(id.slice(1)) - 1} (${id})` : id);

function fieldsOf({ type: _, ...fields }: Message['body']): string {
  return Object.keys(fields).length === 0 ? '' : ` ${compactText(fields, bodyMax)}`;
}

/** Returns a line such as `n2 receives vote from n1 {term: 3}, late, sent at 0.004 s in term 3`. */
export function describeEvent(step: NodeStep): string {
  const { node, event, sentBy, arrival } = step;
  if (event.type === 'timer') return `${node}'s "${event.name}" timer fires`;
  if (event.type === 'start') return `${node} starts with ${describeDisk(event.durable)}`;
  const { src, body } = event.message;
  const received = `${node} receives ${body.type} from ${partyOf(src)}${isClientId(src) ? '' : fieldsOf(body)}`;
  if (sentBy === undefined || (arrival === 'first' && !isFromEarlierTerm(step))) return received;
  const how = arrival === 'first' ? '' : arrival === 'late' ? 'out of order, ' : 'a duplicate, ';
  return `${received} (${how}sent at ${displayTime(sentBy.atNs)}${sentBy.term > 0 ? ` in term ${sentBy.term}` : ''})`;
}

function describeDisk({ values, logs }: Durable): string {
  const parts = [
    ...[...values].map(([key, value]) => `${key} ${compactText(value, recordMax)}`),
    ...[...logs].map(([name, { first, entries }]) => {
      const range = entries.length === 0 ? 'empty, next' : `${first} to`;
      return `${name} (${range} ${first + Math.max(0, entries.length - 1)}) ${compactText(entries, bodyMax)}`;
    }),
  ];
  return parts.length === 0 ? 'an empty disk' : `${cut(parts.join('; '), 3 * bodyMax)} on disk`;
}

export function describeWrite(write: Write): string {
  if (write.type === 'put') return `put ${write.key} ${compactText(write.value, recordMax)}`;
  if (write.type === 'append') return `append to ${write.log} ${compactText(write.entries, recordMax)}`;
  return write.type === 'truncate'
    ? `truncate ${write.log} from ${write.from}`
    : `compact ${write.log} before ${write.before}`;
}

/** Returns the state changes as `commitIndex 2 → 3, role candidate → leader`. */
export function describeChanges(all: readonly FieldChange[]): string {
  const repeats = (change: FieldChange): boolean =>
    change.path.endsWith('progress') &&
    all.some((other) => other !== change && other.from === change.from && other.to === change.to);
  // A list has a path of its own only while it is empty or flat. Its items report the rest.
  const isListItself = ({ from = '[]', to = '[]' }: FieldChange): boolean => from === '[]' && to === '[]';
  const changes = all.filter((change) => !isHiddenField(change.path) && !repeats(change) && !isListItself(change));
  const texts = changes.slice(0, changesMax).map(({ path, from, to }) => {
    if (from === undefined) return `${path} = ${to}`;
    return to === undefined ? `${path} (${from}) removed` : `${path} ${from} → ${to}`;
  });
  return [...texts, ...(changes.length > changesMax ? [`${changes.length - changesMax} more`] : [])].join(', ');
}

/** Lists the effects in order, as `put vote "n1"; sync; send vote to n1 and n3`. Timers appear only if there is nothing else.
 * `received` has the step's messages that arrived before the violation. */
export function describeEffects(effects: readonly Effect[], received: readonly Message[]): string {
  const texts: string[] = [];
  let receivers: string[] = [];
  let missed: string[] = [];
  const others = effects.filter((effect) => !isTimer(effect));
  (others.length > 0 ? others : effects).forEach((effect, i, all) => {
    if (effect.type !== 'send') texts.push(describeEffect(effect));
    else if (isClientId(effect.to)) texts.push(`reply ${effect.body.type}${fieldsOf(effect.body)} to ${effect.to}`);
    else {
      receivers.push(effect.to);
      if (!received.some(({ dest, body }) => dest === effect.to && body === effect.body)) missed.push(effect.to);
      const next = all[i + 1];
      if (next?.type === 'send' && next.body.type === effect.body.type) return;
      const by = missed.length === receivers.length ? '' : ` by ${displayList([...new Set(missed)])}`;
      const fate = missed.length === 0 ? '' : ` (not received${by})`;
      texts.push(`send ${effect.body.type} to ${displayList([...new Set(receivers)])}${fate}`);
      [receivers, missed] = [[], []];
    }
  });
  const isRepeatedMark = (text: string, i: number): boolean => text.startsWith('reach ') && texts.indexOf(text) < i;
  return cut(texts.filter((text, i) => !isRepeatedMark(text, i)).join('; '), 3 * bodyMax);
}

function describeEffect(effect: Exclude<Effect, { readonly type: 'send' }>): string {
  if (isWrite(effect)) return describeWrite(effect);
  if (effect.type === 'sync') return 'sync';
  if (effect.type === 'log') return `log "${cut(effect.text, recordMax)}"`;
  if (effect.type === 'mark') return `reach ${effect.name}`;
  return `${effect.type === 'set-timer' ? 'set' : 'clear'} timer ${effect.name}`;
}
