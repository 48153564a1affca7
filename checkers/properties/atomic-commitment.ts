/**
 * Checks atomic commitment: every transaction is committed by all of its nodes or by none (Bernstein, Hadzilacos, and
 * Goodman, Concurrency Control and Recovery in Database Systems, 1987, section 7.3; Gray and Lamport, Consensus on
 * Transaction Commit, 2006). Clients submit transactions and inspect their state on each node. The replies must
 * satisfy:
 *
 * - *Agreement* (AC1): all nodes reach the same decision, and clients are given that outcome.
 * - *Stability* (AC2): no node reverses its decision, and no commit is lost. Once a node or client has seen a commit,
 *   every node must know the transaction, and a node that committed must still know the decision. This holds because a
 *   commit needs every node's yes vote, and both votes and commits are persisted before they are reported (section
 *   7.4). A node may forget an abort, since abort is presumed.
 * - *Stable votes*: a yes vote never becomes a no. If the transaction ever commits, a yes vote is never forgotten.
 * - *Validity* (AC3): a transaction commits only if no node voted no.
 * - *Termination* (AC5, optional): every node that voted yes eventually decides. Until then it is *blocked*, because it
 *   can neither commit nor abort. The verdict always reports how long nodes were observed to be blocked.
 *
 * The checker assumes that every inspected node votes on the transaction, that nodes retain votes and commits for as
 * long as they are inspected, and that they report only durable state. One reply is later than another if its request
 * was invoked after the other completed.
 *
 * AC4 (commit if all nodes vote yes and nothing fails) is not checked, because a history does not show every failure.
 */

import { withArticle } from '../../history/display.ts';
import { failCode, type History, okCode } from '../../history/history.ts';
import { fieldOf, formatValue, type Json, nameOf, toJson, type Value } from '../../history/value.ts';
import type { Checker } from '../checker.ts';
import { formatWhen } from '../event-times.ts';
import { explainedBy } from '../explained.ts';
import { getOrInsert } from '../group-by.ts';
import { ValueNumbers } from '../models/value-numbers.ts';
import { Findings, type TraceEvent } from './findings.ts';
import type { FindingKind } from './headlines.ts';
import { allKeysChecker, type ObjectVerdict, verdictFrom } from './object-checker.ts';
import { lineOfPhase } from './phases.ts';
import type { Property } from './property.ts';
import { type Quantiles, quantilesOf } from './quantiles.ts';
import { UncheckableOp, unknownCall } from './uncheckable-ops.ts';

export interface AtomicCommitmentOptions {
  /**
   * Whether a node that voted yes and was never seen to decide is a violation. Defaults to false. Enable it for
   * histories that end by inspecting every node after all faults have healed.
   */
  readonly mustDecide?: boolean;
  /**
   * How long after the start of the `recovery` phase an inspection must be invoked to prove that a node is permanently
   * blocked. If the history has no such phase, as with third-party tools, every inspection counts. Defaults to 0.
   */
  readonly settlingMs?: number;
}

/** Lists are truncated to 100 entries. */
export interface AtomicCommitmentVerdict extends ObjectVerdict {
  readonly transactionCount: number;
  /** The number of transactions that a node or a client saw commit. `abortedCount` is analogous. */
  readonly committedCount: number;
  readonly abortedCount: number;
  /** The number of transactions whose outcome was never observed. */
  readonly openCount: number;
  /** The number of (transaction, node) pairs that were observed to be blocked. */
  readonly blockedCount: number;
  /** The number of blocked pairs that were never seen to decide. */
  readonly stillBlockedCount: number;
  readonly stillBlocked: readonly { readonly transaction: Json; readonly node: string }[];
  /** The time between the first and the last observation of a blocked node. */
  readonly blockedNs?: Quantiles;
}

