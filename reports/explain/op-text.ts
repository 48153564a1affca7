/** Describes an op's request and response in a trace. A `scale` multiplies the limits on length. */
import { displayTime, displayValue, truncate } from '../../history/display.ts';
import { isArray, nameOf, type Value, valuesEqual } from '../../history/value.ts';
import type { Span } from './spans.ts';
import { isRead } from './transaction-text.ts';

const valueMax = 120;

const microOpsIn = ({ f }: Span, value: Value): readonly (readonly Value[])[] | undefined =>
  f === 'txn' && isArray(value) && value.every((each) => isArray(each) && each.length === 3)
    ? (value as readonly (readonly Value[])[])
    : undefined;

/** Formats an op, as in `read of key 3` or `write 7 on key 3`. */
function opText(f: string, key: Value | undefined, value: Value, scale: number): string {
  const request = value === null ? f : `${f} ${displayValue(value, scale * valueMax)}`;
  return key === undefined ? request : `${request} ${value === null ? 'of' : 'on'} key ${displayValue(key, 40)}`;
}

export function describeRequest(span: Span, scale = 1): string {
  const texts = microOpsIn(span, span.input)?.map((microOp) => {
    const [f = null, key, value = null] = microOp;
    return isRead(microOp) ? opText('read', key, null, scale) : opText(nameOf(f) ?? displayValue(f), key, value, scale);
  });
  return texts === undefined
    ? opText(span.f, span.key, span.input, scale)
    : `txn (${truncate(texts.join(', '), 2 * scale * valueMax)})`;
}

/** Describes an op's outcome as a verb phrase whose subject is the request. */
export function describeResponse(span: Span, scale = 1): string {
  const { type, input, output, error } = span;
  const errorText =
    error === undefined
      ? ''
      : ` (${typeof error === 'string' ? truncate(error, scale * 60) : displayValue(error, scale * 60)})`;
  if (type === 'info') return `has an unknown outcome${errorText}`;
  if (type !== 'ok') return `${type === 'refused' ? 'is refused' : 'fails'}${errorText}`;
  const reads = microOpsIn(span, output)
    ?.filter(isRead)
    .map(([, key = null, value = null]) => `${displayValue(value, scale * valueMax)} for key ${displayValue(key, 40)}`);
  if (reads !== undefined)
    return `returns ${reads.length === 0 ? 'ok' : truncate([...new Set(reads)].join(', '), 2 * scale * valueMax)}`;
  return `returns ${input !== null && valuesEqual(input, output) ? 'ok' : displayValue(output, scale * valueMax)}`;
}

export const describeInvocation = (span: Span, scale = 1): string =>
  `Process ${span.process} → ${span.node ?? 'a node'}: ${describeRequest(span, scale)}.`;

export const describeCompletion = (span: Span, scale = 1): string =>
  `Process ${span.process}'s request to ${span.node ?? 'a node'} from ${displayTime(span.startNs)} ${describeResponse(span, scale)}.`;
