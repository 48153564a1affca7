import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { manyRuns as numRuns } from '../../dev/testing/cases.ts';
import { mentioning } from '../../dev/testing/error-with.ts';
import { History } from '../../history/history.ts';
import type { Op } from '../../history/op.ts';
import type { Value } from '../../history/value.ts';
import { explainedBy } from '../explained.ts';
import { historyOf } from '../testing/history-of.ts';
import { atomicCommitment } from './atomic-commitment.ts';
import { plainOps, type RandomOp, randomHistories } from './testing/random-histories.ts';
import {
  type ClientRequest,
  type Draw,
  type SimulatedObject,
  simulatedHistories,
} from './testing/simulated-histories.ts';

const checkAtomicCommitment = (history, options = {}) => atomicCommitment(options).check(history);

const check = (...lines: string[]) => checkAtomicCommitment(historyOf(lines.join('\n')));

const inspect = (node: string, vote: string | null, decision: string | null) =>
  `9 invoke inspect {"node":"${node}"} 1\n9 ok inspect ${JSON.stringify({ node, vote, decision })} 1`;
const committed = '0 invoke transact null 1\n0 ok transact null 1';
const aborted = '0 invoke transact null 1\n0 ok transact "aborted" 1';

describe('the atomic-commitment checker', () => {
  test('accepts a transaction that all nodes commit or all abort', () => {
    expect(check(committed, inspect('n1', 'yes', 'commit'), inspect('n2', 'yes', 'commit'))).toMatchObject({
      valid: true,
      transactionCount: 1,
      committedCount: 1,
      abortedCount: 0,
    });
    expect(check(aborted, inspect('n1', 'yes', 'abort'), inspect('n2', 'no', 'abort'))).toMatchObject({
      valid: true,
      committedCount: 0,
      abortedCount: 1,
    });
  });

  test('detects a partial commit', () => {
    expect(check(inspect('n1', 'yes', 'commit'), inspect('n2', 'yes', 'abort'))).toMatchObject({
      valid: false,
      reason: mentioning('half-commit (1)', 'Node n1 had', 'node n2 had', 'transaction 1', '0.1 s', '0.3 s'),
      findings: [{ kind: 'half-commit', lines: [0, 1, 2, 3] }],
    });
  });

  test('reports the trace of a partial commit', () => {
    expect(
      check(committed, inspect('n1', 'yes', null), inspect('n1', 'yes', 'abort'), inspect('n2', 'yes', 'commit')),
    ).toMatchObject({
      findings: [
        {
          kind: 'half-commit',
          ...explainedBy([
            { line: 0, sentence: mentioning('client', 'transaction 1') },
            { line: 1, sentence: mentioning('client', 'committed') },
            { line: 3, sentence: mentioning('n1', 'yes') },
            { line: 5, sentence: mentioning('n1', 'aborted') },
            { line: 7, sentence: mentioning('n2', 'committed') },
          ]),
        },
        { kind: 'false-outcome' },
      ],
    });
  });

  test('detects a client outcome that contradicts the decision of the nodes', () => {
    expect(check(committed, inspect('n1', 'yes', 'abort'))).toMatchObject({
      valid: false,
      reason: mentioning('false-outcome (1)', '"committed"', 'transaction 1', '0.1 s'),
    });
    expect(check(aborted, inspect('n1', 'yes', 'commit')).valid).toBe(false);
    expect(check('0 invoke transact null 1\n0 fail transact null 1', inspect('n1', 'yes', 'commit')).valid).toBe(false);
    expect(check('0 invoke transact null 1\n0 info transact null 1', inspect('n1', 'yes', 'commit')).valid).toBe(true);
  });

  test('detects a reversed decision', () => {
    expect(check(inspect('n1', 'yes', 'abort'), inspect('n1', 'yes', 'commit'))).toMatchObject({
      valid: false,
      findings: [{ kind: 'reversed', lines: [0, 1, 2, 3] }],
    });
  });

  test('detects a commit despite a no vote', () => {
    expect(check(committed, inspect('n2', 'no', null))).toMatchObject({
      valid: false,
      findings: [
        {
          kind: 'commit-despite-no',
          sentence: mentioning('"committed"', 'transaction 1', '0.1 s', 'node n2 had', '0.3 s'),
        },
      ],
    });
  });

  test('measures blocked time, and rejects nodes that never decide if mustDecide is set', () => {
    const blocked = [inspect('n1', 'yes', null), inspect('n1', 'yes', null), inspect('n1', 'yes', null)];
    expect(check(...blocked)).toMatchObject({
      valid: true,
      openCount: 1,
      blockedCount: 1,
      stillBlocked: [{ transaction: 1, node: 'n1' }],
      blockedNs: { max: 3e8 },
    });
    expect(checkAtomicCommitment(historyOf(blocked.join('\n')), { mustDecide: true })).toMatchObject({
      valid: false,
      reason: mentioning('blocked (1)', 'Node n1 had', 'transaction 1', '0.5 s'),
    });
    const decided = historyOf([...blocked, inspect('n1', 'yes', 'commit')].join('\n'));
    expect(checkAtomicCommitment(decided, { mustDecide: true })).toMatchObject({
      valid: true,
      blockedCount: 1,
      stillBlockedCount: 0,
    });
  });

  test('requires a node to know of a commit that was observed before the inspection', () => {
    const nothing = inspect('n1', null, null);
    expect(check(committed, nothing)).toMatchObject({
      valid: false,
      reason: mentioning('lost-commit (1)', 'client', 'transaction 1', '0.1 s', 'node n1 had', '0.3 s'),
      findings: [
        {
          kind: 'lost-commit',
          lines: [0, 1, 2, 3],
          ...explainedBy([
            { line: 0, sentence: mentioning('client', 'transaction 1') },
            { line: 1, sentence: mentioning('client', 'committed') },
            { line: 3, sentence: mentioning('n1', 'no record') },
          ]),
        },
      ],
    });
    expect(check(inspect('n2', 'yes', 'commit'), nothing).reason).toEqual(
      mentioning('lost-commit (1)', 'Node n2 had', '0.1 s', 'node n1 had', '0.3 s'),
    );
    expect(check(inspect('n1', 'yes', 'commit'), nothing).reason).toEqual(
      mentioning('lost-commit (1)', 'Node n1 had', '0.1 s', 'no record', '0.3 s'),
    );
    expect(check(inspect('n1', 'yes', 'commit'), inspect('n1', 'yes', null)).reason).toEqual(
      mentioning('lost-commit (1)', 'Node n1 had', '0.1 s', 'undecided', '0.3 s'),
    );
    // The commit is known from the earliest completion, not the earliest invocation.
    const late = '5 invoke inspect {"node":"n2"} 1';
    const answered = '5 ok inspect {"node":"n2","vote":"yes","decision":"commit"} 1';
    expect(check(late, inspect('n3', 'yes', 'commit'), nothing, answered).reason).toEqual(
      mentioning('lost-commit (1)', 'Node n3 had', '0.2 s', 'node n1 had', '0.4 s'),
    );
    const twice = '5 invoke transact null 1\n0 invoke transact null 1\n0 ok transact null 1';
    expect(check(twice, nothing, '5 ok transact null 1').valid).toBe(false);
    // The inspection may precede or overlap the commit, and another node may still be undecided.
    expect(check(nothing, committed).valid).toBe(true);
    const together = '0 invoke transact null 1\n9 invoke inspect {"node":"n1"} 1\n0 ok transact null 1\n';
    expect(check(`${together}9 ok inspect {"node":"n1","vote":null,"decision":null} 1`).valid).toBe(true);
    expect(check(inspect('n2', 'yes', 'commit'), inspect('n1', 'yes', null)).valid).toBe(true);
    // A node may forget an abort, and replies without a `vote` field prove nothing.
    expect(check(inspect('n1', 'yes', 'abort'), inspect('n1', 'yes', null), nothing).valid).toBe(true);
    const voteless = '9 invoke inspect {"node":"n1"} 1\n9 ok inspect {"node":"n1","decision":null} 1';
    expect(check(committed, voteless).valid).toBe(true);
  });

  test('detects a changed or forgotten yes vote', () => {
    expect(check(inspect('n1', 'yes', null), inspect('n1', 'no', 'abort'))).toMatchObject({
      valid: false,
      reason: mentioning('vote-changed (1)', 'Node n1 had', 'transaction 1', '0.1 s', 'no vote', '0.3 s'),
      findings: [{ kind: 'vote-changed', lines: [0, 1, 2, 3] }],
    });
    const no = inspect('n1', 'no', 'abort');
    expect(check(no, inspect('n1', 'yes', null)).valid).toBe(true);
    expect(check(no, inspect('n1', 'yes', null), no).valid).toBe(false);
    expect(check(inspect('n1', 'yes', null), inspect('n1', null, null)).valid).toBe(true);
    expect(check(inspect('n1', 'yes', null), inspect('n1', null, null), committed).reason).toEqual(
      mentioning('vote-changed (1)', 'Node n1 had', 'transaction 1', '0.1 s', 'no record', '0.3 s'),
    );
    expect(check(inspect('n1', 'no', 'abort'), inspect('n1', null, null)).valid).toBe(true);
  });

  test('counts a node as permanently blocked only if it is inspected after the settling time', () => {
    const options = { mustDecide: true, settlingMs: 400 };
    const phase = (name: string) => `nemesis info phase "${name}"\nnemesis info phase "${name}"`;
    const blocked = inspect('n1', 'yes', null);
    const verdictOf = (...lines: string[]) => checkAtomicCommitment(historyOf(lines.join('\n')), options).valid;
    expect(verdictOf(blocked)).toBe(false);
    expect(verdictOf(blocked, phase('recovery'))).toBe(true);
    expect(verdictOf(phase('recovery'), blocked)).toBe(true);
    expect(verdictOf(phase('recovery'), blocked, blocked)).toBe(false);
    expect(verdictOf(blocked, phase('faults'), blocked)).toBe(false);
  });

  test('is unknown if no op succeeded, or if an op names no transaction or node', () => {
    expect(check('0 invoke transact null 1\n0 fail transact null 1').valid).toBe('unknown');
    expect(check('0 invoke transact\n0 ok transact').reason).toEqual(mentioning('line 1', 'transact', 'nil', '`txn`'));
    expect(check('0 invoke inspect null 1\n0 ok inspect null 1').valid).toBe('unknown');
    expect(check('0 invoke read null 1\n0 ok read null 1').reason).toEqual(mentioning('line 1', 'read'));
  });

  const word = fc.constantFrom('commit', 'abort', null, null);
  const madeUp: fc.Arbitrary<RandomOp> = fc
    .tuple(fc.nat(1), fc.constantFrom('n1', 'n2', undefined), fc.constantFrom('yes', 'yes', 'no', null), word)
    .map(([key, node, vote, decision]) =>
      node === undefined
        ? { f: 'transact', key, value: null, result: decision }
        : { f: 'inspect', key, value: { node }, result: { node, vote, decision } },
    );

  test('agrees with a pairwise comparison of replies', () => {
    const tally = { valid: 0, invalid: 0 };
    fc.assert(
      fc.property(randomHistories(madeUp, 14), fc.boolean(), (history, mustDecide) => {
        fc.pre(plainOps(history).some(({ ends }) => ends === 'ok'));
        const valid = [0, 1].every((key) => isAtomic(history, key, mustDecide));
        tally[valid ? 'valid' : 'invalid']++;
        expect(checkAtomicCommitment(history, { mustDecide }).valid).toBe(valid);
      }),
      { numRuns },
    );
    for (const count of Object.values(tally)) expect(count).toBeGreaterThan(numRuns / 10);
  });

  test('agrees with the pairwise comparison on correct histories with mutated replies', () => {
    const answer = fc.record({
      vote: fc.constantFrom('yes', 'no', null),
      decision: fc.constantFrom('commit', 'abort', null, null),
    });
    const replaced = fc.array(fc.tuple(fc.nat(30), answer), { minLength: 1, maxLength: 2 });
    const found = new Map<string, number>();
    let valid = 0;
    fc.assert(
      fc.property(
        simulatedHistories((draw) => new PlayedCommit(draw, false), 24),
        replaced,
        fc.option(fc.tuple(fc.nat(40), fc.nat(5))),
        (correct, changes, recovery) => {
          const inspections = [...correct.history.ops()].filter(({ f, type }) => f === 'inspect' && type === 'ok');
          fc.pre(inspections.length > 0);
          const changed = new Map(
            changes.map(([at, { vote, decision }]) => {
              const { index, value } = inspections[at % inspections.length]!;
              return [index, { ...(value as { node: string }), vote, decision }];
            }),
          );
          const lines = [...correct.history.ops()].map((op) => ({ ...op, value: changed.get(op.index) ?? op.value }));
          const [at, settlingMs] = recovery ?? [lines.length, 0];
          const phase = { process: 'nemesis' as const, type: 'info' as const, f: 'phase', value: 'recovery' };
          const all: Omit<Op, 'index' | 'time'>[] = [...lines];
          if (recovery !== null) all.splice(at, 0, phase, phase);
          const history = History.from(all.map((op, index) => ({ ...op, index, time: index * 1e6 })));
          const settledMs = recovery === null ? 0 : Math.min(at, lines.length) + settlingMs;
          const keys = new Set(plainOps(history).map(({ key }) => key as number));
          const isValid = [...keys].every((key) => isAtomic(history, key, true, settledMs));
          const verdict = checkAtomicCommitment(history, { mustDecide: true, settlingMs });
          expect(verdict.valid).toBe(isValid);
          if (isValid) valid++;
          const kind = verdict.reason?.split(' ')[0];
          if (kind !== undefined) found.set(kind, (found.get(kind) ?? 0) + 1);
        },
      ),
      { numRuns },
    );
    expect(valid).toBeGreaterThan(numRuns / 10);
    for (const kind of ['lost-commit', 'vote-changed', 'half-commit', 'reversed', 'commit-despite-no', 'blocked']) {
      expect([kind, found.get(kind) ?? 0]).toEqual([kind, expect.toSatisfy((count) => count > numRuns / 1500)]);
    }
  });

  test('accepts two-phase commit and detects a coordinator that ignores no votes', () => {
    let convicted = 0;
    fc.assert(
      fc.property(
        simulatedHistories((draw) => new PlayedCommit(draw, false), 24),
        simulatedHistories((draw) => new PlayedCommit(draw, true), 24),
        (correct, hasty) => {
          expect(atomicCommitment().check(correct.history).valid).not.toBe(false);
          const isConvicted = atomicCommitment().check(hasty.history).valid === false;
          if (isConvicted) convicted++;
          if (isConvicted) expect(hasty.object.wasHasty).toBe(true);
        },
      ),
      { numRuns },
    );
    expect(convicted).toBeGreaterThan(numRuns / 40);
  });
});

