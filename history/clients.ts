/** Assigns process numbers to clients that a file identifies by name or not at all. */
import { type History, infoCode, invokeCode, nemesisCode } from './history.ts';
import { HistoryError } from './malformed.ts';
import { unnamedClient } from './op-draft.ts';
import { OpenCalls } from './open-calls.ts';

/**
 * Numbers the named clients. If all names share a prefix and end in distinct numbers, `client-3` becomes 3. Otherwise
 * they are numbered in order of appearance, after any numbered clients. A name that occurs only on info lines is not a
 * client, unless the history has no invocations and clients perform the same ops. Takes linear time, or constant time
 * if there are no names.
 */
export function withNumberedClients(history: History): History {
  const { processes, types, processNames } = history;
  if (processNames.length < 2) return history;
  const isClient = new Uint8Array(processNames.length);
  let next = 0;
  for (let i = 0; i < history.length; i++) {
    const process = processes[i]!;
    if (process >= next) next = process + 1;
    else if (process < nemesisCode && types[i] !== infoCode) isClient[-1 - process] = 1;
  }
  if (!types.includes(invokeCode)) {
    const { fIds } = history;
    const fs = new Set(fIds.filter((_, i) => types[i] !== infoCode && processes[i] !== nemesisCode));
    for (const [i, process] of processes.entries())
      if (process < nemesisCode && fs.has(fIds[i]!)) isClient[-1 - process] = 1;
  }
  const codes = [...isClient.keys()].filter((code) => isClient[code] === 1);
  if (codes.length === 0) return history;
  const names = codes.map((code) => processNames[code]!);
  const suffixes = next === 0 ? numericSuffixes(names) : undefined;
  const numbers = new Int32Array(processNames.length).fill(-1);
  for (const [rank, code] of codes.entries()) numbers[code] = suffixes?.[rank] ?? next + rank;
  return history.revised({
    processes: processes.map((process) =>
      process < nemesisCode && isClient[-1 - process] === 1 ? numbers[-1 - process]! : process,
    ),
    clientNames: new Map(codes.map((code, rank) => [numbers[code]!, names[rank]!])),
  });
}

/** Returns the numeric suffixes of the names, if they are distinct and share a prefix. */
function numericSuffixes(names: readonly string[]): readonly number[] | undefined {
  const parts = names.map((name) => /^(.*?)(\d{1,9})$/s.exec(name));
  const numbers = parts.map((part) => Number(part?.[2] ?? -1));
  const areUsable =
    parts.every((part) => part !== null && part[1] === parts[0]![1]) && new Set(numbers).size === names.length;
  return areUsable ? numbers : undefined;
}

/**
 * Throws a HistoryError if only some lines name a process, or if ops without a process overlap, because completions
 * then cannot be paired. `file` is the name used in messages.
 */
export function validateUnnamedClient(history: History, file = 'history'): void {
  const client = [...history.clientNames].find(([, name]) => name === unnamedClient)?.[0];
  if (client === undefined) return;
  const open = new OpenCalls(history.processes);
  const isMixed = history.processes.some((process) => process >= 0 && process !== client);
  for (let i = 0; i < history.length; i++) {
    if (history.processes[i] !== client) continue;
    if (isMixed) throw new HistoryError('the line has no "process", but other lines do', i, file, history.line(i));
    const isInvocation = history.types[i] === invokeCode;
    const earlier = open.get(client);
    if (isInvocation && earlier >= 0) {
      const message = `this op overlaps the op on line ${history.line(earlier)}, and neither names its client: add a "process" field to every line`;
      throw new HistoryError(message, i, file, history.line(i));
    }
    if (isInvocation) open.open(client, i);
    else open.close(client);
  }
}