/**
 * Checks a history of these ops:
 *
 * - `transact` submits a transaction. `ok` means committed unless the value is `aborted`, and `fail` means aborted.
 * - `inspect` returns a node's state for a transaction: a map with `vote` (`yes`, `no`, or nil) and `decision`
 *   (`commit`, `abort`, or nil).
 *
 * The transaction is the op's key or the value's `txn` field. The node is the value's `node` field or the op's node.
 * Takes linear time, except for computing the quantiles.
 */
export const atomicCommitment = (options: AtomicCommitmentOptions = {}): Checker =>
  allKeysChecker('atomic-commitment', (history) => check(history, options));

/** The workload inspects a transaction's outcome long after it was decided, so every cause may be old. */
const headlines = {
  'half-commit': { name: 'Transaction partially committed', at: 'none', isOld: true },
  'false-outcome': { name: 'Wrong transaction outcome reported to a client', at: 'none', isOld: true },
  reversed: { name: 'Transaction decision reversed', at: 'none', isOld: true },
  'lost-commit': { name: 'Committed transaction forgotten', at: 'none', isOld: true },
  'vote-changed': { name: 'Transaction vote changed', at: 'none', isOld: true },
  'commit-despite-no': { name: 'Transaction committed despite a no vote', at: 'none', isOld: true },
  blocked: { name: 'Transaction never decided', at: 'none', isOld: true },
} as const;

export const atomicCommitProperty: Property = {
  name: 'atomic-commit',
  summary: 'Each transaction commits on all of its nodes or on none.',
  fs: ['transact', 'inspect'],
  checker: () => atomicCommitment(),
  checkedFor: 'atomic commitment',
  headlines,
};

type Decision = 'commit' | 'abort';

/** The observations of one node in one transaction, as line indexes. */
interface NodeState {
  readonly node: string;
  /** The first reply that showed each decision and vote. */
  commit?: number;
  abort?: number;
  yes?: number;
  no?: number;
  /** All replies with a no vote, in invocation order. The next two lists have the same order. */
  readonly noVotes: number[];
  readonly undecided: number[];
  /** Replies with neither a vote nor a decision. */
  readonly noRecord: number[];
  /** The first and last replies with a yes vote but no decision. */
  blockedFrom?: number;
  blockedUntil?: number;
}

interface Transaction {
  readonly id: Value;
  /** The line of the first `transact` invocation. */
  submitLine?: number;
  /** The first line on which a client received each outcome. */
  clientCommit?: number;
  clientAbort?: number;
  readonly nodes: Map<string, NodeState>;
}

const listedMax = 100;

const violationKinds = ['half-commit', 'false-outcome', 'reversed', 'commit-despite-no', 'lost-commit', 'vote-changed'];

function check(history: History, options: AtomicCommitmentOptions): AtomicCommitmentVerdict {
  const { mustDecide = false, settlingMs = 0 } = options;
  const transactions = transactionsOf(history);
  const isSettled = settledAfter(history, settlingMs);
  const findings = new Findings<typeof headlines>();
  const counts = { committed: 0, aborted: 0, open: 0, blocked: 0 };
  const stillBlocked: { transaction: Json; node: string }[] = [];
  const blockedDurations: number[] = [];
  for (const transaction of transactions) {
    const nodes = [...transaction.nodes.values()];
    const { clientCommit, clientAbort } = transaction;
    const committed = nodes.find(({ commit }) => commit !== undefined);
    const aborted = nodes.find(({ abort }) => abort !== undefined);
    const isCommitted = committed !== undefined || clientCommit !== undefined;
    const isAborted = aborted !== undefined || clientAbort !== undefined;
    if (isCommitted) counts.committed++;
    if (isAborted) counts.aborted++;
    if (!isCommitted && !isAborted) counts.open++;
    const report = reporterFor(history, transaction, findings);
    checkDecisions(transaction, nodes, report);
    checkDurability(history, transaction, nodes, report);
    for (const { node, commit, abort, undecided, blockedFrom, blockedUntil } of nodes) {
      if (blockedFrom === undefined || blockedUntil === undefined) continue;
      counts.blocked++;
      // A reply reflects the node's state at some point between invocation and completion.
      const timeNs = history.time(history.invocationOf(blockedUntil)) - history.time(blockedFrom);
      if (!Number.isNaN(timeNs)) blockedDurations.push(Math.max(0, timeNs));
      if (commit !== undefined || abort !== undefined) continue;
      stillBlocked.push({ transaction: toJson(transaction.id), node });
      if (!undecided.some((line) => isSettled(history.invocationOf(line)))) continue;
      findings.add('blocked', () => ({
        lines: [blockedFrom, history.invocationOf(blockedUntil), blockedUntil],
        sentence: `Node ${node} had voted yes on ${nameOfTransaction(transaction)} but was still undecided when last inspected ${formatWhen(history, blockedUntil)}.`,
      }));
    }
  }
  const blockedNs = quantilesOf(blockedDurations);
  return {
    ...verdictFrom(findings.reason(mustDecide ? [...violationKinds, 'blocked'] : violationKinds)),
    transactionCount: transactions.length,
    committedCount: counts.committed,
    abortedCount: counts.aborted,
    openCount: counts.open,
    blockedCount: counts.blocked,
    stillBlockedCount: stillBlocked.length,
    stillBlocked: stillBlocked.slice(0, listedMax),
    ...(blockedNs === undefined ? {} : { blockedNs }),
    findings: findings.reported,
  };
}