/**
 * Reference implementation that compares all pairs of replies. A node is blocked only if it is undecided when inspected
 * at or after `settledMs`. Line i has the time i ms.
 */
function isAtomic(history: History, key: number, mustDecide: boolean, settledMs = 0): boolean {
  const ops = plainOps(history).filter((op) => op.key === key);
  const answers = ops
    .filter(({ f, ends }) => f === 'inspect' && ends === 'ok')
    .map(({ output, began: startLine, ended }) => {
      const said = output as unknown as { node: string; vote: string | null; decision: string | null };
      return { ...said, all: `${said.vote} ${said.decision}`, began: startLine, ended };
    });
  const told = ops
    .filter(({ f, ends }) => f === 'transact' && ends !== 'info')
    .map(({ ends, output, ended }) => ({
      decision: ends === 'fail' || output === 'abort' || output === 'aborted' ? 'abort' : 'commit',
      ended,
    }));
  const decided = [...told, ...answers].filter(({ decision }) => decision !== null);
  const decisions = new Set(decided.map(({ decision }) => decision));
  if (decisions.size > 1) return false;
  const isCommitted = decisions.has('commit');
  if (isCommitted && answers.some(({ vote }) => vote === 'no')) return false;
  for (const later of answers) {
    if (isCommitted && later.all === 'null null' && decided.some(({ ended }) => ended < later.began)) return false;
    for (const before of answers) {
      if (before.node !== later.node || before.ended > later.began) continue;
      if (before.decision === 'commit' && later.all === 'yes null') return false;
      if (before.vote === 'yes' && later.vote === 'no') return false;
      if (before.vote === 'yes' && later.all === 'null null' && isCommitted) return false;
    }
  }
  const isDecided = (node: string) => answers.some((answer) => answer.node === node && answer.decision !== null);
  const isBlocked = ({ node, all, began: startLine }: (typeof answers)[number]) =>
    all === 'yes null' && startLine >= settledMs && !isDecided(node);
  return !mustDecide || !answers.some(isBlocked);
}

