/** Whether a violation that was found once still shows. */
import { availableParallelism } from 'node:os';
import type { Validity } from '../../checkers/checker.ts';
import { type Violation, violationOf } from '../../exploring/violation.ts';
import { unrecorded } from '../../harness/memory-journal.ts';
import type { Registry } from '../../harness/resolved-test.ts';
import type { Results } from '../../harness/results.ts';
import { seedMax, type TestSpec } from '../../harness/spec.ts';
import { perform } from '../runs/perform.ts';
import type { RunPool } from '../runs/run-pool.ts';
import { type SeedRunner, searchSeeds } from '../runs/seed-search.ts';
import type { Subject } from '../spec/parts.ts';

/** That are tried where the run itself no longer shows it. */
const otherSeeds = 100;

export interface Seen {
  readonly runs: number;
  /** Of how many of them nothing is known. */
  readonly unknown: number;
  /** Of the first run that has one. */
  readonly violation: Violation | undefined;
  readonly seed: number;
}

/** The run itself, and if it shows nothing, others up to the first that does. */
export async function seenAgain({ spec, registry }: Subject, pool: RunPool, signal: AbortSignal): Promise<Seen> {
  const { valid, violation } = await again(spec, registry, signal);
  signal.throwIfAborted();
  if (violation !== undefined) return { runs: 1, unknown: 0, violation, seed: spec.seed };
  const violations = new Map<number, Violation>();
  const run = async (seed: number): Promise<Validity> => {
    const tried = await attempt(() => pool.run({ ...spec, seed }, signal));
    if (tried.violation !== undefined) violations.set(seed, tried.violation);
    return tried.valid;
  };
  const others = await searchSeeds({
    first: Math.min(spec.seed + 1, seedMax - otherSeeds + 1),
    runs: otherSeeds,
    keepGoing: false,
    runners: Array<SeedRunner>(availableParallelism()).fill(run),
    signal,
  });
  signal.throwIfAborted();
  const seed = others.firstFailure ?? spec.seed;
  const unknown = others.unknownSeeds.length + (valid === 'unknown' ? 1 : 0);
  return { runs: 1 + others.runs, unknown, violation: violations.get(seed), seed };
}

interface Tried {
  readonly valid: Validity;
  readonly violation: Violation | undefined;
  /** Of the history. */
  readonly sha256?: string;
}

/** Does a run twice: that its nodes do not do the same again is what `explore` may have found. */
async function again(spec: TestSpec, registry: Registry, signal: AbortSignal): Promise<Tried> {
  const run = async (): Promise<Results> => (await perform(spec, registry, unrecorded, signal)).results;
  const first = await attempt(run);
  if (first.violation !== undefined) return first;
  const second = await attempt(run);
  if (second.violation !== undefined || first.sha256 === second.sha256) return second;
  const reason = 'the nodes are not deterministic: the same seed gave two histories';
  return { valid: false, violation: { checker: 'determinism', kind: '', reason, isVisible: false } };
}

/** What a target throws is a violation too: `explore` finds such runs. */
async function attempt(run: () => Promise<Results>): Promise<Tried> {
  try {
    const results = await run();
    return { valid: results.valid, violation: violationOf(results, true), sha256: results.history.sha256 };
  } catch (error) {
    if (!(error instanceof Error) || notThrown.has(error.name)) throw error;
    return { valid: false, violation: { checker: 'nodes', kind: 'threw', reason: error.message, isVisible: false } };
  }
}

/** Names of errors that say nothing of the target's nodes. */
const notThrown = new Set(['AbortError', 'BadInput', 'SpecError', 'WorkerEnded']);
