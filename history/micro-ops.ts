/** Normalizes transactions, whose micro-ops may be objects and whose ops may have any name. */
import type { History } from './history.ts';
import { entriesOf, isArray, nameOf, type Value } from './value.ts';

/** Read and write micro-ops. Others, such as Kafka's, are left unchanged. */
const microOpNames = new Set(['r', 'w', 'read', 'write', 'append']);

const fNames = ['f', 'op', 'type', 'operation', 'action'];
const keyNames = ['key', 'k', 'variable', 'register', 'list'];
const valueNames = ['value', 'v', 'val', 'result', 'element'];

/**
 * Rewrites `{"f": "append", "key": "x", "value": 1}` as `["append", "x", 1]` and lowercases micro-op names. If every op
 * is a transaction, renames them all to `txn`. Takes linear time.
 */
export function withMicroOps(history: History): History {
  if (!history.hasCompounds || history.packed !== undefined) return history;
  const values = new Map<number, Value>();
  let transactions = 0;
  const invocations = history.clientInvocations();
  for (const invocation of invocations) {
    const completion = history.completionOf(invocation);
    for (const line of completion < 0 ? [invocation] : [invocation, completion]) {
      const value = history.value(line);
      if (!isArray(value) || value.length === 0) continue;
      const rewritten = normalizedTransaction(value);
      if (rewritten !== undefined) values.set(line, rewritten);
    }
    if (isTransaction(values.get(invocation) ?? history.value(invocation))) transactions++;
    else if (values.size === 0) return history;
  }
  const normalized = values.size === 0 ? history : history.withValues(values);
  const fs = new Set(Array.from(invocations, (line) => history.f(line)));
  const keepsNames = transactions !== invocations.length || (fs.size === 1 && fs.has('txn'));
  return keepsNames ? normalized : normalized.renamed(new Map([...fs].map((f) => [f, 'txn'])));
}

const isTransaction = (value: Value): boolean =>
  isArray(value) &&
  value.length > 0 &&
  value.every((microOp) => isArray(microOp) && microOpNames.has(nameOf(microOp[0]) ?? ''));

/** Returns the normalized transaction, or undefined if the value is not a transaction or is already normalized. */
function normalizedTransaction(value: readonly Value[]): Value | undefined {
  let isChanged = false;
  const rewritten: Value[] = [];
  for (const microOp of value) {
    const parts = isArray(microOp) ? microOp : partsOf(microOp);
    const name = nameOf(parts?.[0]);
    const lowerCase = name?.toLowerCase();
    if (parts === undefined || lowerCase === undefined || !microOpNames.has(lowerCase)) return undefined;
    isChanged ||= parts !== microOp || lowerCase !== name;
    rewritten.push(lowerCase === name ? parts : [lowerCase, ...parts.slice(1)]);
  }
  return isChanged ? rewritten : undefined;
}

function partsOf(microOp: Value): readonly Value[] | undefined {
  const entries = entriesOf(microOp);
  if (entries === undefined) return undefined;
  const fields = new Map(entries.map(([name, field]) => [nameOf(name) ?? '', field]));
  const find = (names: readonly string[]): Value | undefined =>
    names.map((name) => fields.get(name)).find((field) => field !== undefined);
  const [f, key] = [find(fNames), find(keyNames)];
  return f === undefined || key === undefined ? undefined : [f, key, find(valueNames) ?? null];
}