/**
 * Simulates two-phase commit on three nodes, which learn the decision after a random delay. If `hasty` is set, the
 * first node's yes vote is enough to commit.
 */
class PlayedCommit implements SimulatedObject {
  wasHasty = false;
  readonly #transactions: { votes: string[]; decision: string; heard: boolean[] }[] = [];
  #fresh = 0;
  readonly #draw: Draw;
  readonly #hasty: boolean;

  constructor(draw: Draw, hasty: boolean) {
    this.#draw = draw;
    this.#hasty = hasty;
  }

  ask(): ClientRequest {
    if (this.#fresh === 0 || this.#draw(3) === 0) return { f: 'transact', key: this.#fresh++, value: null };
    return { f: 'inspect', key: this.#draw(this.#fresh), value: { node: `n${this.#draw(3)}` } };
  }

  apply({ f, key, value }: ClientRequest): Value | undefined {
    if (f === 'transact') {
      const votes = [0, 1, 2].map(() => (this.#draw(4) === 0 ? 'no' : 'yes'));
      const isUnanimous = votes.every((vote) => vote === 'yes');
      const commits = isUnanimous || (this.#hasty && votes[0] === 'yes');
      if (commits && !isUnanimous) this.wasHasty = true;
      this.#transactions[key as number] = { votes, decision: commits ? 'commit' : 'abort', heard: [] };
      if (commits) return 'committed';
      return this.#draw(2) === 0 ? 'aborted' : undefined;
    }
    const node = (value as { node: string }).node;
    const transaction = this.#transactions[key as number];
    if (transaction === undefined) return { node, vote: null, decision: null };
    const i = Number(node.slice(1));
    const vote = transaction.votes[i]!;
    transaction.heard[i] ||= this.#draw(2) === 0;
    if (transaction.heard[i]) return { node, vote, decision: transaction.decision };
    return { node, vote, decision: vote === 'no' ? 'abort' : null };
  }
}