/** Returns a predicate for invocations that began at least `settlingMs` after all faults ended. */
function settledAfter(history: History, settlingMs: number): (invocation: number) => boolean {
  const startLine = lineOfPhase(history, 'recovery');
  if (startLine === undefined) return () => true;
  const fromNs = history.time(startLine) + settlingMs * 1e6;
  return (invocation) => invocation > startLine && !(history.time(invocation) < fromNs);
}

function checkDecisions(transaction: Transaction, nodes: readonly NodeState[], report: Report): void {
  const { clientCommit, clientAbort } = transaction;
  const name = nameOfTransaction(transaction);
  const clientCommitClause = `A client received "committed" for ${name}`;

  for (const { node, commit, abort } of nodes) {
    if (commit === undefined || abort === undefined) continue;
    report('reversed', commit, `Node ${node} had committed ${name}`, abort, 'had aborted it');
  }
  const committed = nodes.filter(({ commit }) => commit !== undefined);
  const aborted = nodes.filter(({ abort }) => abort !== undefined);
  const [first] = committed;
  const aborter = aborted.find((state) => state !== first) ?? aborted[0];
  const committer = aborter === first ? committed[1] : first;
  if (aborter !== undefined && committer !== undefined) {
    const firstClause = `Node ${committer.node} had committed ${name}`;
    report('half-commit', committer.commit!, firstClause, aborter.abort!, `node ${aborter.node} had aborted it`);
  }

  if (clientCommit !== undefined && aborted[0] !== undefined) {
    const secondClause = `node ${aborted[0].node} had aborted it`;
    report('false-outcome', clientCommit, clientCommitClause, aborted[0].abort!, secondClause);
  }
  if (clientAbort !== undefined && first !== undefined) {
    const secondClause = `node ${first.node} had committed it`;
    report('false-outcome', clientAbort, `A client received "aborted" for ${name}`, first.commit!, secondClause);
  }
  if (clientCommit !== undefined && clientAbort !== undefined) {
    report('false-outcome', clientCommit, clientCommitClause, clientAbort, 'another received "aborted"');
  }

  const noVotes = nodes.find(({ no }) => no !== undefined);
  const commit = first?.commit ?? clientCommit;
  if (noVotes !== undefined && commit !== undefined) {
    const firstClause = first === undefined ? clientCommitClause : `Node ${first.node} had committed ${name}`;
    report('commit-despite-no', commit, firstClause, noVotes.no!, `node ${noVotes.node} had voted no`);
  }
}

