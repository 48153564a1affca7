/** Finds failed writes. Reading a value that only a failed write produced means that the write took effect. */
import { failCode, type History } from '../../history/history.ts';
import { isArray, type Value, valuesEqual } from '../../history/value.ts';
import { formatWhen } from '../event-times.ts';

/**
 * Returns a clause to follow "nothing ever wrote 4", such as ` except process 3, whose write failed at 1.2 s`. Returns
 * an empty string if no write of the value failed. Linear time.
 */
export function failedWriteClause(history: History, key: Value, value: Value): string {
  for (const line of history.clientInvocations()) {
    const completion = history.completionOf(line);
    if (completion < 0 || history.types[completion] !== failCode) continue;
    if (!valuesEqual(history.key(line) ?? null, key)) continue;
    const f = history.f(line);
    const input = history.value(line);
    const written = f === 'write' ? input : f === 'cas' && isArray(input) ? input[1] : undefined;
    if (written === undefined || !valuesEqual(written, value)) continue;
    return ` except process ${history.process(line)}, whose ${f} failed ${formatWhen(history, completion)}`;
  }
  return '';
}
