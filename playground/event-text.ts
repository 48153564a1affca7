/** Describes events in sentences. The results may contain user data, so they must never be rendered as HTML. */
import type { Fault } from '../harness/fault.ts';
import { writeFault } from '../harness/schedule/fault-syntax.ts';
import { cut, displayText, displayValue } from '../history/display.ts';
import type { Op } from '../history/op.ts';
import type { Value } from '../history/value.ts';
import { type Body, isClientId, type Json, type Message } from '../node-contract/message.ts';
import type { Effect, Event } from '../node-contract/node.ts';
import { microOpsOf } from '../reports/explain/transaction-text.ts';
import type { Tape, TapeEvent } from './tape.ts';

const lengthMax = 90;

/** Formats a transaction, as in `append 3 5, r 3`. */
const formatTransaction = (input: Value, output: Value, type: 'ok' | 'info'): string =>
  microOpsOf({ input, output, type })
    .map(({ text }) => text)
    .join(', ');

/** Formats a request, as in `read of 5` or `write 7 of "x"`. */
export function formatRequest({ f, key, value }: Pick<Op, 'f' | 'key' | 'value'>): string {
  if (f === 'txn') return cut(formatTransaction(value, null, 'info'), lengthMax);
  const what = value === null ? f : `${f} ${displayValue(value, 40)}`;
  return displayText(key === undefined ? what : `${what} of ${displayValue(key, 40)}`);
}

/** Formats a response, as in `ok`, `7`, or `info, timeout`. */
export function formatResponse({ f, type, value, error }: Op, asked: Value, { service }: Tape['test']): string {
  if (type === 'ok') {
    if (f === 'txn') return formatTransaction(asked, value, 'ok');
    return service.isRead(f) || JSON.stringify(value) !== JSON.stringify(asked) ? displayValue(value, 60) : 'ok';
  }
  const why = typeof error === 'string' ? error : displayValue(error ?? null, 60);
  return displayText(error === undefined ? type : `${type}, ${why}`);
}

export function describeEvent(event: TapeEvent, tape: Tape): string {
  switch (event.is) {
    case 'step':
      return `${event.node} ${describeNodeEvent(event.event)}`;
    case 'release':
      return `${event.node} finishes syncing and sends the messages that were waiting for it`;
    case 'loss':
      return describeLoss(event);
    case 'change': {
      const { node, role, term } = event.change;
      return role === 'down' || role === 'paused' ? `${node} is ${role}` : `${node} becomes ${role} in term ${term}`;
    }
    case 'line':
      return describeEntry(event.op, tape);
  }
}

function describeNodeEvent(event: Event): string {
  if (event.type === 'start') return event.incarnation === 1 ? 'starts' : 'restarts';
  if (event.type === 'timer') return `handles its ${displayText(event.name)} timer`;
  const { src, body } = event.message;
  return isClientId(src)
    ? `receives a request: ${summarizeJson(body as unknown as Json)}`
    : `receives ${formatMessage(body)} from ${src}`;
}

/** Formats a message as its type and the number of log entries that it carries, if any. */
export function formatMessage(body: Body): string {
  const { entries } = body as Body & { readonly entries?: unknown };
  const count = Array.isArray(entries) && entries.length > 0 ? ` (${entries.length})` : '';
  return `${displayText(body.type)}${count}`;
}

function describeLoss({ message, fate }: Extract<TapeEvent, { readonly is: 'loss' }>): string {
  const { src, dest, body } = message;
  const what = `${formatMessage(body)} from ${src} to ${dest}`;
  if (fate === 'delayed') return `${what} is delayed`;
  return `${what} is lost${fate === 'cut' ? ': the link is blocked' : fate === 'down' ? `: ${dest} is down` : ''}`;
}

function describeEntry(op: Op, { history, test }: Tape): string {
  const { process, type, f, value, node = 'a node', index } = op;
  if (process === 'nemesis') {
    if (f === 'phase') return `Phase: ${displayText(String(value))}`;
    return f === 'settle'
      ? 'The nodes have converged'
      : `Fault: ${writeFault(value as unknown as Fault, test.nodeIds)}`;
  }
  if (type === 'invoke') return `Process ${process} sends a request to ${node}: ${formatRequest(op)}`;
  const asked = history.op(history.invocationOf(index));
  const answer = formatResponse(op, asked.value, test);
  // A transaction's response repeats the whole request.
  if (f === 'txn' && type === 'ok') return `${node} replies to process ${process}: ${answer}`;
  // A timeout comes from the client, not from the node.
  if (op.error === 'timeout') return `Process ${process} times out: ${formatRequest(asked)}`;
  return `${node} replies to process ${process} (${formatRequest(asked)}): ${answer}`;
}

/** Describes the effects of a step, one phrase each. Messages to nodes come last, grouped by type. */
export function describeEffects(effects: readonly Effect[]): readonly string[] {
  const sent = new Map<string, string[]>();
  const others: string[] = [];
  for (const effect of effects) {
    if (effect.type === 'send' && isClientId(effect.to)) {
      others.push(`replies to ${effect.to}: ${summarizeJson(effect.body as unknown as Json)}`);
    } else if (effect.type === 'send') {
      const what = formatMessage(effect.body);
      sent.set(what, [...(sent.get(what) ?? []), effect.to]);
    } else if (effect.type === 'put') others.push(`writes ${effect.key}: ${summarizeJson(effect.value)}`);
    else if (effect.type === 'append')
      others.push(`appends ${effect.entries.map(summarizeJson).join('; ')} to ${effect.log}`);
    else if (effect.type === 'truncate') others.push(`truncates ${effect.log} from index ${effect.from}`);
    else if (effect.type === 'compact') others.push(`compacts ${effect.log} before index ${effect.before}`);
    else if (effect.type === 'log') others.push(`logs: ${effect.text}`);
  }
  return [...others, ...[...sent].map(([what, to]) => `sends ${what} to ${to.join(', ')}`)].map(displayText);
}

/**
 * Summarizes a protocol value in a few words. Log entries usually wrap a client request, so this shows the innermost
 * object that has a `type` field.
 */
export function summarizeJson(json: Json): string {
  const request = requestIn(json);
  const told = request ?? json;
  if (!isObject(told)) return cut(displayText(JSON.stringify(json)), lengthMax);
  const { type, msg_id: _, in_reply_to: __, ...fields } = told;
  const { term } = json as JsonObject;
  const said = [
    ...(told === json || term === undefined ? [] : [`term ${JSON.stringify(term)}:`]),
    ...(type === undefined ? [] : [String(type)]),
    ...Object.entries(fields).map(([name, value]) => `${name} ${JSON.stringify(value)}`),
  ];
  return cut(displayText(said.join(' ')), lengthMax);
}

type JsonObject = { readonly [key: string]: Json };

const isObject = (json: Json): json is JsonObject => typeof json === 'object' && json !== null && !Array.isArray(json);

function requestIn(json: Json): JsonObject | undefined {
  if (!isObject(json)) return undefined;
  for (const part of Object.values(json)) {
    const found = requestIn(part);
    if (found !== undefined) return found;
  }
  return 'type' in json ? json : undefined;
}

/** Pretty-prints the complete message body. */
export const bodyText = ({ body }: Pick<Message, 'body'>): string =>
  JSON.stringify(body, null, 2).split('\n').map(displayText).join('\n');