/** Finds nodes that have lost a vote or a commit. */
function checkDurability(
  history: History,
  transaction: Transaction,
  nodes: readonly NodeState[],
  report: Report,
): void {
  const { clientCommit } = transaction;
  const name = nameOfTransaction(transaction);
  const commits = nodes.filter(({ commit }) => commit !== undefined).sort((a, b) => a.commit! - b.commit!);
  const [committer] = commits;
  const isClientFirst = clientCommit !== undefined && !(committer !== undefined && committer.commit! < clientCommit);
  const commitLine = isClientFirst ? clientCommit : committer?.commit;
  const firstAfter = (lines: readonly number[], line: number | undefined): number | undefined =>
    line === undefined ? undefined : lines.find((reply) => history.invocationOf(reply) > line);

  for (const { node, commit, yes, noVotes, undecided, noRecord } of nodes) {
    const noRecordLine = firstAfter(noRecord, commitLine);
    const forgottenLine = commitLine === undefined ? undefined : firstAfter(noRecord, yes);
    const undecidedLine = firstAfter(undecided, commit);
    const noVoteLine = firstAfter(noVotes, yes);
    if (noRecordLine !== undefined) {
      const firstClause = isClientFirst ? 'A client received "committed" for' : `Node ${committer!.node} had committed`;
      const subject = !isClientFirst && committer!.node === node ? 'it' : `node ${node}`;
      report(
        'lost-commit',
        commitLine!,
        `${firstClause} ${name}`,
        noRecordLine,
        `${subject} had no record of it`,
        `${node} has no record of it`,
      );
    } else if (forgottenLine !== undefined) {
      const firstClause = `Node ${node} had voted yes on committed ${name}`;
      report('vote-changed', yes!, firstClause, forgottenLine, 'it had no record of it', `${node} has no record of it`);
    }
    if (undecidedLine !== undefined) {
      const firstClause = `Node ${node} had committed ${name}`;
      report('lost-commit', commit!, firstClause, undecidedLine, 'it was undecided again', `${node} is undecided`);
    }
    if (noVoteLine !== undefined) {
      const firstClause = `Node ${node} had voted yes on ${name}`;
      report('vote-changed', yes!, firstClause, noVoteLine, 'reported a no vote', `${node} reports a no vote`);
    }
  }
}

/** Reports two contradictory replies. `traceEvent` describes the second one in the trace, unless it is already there. */
type Report = (
  kind: FindingKind<typeof headlines>,
  one: number,
  firstClause: string,
  other: number,
  secondClause: string,
  traceEvent?: string,
) => void;

function reporterFor(history: History, transaction: Transaction, findings: Findings<typeof headlines>): Report {
  return (kind, one, firstClause, other, secondClause, traceEvent) =>
    findings.add(kind, () => {
      const trace = traceOf(history, transaction);
      const isNew = traceEvent !== undefined && !trace.some(({ line }) => line === other);
      const events = isNew ? [...trace, { line: other, sentence: traceEvent }].sort((a, b) => a.line - b.line) : trace;
      return {
        lines: [one, other].flatMap((line) => [history.invocationOf(line), line]),
        sentence: `${firstClause} ${formatWhen(history, one)}, but ${secondClause} ${formatWhen(history, other)}.`,
        ...explainedBy(events),
      };
    });
}

/** Returns a transaction's trace, from the client's request to each node's decision. */
function traceOf(history: History, transaction: Transaction): readonly TraceEvent[] {
  const { submitLine: startLine, clientCommit, clientAbort } = transaction;
  const events: TraceEvent[] = [];
  const addEvent = (line: number | undefined, sentence: string): void => {
    if (line !== undefined) events.push({ line, sentence });
  };
  const coordinator = startLine === undefined ? undefined : history.node(startLine);
  addEvent(
    startLine,
    `a client submits ${nameOfTransaction(transaction)}${coordinator === undefined ? '' : ` to ${coordinator}`}`,
  );
  addEvent(clientCommit, 'a client receives "committed"');
  addEvent(clientAbort, 'a client receives "aborted"');
  for (const { node, commit, abort, no, blockedFrom } of transaction.nodes.values()) {
    addEvent(blockedFrom, `${node} reports a yes vote and no decision`);
    addEvent(no, `${node} reports a no vote`);
    addEvent(commit, `${node} reports that it committed`);
    addEvent(abort, `${node} reports that it aborted`);
  }
  return events.sort((a, b) => a.line - b.line);
}

