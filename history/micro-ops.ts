/** Normalizes transactions, whose micro-ops may be objects and whose ops may have any name. */
import type { History } from './history.ts';
import { entriesOf, isArray, nameOf, type Value } from './value.ts';

/** Read and write micro-ops. Others, such as Kafka's, are left unchanged. */
const known = new Set(['r', 'w', 'read', 'write', 'append']);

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
      const spelled = normalizedTransaction(value);
      if (spelled !== undefined) values.set(line, spelled);
    }
    if (isTransaction(values.get(invocation) ?? history.value(invocation))) transactions++;
    else if (values.size === 0) return history;
  }
  const spelled = values.size === 0 ? history : history.withValues(values);
  const fs = new Set(Array.from(invocations, (line) => history.f(line)));
  const isPlain = transactions !== invocations.length || (fs.size === 1 && fs.has('txn'));
  return isPlain ? spelled : spelled.renamed(new Map([...fs].map((f) => [f, 'txn'])));
}

const isTransaction = (value: Value): boolean =>
  isArray(value) && value.length > 0 && value.every((micro) => isArray(micro) && known.has(nameOf(micro[0]) ?? ''));

/** Returns the normalized transaction, or undefined if the value is not a transaction or is already normalized. */
function normalizedTransaction(value: readonly Value[]): Value | undefined {
  let isChanged = false;
  const spelled: Value[] = [];
  for (const micro of value) {
    const parts = isArray(micro) ? micro : partsOf(micro);
    const name = nameOf(parts?.[0]);
    const plain = name?.toLowerCase();
    if (parts === undefined || plain === undefined || !known.has(plain)) return undefined;
    isChanged ||= parts !== micro || plain !== name;
    spelled.push(plain === name ? parts : [plain, ...parts.slice(1)]);
  }
  return isChanged ? spelled : undefined;
}

function partsOf(micro: Value): readonly Value[] | undefined {
  const entries = entriesOf(micro);
  if (entries === undefined) return undefined;
  const fields = new Map(entries.map(([name, field]) => [nameOf(name) ?? '', field]));
  const find = (names: readonly string[]): Value | undefined =>
    names.map((name) => fields.get(name)).find((field) => field !== undefined);
  const [f, key] = [find(fNames), find(keyNames)];
  return f === undefined || key === undefined ? undefined : [f, key, find(valueNames) ?? null];
}
