/** Merges the logs that several clients or nodes wrote during one run. */
import type { History } from './history.ts';
import { HistoryBuilder } from './history-builder.ts';

/**
 * Concatenates histories in linear time. The caller must sort the result by time. Clients from different files get
 * distinct numbers, and line numbers continue across files.
 */
export function merged(histories: readonly History[]): History {
  const builder = new HistoryBuilder();
  const [epoch = 0n] = histories.map((history) => history.epoch).sort((a, b) => Number(a - b));
  const [clientNames, notes]: [Map<number, string>, Set<string>] = [new Map(), new Set()];
  let [processes, lines] = [0, 0];
  for (const history of histories) {
    const offset = Number(history.epoch - epoch);
    let [clients, last] = [0, 0];
    for (let i = 0; i < history.length; i++) {
      const op = history.op(i);
      if (history.isClient(i)) clients = Math.max(clients, history.processes[i]! + 1);
      const process = history.isClient(i) ? history.processes[i]! + processes : op.process;
      builder.copy(history, i, { ...op, process, time: op.time + offset });
      builder.setLine(history.line(i) + lines);
      last = Math.max(last, history.line(i));
    }
    for (const [process, name] of history.clientNames) clientNames.set(process + processes, name);
    for (const note of history.notes) notes.add(note);
    for (const { blocks, reason } of history.gaps) builder.gaps.add(blocks, reason);
    processes += clients;
    lines += last;
  }
  const lacksExtras = histories.some((history) => history.lacksExtras);
  return builder.build().revised({ clientNames, notes: [...notes], epoch, lacksExtras });
}