/** Collects the observations of each transaction, in order of first appearance. */
function transactionsOf(history: History): Transaction[] {
  const numbers = new ValueNumbers();
  const transactions: Transaction[] = [];
  for (const invocation of history.clientInvocations()) {
    const f = history.f(invocation);
    if (f !== 'transact' && f !== 'inspect') {
      throw unknownCall(f, invocation, 'atomic-commitment', ['transact', 'inspect']);
    }
    const id = transactionIn(history, invocation);
    const number = numbers.of(id);
    if (number === transactions.length) transactions.push({ id, nodes: new Map() });
    const transaction = transactions[number]!;
    const line = history.completionOf(invocation);
    const type = line < 0 ? undefined : history.types[line];
    if (f === 'transact') {
      transaction.submitLine ??= invocation;
      if (type !== okCode && type !== failCode) continue;
      const isCommitted = type === okCode && decisionIn(history.value(line)) !== 'abort';
      if (isCommitted) transaction.clientCommit = earlier(transaction.clientCommit, line);
      else transaction.clientAbort = earlier(transaction.clientAbort, line);
    } else if (type === okCode) {
      inspect(history, transaction, invocation, line);
    }
  }
  return transactions;
}

function inspect(history: History, { nodes }: Transaction, invocation: number, line: number): void {
  const value = history.value(line);
  const node = nodeIn(history, invocation, line);
  const state = getOrInsert(nodes, node, () => ({ node, noVotes: [], undecided: [], noRecord: [] }));
  const vote = nameOf(fieldOf(value, 'vote') ?? null);
  const decision = decisionIn(fieldOf(value, 'decision') ?? null);
  if (vote === 'yes') state.yes = earlier(state.yes, line);
  if (vote === 'no') state.no = earlier(state.no, line);
  if (vote === 'no') state.noVotes.push(line);
  if (decision === 'commit') state.commit = earlier(state.commit, line);
  if (decision === 'abort') state.abort = earlier(state.abort, line);
  if (decision !== undefined) return;
  // A nil vote is evidence, but a reply without a `vote` field is not.
  if (vote === undefined && fieldOf(value, 'vote') !== undefined) state.noRecord.push(line);
  if (vote !== 'yes') return;
  state.undecided.push(line);
  state.blockedFrom = earlier(state.blockedFrom, line);
  state.blockedUntil = Math.max(state.blockedUntil ?? line, line);
}

const earlier = (first: number | undefined, line: number): number => Math.min(first ?? line, line);

function decisionIn(value: Value): Decision | undefined {
  switch (nameOf(value)) {
    case 'commit':
    case 'committed':
      return 'commit';
    case 'abort':
    case 'aborted':
      return 'abort';
    default:
      return undefined;
  }
}

function transactionIn(history: History, invocation: number): Value {
  const id = history.key(invocation) ?? fieldOf(history.value(invocation), 'txn');
  if (id !== undefined) return id;
  const firstClause = `the op is ${withArticle(history.f(invocation))} of ${formatValue(history.value(invocation))}`;
  throw new UncheckableOp(
    `${firstClause}; expected the transaction as the op's key or as \`txn\` in the value`,
    invocation,
  );
}

function nodeIn(history: History, invocation: number, line: number): string {
  const nodeField = fieldOf(history.value(line), 'node') ?? fieldOf(history.value(invocation), 'node') ?? null;
  const node = nameOf(nodeField) ?? history.node(line) ?? history.node(invocation);
  if (node !== undefined) return node;
  throw new UncheckableOp(
    "the inspect op names no node; expected the op's `node` field or `node` in the value",
    invocation,
  );
}

const nameOfTransaction = ({ id }: Transaction): string => `transaction ${formatValue(id)}`;
