/** Detects objects whose final reads all failed, which would hide data loss from every checker. */
import { type History, okCode } from '../../history/history.ts';
import { isUnsupported } from '../../history/refusal.ts';
import { formatValue, valueKey } from '../../history/value.ts';
import { lineOfPhase } from './phases.ts';

const readFs = ['read', 'txn', 'result'];

/**
 * Describes the objects that no client could read in the `final-reads` phase, if any. Keys without a successful op are
 * ignored, since they have nothing to lose. Takes linear time.
 */
export function describeUnreadKeys(history: History): string | undefined {
  const startLine = lineOfPhase(history, 'final-reads') ?? history.length;
  const keyOf = (line: number): string => valueKey(history.key(line) ?? null);
  const failed = new Map<string, number>();
  const answered = new Set<string>();
  for (const line of history.clientInvocations()) {
    if (line < startLine || !readFs.includes(history.f(line))) continue;
    const completion = history.completionOf(line);
    if (completion < 0) continue;
    const request = `${keyOf(line)} ${valueKey(history.value(line))}`;
    if (history.types[completion] === okCode || isUnsupported(history.error(completion))) answered.add(request);
    else failed.set(request, line);
  }
  const unanswered = [...failed].flatMap(([request, line]) => (answered.has(request) ? [] : [line]));
  if (unanswered.length === 0) return undefined;
  const usedKeys = new Set<string>();
  for (let line = 0; line < startLine; line++) {
    if (history.types[line] === okCode && history.isClient(line)) usedKeys.add(keyOf(line));
  }
  const [first, ...others] = unanswered.filter((line) => usedKeys.has(keyOf(line)));
  if (first === undefined) return undefined;
  const [key, value, error] = [history.key(first), history.value(first), history.error(history.completionOf(first))];
  const objectClause =
    key !== undefined ? ` of key ${formatValue(key)}` : value === null ? '' : ` of ${formatValue(value)}`;
  const errorClause = error === undefined ? '' : ` (${formatValue(error)})`;
  const more = others.length === 0 ? '' : `, nor of ${others.length} more`;
  return `no final read${objectClause} succeeded${errorClause}${more}, so data loss cannot be detected`;
}
