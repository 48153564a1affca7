/** A run that loses acknowledged data on purpose. Its violations say nothing about the target. */

import type { Results } from '../../harness/results/results.ts';
import type { Journal } from '../../harness/run/interfaces.ts';
import { undigested } from '../../harness/run/memory-journal.ts';
import { isFaultOp } from '../../harness/spec/fault.ts';
import type { TestSpec } from '../../harness/spec/spec.ts';
import { displayText } from '../../history/display.ts';
import type { Op, Process } from '../../history/op.ts';
import { isAboutReplies } from './violation.ts';

export type ControlOutcome =
  | { readonly kind: 'noticed'; readonly checker: string }
  /** No check failed, although the nodes lost this many acknowledged ops. */
  | { readonly kind: 'missed'; readonly lostOps: number }
  | { readonly kind: 'inconclusive'; readonly reason: string };

/** Counts the ops that began and were acknowledged while the disks ignored syncs. */
class LostOps {
  count = 0;
  readonly #f: string;
  readonly #inFlight = new Set<Process>();
  #isLosing = false;

  constructor(f: string) {
    this.#f = f;
  }

  record(op: Op): void {
    const { process, type, f, value } = op;
    if (isFaultOp(op)) this.#isLosing = f === 'ignored-fsync';
    if (!this.#isLosing || process === 'nemesis') return;
    if (type === 'invoke') this.#inFlight.add(process);
    if (type === 'ok' && f === this.#f && value !== null && this.#inFlight.has(process)) this.count++;
  }
}

/** @param f The op whose effects the final reads must find. */
export async function runControl(
  spec: TestSpec,
  f: string,
  perform: (spec: TestSpec, journal: Journal) => Promise<Results>,
): Promise<ControlOutcome> {
  const lost = new LostOps(f);
  try {
    return outcomeOf(await perform(spec, { ...undigested, record: (op) => lost.record(op) }), lost.count);
  } catch (error) {
    return { kind: 'inconclusive', reason: displayText(String((error as Error).message).split('\n')[0]!) };
  }
}

/** An unknown run does not fail a search, so it has missed the loss too, as if the client treats a missing key as an error. */
function outcomeOf({ checkers, gaps = [] }: Results, lostOps: number): ControlOutcome {
  const failed = Object.entries(checkers).filter(([name, { valid }]) => valid === false && name !== 'stats');
  const [checker] = failed.find(([name]) => isAboutReplies(name)) ?? [];
  if (checker !== undefined) return { kind: 'noticed', checker };
  const [name, verdict] = failed[0] ?? [];
  if (verdict !== undefined) return { kind: 'inconclusive', reason: `${name}: ${verdict.reason}` };
  const excuse = gaps.find(({ code, preventsPass }) => preventsPass || code === 'excused-loss');
  if (excuse !== undefined) return { kind: 'inconclusive', reason: excuse.reason };
  return lostOps > 0 ? { kind: 'missed', lostOps } : { kind: 'inconclusive', reason: 'there was no data to lose' };
}
