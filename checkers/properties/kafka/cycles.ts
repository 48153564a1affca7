/**
 * Cycles of write-read dependencies. A transaction's messages become visible when it commits, which is after its own
 * polls. So transactions cannot poll each other's messages in a cycle (Adya's G1c), and a poll cannot depend on a
 * transaction that began after the poll ended (G1c-realtime). Write-write edges are left out: Kafka interleaves the
 * messages of concurrent transactions, so cycles with such an edge are normal.
 *
 * @see https://jepsen.io/analyses/redpanda-21.10.1
 */
import type { History } from '../../../history/history.ts';
import { formatWhen } from '../../event-times.ts';
import type { Findings } from '../findings.ts';
import type { headlines } from './headlines.ts';
import { type LogOps, linesOf, NONE, OK } from './log-ops.ts';

/** The most edges that one finding describes. */
const edgesMax = 8;

const UNVISITED = 0;
const ON_PATH = 1;
const DONE = 2;

/**
 * Adds the findings `G1c` and `G1c-realtime`. One iterative depth-first search from readers to writers: linear.
 *
 * @param committed by op, 1 if it certainly committed
 * @param writerOf the op that sent a message, or NONE if that is not certain
 */
export function checkCycles(
  history: History,
  { ops, polls, messages }: LogOps,
  committed: Uint8Array,
  writerOf: (message: number) => number,
  findings: Findings<typeof headlines>,
): void {
  const state = new Uint8Array(ops.length);
  /** For each op, the poll whose writer is being visited. */
  const cursor = Int32Array.from(ops, ({ pollsFrom }) => pollsFrom);
  /** For each op, the last-invoked op among itself and its dependencies. Ops are numbered in invocation order. */
  const latest = Int32Array.from(ops, (_, op) => op);
  const path: number[] = [];
  const describeEdge = (reader: number): string => {
    const message = polls.message[cursor[reader]!]!;
    return `process ${ops[reader]!.process} polled ${messages.describe(message)} from process ${ops[writerOf(message)]!.process}`;
  };

  const addCycle = (writer: number): void =>
    findings.add('G1c', () => {
      const cycle = path.slice(path.lastIndexOf(writer));
      const shown = cycle.slice(0, edgesMax);
      return {
        lines: shown.flatMap((op) => linesOf(ops[op]!)),
        sentence: `${cycle.length} transactions polled each other's messages in a cycle, so none can have committed first: ${shown.map(describeEdge).join('; ')}${cycle.length > edgesMax ? '; and so on' : ''}.`,
      };
    });

  const propagateLatest = (reader: number, writer: number): void => {
    if (latest[writer]! <= latest[reader]!) return;
    latest[reader] = latest[writer]!;
    const [op, source] = [ops[reader]!, ops[latest[writer]!]!];
    // If the writer itself began too late, the finding is `polled-before-sent`.
    if (op.outcome !== OK || source.invocation < op.completion || ops[writer]!.invocation > op.completion) return;
    findings.add('G1c-realtime', () => ({
      lines: [op, ops[writer]!, source].flatMap(linesOf),
      sentence: `In an op that ended ${formatWhen(history, op.completion)}, ${describeEdge(reader)}. That transaction cannot have committed yet: its polls depend on a message that process ${source.process} began to send ${formatWhen(history, source.invocation)}.`,
    }));
  };

  for (let root = 0; root < ops.length; root++) {
    if (state[root] !== UNVISITED || committed[root] !== 1) continue;
    path.push(root);
    while (path.length > 0) {
      const reader = path.at(-1)!;
      if (cursor[reader] === ops[reader]!.pollsTo) {
        state[path.pop()!] = DONE;
        continue;
      }
      state[reader] = ON_PATH;
      const writer = writerOf(polls.message[cursor[reader]!]!);
      if (writer !== NONE && writer !== reader && committed[writer] === 1) {
        if (state[writer] === UNVISITED) {
          path.push(writer);
          continue;
        }
        if (state[writer] === ON_PATH) addCycle(writer);
        else propagateLatest(reader, writer);
      }
      cursor[reader]!++;
    }
  }
}
