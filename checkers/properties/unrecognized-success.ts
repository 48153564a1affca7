/** Detects a client that may no longer recognize a success, for example because the reply names a new leader. */
import { displayText } from '../../history/display.ts';
import { type History, okCode } from '../../history/history.ts';
import { isUnexpectedReply } from '../../history/refusal.ts';
import { valueKey } from '../../history/value.ts';

/**
 * Describes an op after `fromNs` that got an unexpected reply, but seems to have succeeded: a change whose value a later op has
 * returned, or a read whose reply has a value. Takes linear time.
 */
export function describeUnrecognizedSuccess(history: History, fromNs: number): string | undefined {
  const changes = new Map<string, number>();
  for (let line = 0; line < history.length; line++) {
    if (!history.isClient(line) || history.time(line) < fromNs) continue;
    if (history.value(line) === null) continue;
    if (history.f(line) === 'read' && isUnexpectedReply(history.error(line)))
      return `recovery cannot be checked, because ${history.node(line)} returned a value in an ${displayText(String(history.error(line)))}`;
    const entry = valueKey([history.key(line) ?? null, history.value(line)]);
    if (isUnexpectedReply(history.error(line))) changes.set(entry, line);
    const change = changes.get(entry);
    if (change === undefined || history.types[line] !== okCode) continue;
    const { f, node, error } = history.op(change);
    const advice = f === 'write' ? '. Add "ok: TEXT" to the cluster file, with text that only a success has' : '';
    return `recovery cannot be checked, because ${node} applied a client's ${f}, but gave an ${displayText(String(error))}${advice}`;
  }
  return undefined;
}
