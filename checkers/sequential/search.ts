import { DeadEnds } from './dead-ends.ts';
import type { Program } from './program.ts';
import { type Candidate, likelyTimes, Schedule } from './schedule.ts';

export interface SearchOutcome {
  readonly outcome: 'sequential' | 'impossible' | 'exhausted';
  /** The number of configurations visited. */
  readonly explored: number;
  /** A legal order of all required ops and the optional ops that it uses. Empty if none was found. */
  readonly order: readonly number[];
  /** The largest number of required ops that any attempt ordered. */
  readonly orderedCount: number;
}

/** Called periodically with the number of ops ordered. Returning false stops the search as if out of budget. */
export type ShouldContinue = (orderedCount: number) => boolean;

/** The number of configurations between calls to `ShouldContinue`. */
export const pollInterval = 1024;

interface Decision {
  /** The length of the schedule before this decision. */
  readonly scheduleLength: number;
  /** The candidates, untried from index `next` on. They are sorted lazily by `nextOf`. */
  readonly candidates: Candidate[];
  next: number;
}

/**
 * Searches exhaustively and depth first for a legal order, starting with orders close to that of the history. `edges`
 * must hold in every legal order. A configuration consists of each chain's position, the optional ops used, and each
 * object's state. Dead-end configurations are cached.
 *
 * The problem is NP-complete (Gibbons and Korach 1997), and the worst case is exponential in the number of chains. For
 * a fixed number of chains and objects, the number of configurations is polynomial.
 */
export function search(
  program: Program,
  edges: readonly (readonly [number, number])[],
  budget: number,
  shouldContinue: ShouldContinue = () => true,
): SearchOutcome {
  const schedule = new Schedule(program, edges);
  const times = likelyTimes(program);
  const deadEnds = new DeadEnds<true>(schedule);
  const decisions: Decision[] = [];
  let orderedCount = 0;
  let explored = 0;
  const result = (outcome: SearchOutcome['outcome']): SearchOutcome => {
    return { outcome, explored, order: outcome === 'sequential' ? [...schedule.order] : [], orderedCount };
  };
  // Try optional ops last. Times are history indexes, so they are below 2^31.
  const time = ({ op }: Candidate): number => times[op]! + (schedule.chainOf[op]! < 0 ? 2 ** 31 : 0);
  const byTime = (a: Candidate, b: Candidate): number => time(a) - time(b);

  for (;;) {
    orderedCount = Math.max(orderedCount, schedule.orderedCount);
    if (schedule.isComplete) return result('sequential');
    if (explored === budget || (explored % pollInterval === 0 && !shouldContinue(orderedCount)))
      return result('exhausted');
    explored++;
    const candidates = [...schedule.candidates(), ...schedule.optionalCandidates()];
    const isDeadEnd = candidates.length > 1 && deadEnds.find() !== undefined;
    decisions.push({ scheduleLength: schedule.order.length, candidates: isDeadEnd ? [] : candidates, next: 0 });
    for (;;) {
      const decision = decisions.at(-1);
      if (decision === undefined) return result('impossible');
      schedule.undoTo(decision.scheduleLength);
      const candidate = nextOf(decision, byTime);
      if (candidate !== undefined) {
        schedule.take(candidate);
        break;
      }
      if (decision.candidates.length > 1) deadEnds.add(true);
      decisions.pop();
    }
  }
}

/** Returns the next candidate. Most decisions need only the best one, so the rest are sorted only after it fails. */
function nextOf(decision: Decision, compare: (a: Candidate, b: Candidate) => number): Candidate | undefined {
  const { candidates, next } = decision;
  if (next === 0) {
    let best = 0;
    for (let index = 1; index < candidates.length; index++)
      if (compare(candidates[index]!, candidates[best]!) < 0) best = index;
    const [first, other] = [candidates[0], candidates[best]];
    if (first !== undefined && other !== undefined) [candidates[0], candidates[best]] = [other, first];
  } else if (next === 1) for (const candidate of candidates.splice(1).sort(compare)) candidates.push(candidate);
  decision.next++;
  return candidates[next];
}
