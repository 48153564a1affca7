/**
 * Checks the watch test of Jepsen's etcd suite. Writers put unique values to one key. Each watcher starts at the first
 * revision and resumes where its previous watch ended, and each op returns `{:revision r, :log [value ...]}`. A process's
 * logs therefore add up to all values of the key up to its last revision.
 *
 * Jepsen only compares the logs of watchers that reached the same revision. This checker also compares each log with the
 * writes, so it finds an event that all watchers missed.
 *
 * @see https://github.com/jepsen-io/etcd/blob/main/src/jepsen/etcd/watch.clj
 */
import { displayValue } from '../../../history/display.ts';
import type { History } from '../../../history/history.ts';
import { fieldOf, formatValue, isArray, nameOf, type Value, valueKey } from '../../../history/value.ts';
import { Findings } from '../findings.ts';
import type { FindingKind } from '../headlines.ts';
import { type ObjectVerdict, verdictFrom } from '../object-checker.ts';
import { UncheckableOp, unknownCall } from '../uncheckable-ops.ts';
import type { headlines } from './headlines.ts';

interface Write {
  readonly value: Value;
  readonly invocation: number;
  /** Infinite if the outcome is unknown. */
  readonly completion: number;
}

interface Entry {
  readonly id: string;
  readonly value: Value;
  readonly line: number;
}

interface Watcher {
  readonly name: string;
  readonly log: Entry[];
  revision: number;
  /** The completion of its last op. */
  line: number;
}

type Report = (kind: FindingKind<typeof headlines>, lines: readonly number[], sentence: string) => void;

const kinds = ['unexpected', 'duplicate', 'reordered', 'skipped', 'diverged'];

/** Takes linear time. The verdict is unknown if the final watches ended at different revisions, as it is in Jepsen. */
export function checkWatchLogs(history: History): ObjectVerdict {
  const findings = new Findings<typeof headlines>();
  const report: Report = (kind, lines, sentence) => findings.add(kind, () => ({ lines, sentence }));
  const writes = new Map<string, Write>();
  const watchers = new Map<unknown, Watcher>();
  const finalRevisions = new Set<number>();
  for (const invocation of history.clientInvocations()) {
    const line = history.completionOf(invocation);
    const [f, process, type] = [
      history.f(invocation),
      history.process(invocation),
      line < 0 ? 'info' : history.type(line),
    ];
    if (f === 'write') {
      if (type === 'fail') continue;
      const value = history.value(invocation);
      if (writes.has(valueKey(value)))
        throw new UncheckableOp(`${formatValue(value)} is written twice; expected unique values`, invocation);
      writes.set(valueKey(value), { value, invocation, completion: type === 'ok' ? line : Number.POSITIVE_INFINITY });
      continue;
    }
    if (f !== 'watch' && f !== 'final-watch')
      throw unknownCall(f, invocation, 'watch', ['write', 'watch', 'final-watch']);
    const name = `The watcher in process ${process}`;
    const error = line < 0 ? undefined : history.error(line);
    if (error !== undefined && isArray(error) && nameOf(error[0]) === 'nonmonotonic-watch')
      report('reordered', [invocation, line], `${name} received a revision that was not above its previous one.`);
    if (type !== 'ok') continue;
    const [revision, log] = ['revision', 'log'].map((field) => fieldOf(history.value(line), field) ?? null);
    if (typeof revision !== 'number' || !isArray(log!))
      throw new UncheckableOp(
        `the ${f} returned ${formatValue(history.value(line))}; expected a revision and a log`,
        line,
      );
    const watcher = watchers.get(process) ?? { name, log: [], revision, line };
    watchers.set(process, Object.assign(watcher, { revision, line }));
    for (const value of log) watcher.log.push({ id: valueKey(value), value, line });
    if (f === 'final-watch') finalRevisions.add(revision);
  }

  const sortedWatchers = [...watchers.values()].sort((a, b) => a.revision - b.revision);
  for (const [i, watcher] of sortedWatchers.entries()) {
    checkAgainstWrites(watcher, writes, report);
    if (i > 0) compare(sortedWatchers[i - 1]!, watcher, report);
  }
  const eventCount = sortedWatchers.reduce((sum, { log }) => sum + log.length, 0);
  const finalRevisionText = [...finalRevisions].sort((a, b) => a - b).join(', ');
  return {
    ...verdictFrom(findings.reason(kinds), {
      unknown:
        finalRevisions.size > 1
          ? `the final watches ended at different revisions (${finalRevisionText}), so their last events could not be compared`
          : undefined,
      untested: eventCount === 0 ? 'no watch delivered an event, so nothing was tested' : undefined,
    }),
    watcherCount: sortedWatchers.length,
    eventCount,
    findings: findings.reported.toSorted((a, b) => kinds.indexOf(a.kind) - kinds.indexOf(b.kind)),
  };
}

/** Checks that a log has written values, each once, and every write that completed before one of them began. */
function checkAgainstWrites({ name, log }: Watcher, writes: ReadonlyMap<string, Write>, report: Report): void {
  const receivedIds = new Set<string>();
  let latest: (Write & Entry) | undefined;
  for (const entry of log) {
    const { id, line } = entry;
    const write = writes.get(id);
    const received = `${name} received ${displayValue(entry.value)}`;
    if (write === undefined || write.invocation > line)
      report('unexpected', [line], `${received}, but no such write can have taken effect.`);
    else if (receivedIds.has(id)) report('duplicate', [write.invocation, line], `${received} twice.`);
    else if (latest !== undefined && write.completion < latest.invocation) {
      const sentence = `${received} after ${displayValue(latest.value)}, although its write completed before that of ${displayValue(latest.value)} began.`;
      report('reordered', [write.completion, latest.invocation, line], sentence);
    } else if (latest === undefined || write.invocation > latest.invocation) latest = { ...write, ...entry };
    receivedIds.add(id);
  }
  for (const [id, { value, completion }] of writes) {
    if (latest === undefined || receivedIds.has(id) || completion > latest.invocation) continue;
    const sentence = `${name} never received ${displayValue(value)}, but it received ${displayValue(latest.value)}, which was written later.`;
    report('skipped', [completion, latest.invocation, latest.line], sentence);
    return;
  }
}

/** Checks that the log of `behind` is a prefix of that of `ahead`, and equal to it if their revisions are equal. */
function compare(behind: Watcher, ahead: Watcher, report: Report): void {
  const length = behind.revision === ahead.revision ? Math.max(behind.log.length, ahead.log.length) : behind.log.length;
  for (let i = 0; i < length; i++) {
    const [one, other] = [behind.log[i], ahead.log[i]];
    if (one?.id === other?.id) continue;
    const describeEntry = ({ name, revision }: Watcher, entry: Entry | undefined): string =>
      `${name} ${entry === undefined ? `reached revision ${revision} without it` : `received ${displayValue(entry.value)}`}`;
    const sentence = `The watchers disagree about event number ${i + 1}. ${describeEntry(behind, one)}. ${describeEntry(ahead, other)}.`;
    report('diverged', [one?.line ?? behind.line, other?.line ?? ahead.line], sentence);
    return;
  }
}
