import { addTo } from '../group-by.ts';
import { DeadEnds } from './dead-ends.ts';
import { NO_VALUE, type Program } from './program.ts';
import { type Candidate, likelyTimes, returnLine, Schedule } from './schedule.ts';
import { pollInterval, type ShouldContinue } from './search.ts';

export interface WitnessOutcome {
  /** The number of configurations visited. */
  readonly explored: number;
  /** A legal order of all required ops and the optional ops that it uses. Absent if none was found. */
  readonly order?: readonly number[];
  /** The largest number of required ops that any attempt ordered. */
  readonly orderedCount: number;
}

/** The objects whose decisions caused an attempt to fail. */
type Conflict = Set<number>;

interface Decision {
  readonly scheduleLength: number;
  /** The index in `byReturn` of the op that was due at this decision. */
  readonly due: number;
  /** Initially only the candidates that can help the due op. The rest are added after these fail. */
  readonly candidates: Candidate[];
  hasAllCandidates: boolean;
  next: number;
  /** The union of the conflicts of all failed attempts from this decision. */
  readonly conflict: Conflict;
}

/** The first attempt's share of the budget, if there are two attempts. */
const narrowShare = 0.25;

/** The number of ops before a stuck op in its chain that are suspected of having been scheduled too late. */
const tooLateMax = 2;

/**
 * Searches for a legal order under the assumption that a write takes effect after every op that returned before its
 * invocation. In other words, reads may be stale but writes take effect in real time, as is typical of recorded
 * histories. A result proves the history valid, but finding none proves nothing.
 *
 * The remaining op that returned earliest is *due*, and candidates that can help it are tried first. When it is stuck,
 * the search jumps back to the last decision on a related object (conflict-directed backjumping, Prosser 1993), so that
 * wrong decisions on different objects do not multiply. The first attempt applies indeterminate ops only for the due
 * op. The second applies them whenever they are useful.
 */
export function findWitness(
  program: Program,
  edges: readonly (readonly [number, number])[],
  budget: number,
  shouldContinue: ShouldContinue = () => true,
): WitnessOutcome {
  const share = program.optional.length === 0 ? 1 : narrowShare;
  const narrow = searchWitness(program, edges, false, Math.ceil(budget * share), shouldContinue);
  if (narrow.order !== undefined || share === 1) return narrow;
  const wide = searchWitness(program, edges, true, budget - narrow.explored, shouldContinue);
  return {
    ...wide,
    explored: narrow.explored + wide.explored,
    orderedCount: Math.max(narrow.orderedCount, wide.orderedCount),
  };
}

function searchWitness(
  program: Program,
  edges: readonly (readonly [number, number])[],
  /** Whether optional ops may be applied even if the due op does not need them. */
  allowsAnyOptional: boolean,
  budget: number,
  shouldContinue: ShouldContinue,
): WitnessOutcome {
  const decisions: Decision[] = [];
  let dueIndex = 0;

  // Ops indexed by the value that they expect and the value that they write, and the sources of each op's incoming
  // edges.
  const expecting = new Map<number, number[]>();
  const writersOf = new Map<number, number[]>();
  const edgeSources = new Map<number, number[]>();
  const schedule = new Schedule(program, edges);
  const times = likelyTimes(program);
  const deadEnds: DeadEnds<Conflict> = new DeadEnds(schedule);
  const returns = Int32Array.from(program.line, (_, op) => returnLine(program, op));
  const ops = program.chains.flat();
  /** The required ops that returned, in completion order. `dueIndex` indexes the first that has not been applied. */
  const byReturn: readonly number[] = ops.filter((op) => returns[op]! >= 0).sort((a, b) => returns[a]! - returns[b]!);
  for (const op of ops) {
    addTo(expecting, program.expects[op]!, op);
    addTo(writersOf, program.writes[op]!, op);
  }
  for (const [from, to] of [...program.edges, ...edges]) addTo(edgeSources, to, from);
  let orderedCount = 0;
  for (let explored = 0; explored < budget; explored++) {
    orderedCount = Math.max(orderedCount, schedule.orderedCount);
    if (schedule.isComplete) return { explored, order: [...schedule.order], orderedCount };
    if (explored % pollInterval === 0 && !shouldContinue(orderedCount)) return { explored, orderedCount };
    findDue();
    const knownConflict = deadEnds.find()?.cause;
    const decision = knownConflict === undefined ? newDecision() : undefined;
    if (decision?.candidates[0] !== undefined) {
      decisions.push(decision);
      schedule.take(decision.candidates[0]);
    } else if (!backjump(knownConflict ?? blame())) {
      return { explored, orderedCount };
    }
  }
  return { explored: budget, orderedCount };

  function findDue(): void {
    const { isApplied } = schedule;
    while (dueIndex < byReturn.length && isApplied[byReturn[dueIndex]!] === 1) dueIndex++;
  }

  function newDecision(): Decision {
    const candidates = likelyCandidates();
    const decision = {
      scheduleLength: schedule.order.length,
      due: dueIndex,
      candidates,
      hasAllCandidates: false,
      next: 1,
      conflict: new Set<number>(),
    };
    if (candidates.length === 0) addRemaining(decision);
    return decision;
  }

  /**
   * Returns the candidates on the due op's object that were invoked before it returned, followed by the optional ops
   * that it depends on.
   */
  function likelyCandidates(): Candidate[] {
    const due = byReturn[dueIndex];
    if (due === undefined) return [];
    const object = program.object[due]!;
    const optional = schedule
      .optionalCandidates()
      .filter(({ op }) => program.object[op] === object && isInvokedBeforeDue(op));
    const wanted = new Set([program.expects[due]!]);
    for (const value of wanted) {
      for (const { op } of optional) if (program.writes[op] === value) wanted.add(program.expects[op]!);
    }
    const useful = optional.filter(({ op }) => wanted.has(program.writes[op]!));
    const required = schedule.candidatesOn(object).filter(({ op }) => isInvokedBeforeDue(op));
    return [...byTime(required), ...byTime(useful)];
  }

  function addRemaining(decision: Decision): void {
    const due = byReturn[dueIndex];
    const listed = new Set(decision.candidates.map(({ op }) => op));
    const isOther = ({ op }: Candidate): boolean => (due === undefined || isInvokedBeforeDue(op)) && !listed.has(op);
    const required = byTime(schedule.candidates().filter(isOther));
    const optional = allowsAnyOptional || due === undefined ? schedule.optionalCandidates().filter(isOther) : [];
    for (const candidate of [...required, ...byTime(optional)]) decision.candidates.push(candidate);
    decision.hasAllCandidates = true;
  }

  /** Whether the op was invoked before the due op returned. */
  function isInvokedBeforeDue(op: number): boolean {
    return program.line[op]! < returns[byReturn[dueIndex]!]!;
  }

  function byTime(candidates: Candidate[]): Candidate[] {
    return candidates.sort((a, b) => times[a.op]! - times[b.op]!);
  }

  /** Returns the objects that may be blocking the due op. */
  function blame(): Conflict {
    const conflict: Conflict = new Set();
    const due = byReturn[dueIndex];
    if (due === undefined) for (let object = 0; object < program.objects.length; object++) conflict.add(object);
    else blameFor(due, conflict);
    return conflict;
  }

  function blameFor(due: number, conflict: Conflict): void {
    const limit = returns[due]!;
    const seen = new Set<number>();
    const pending = [due];
    for (let op = pending.pop(); op !== undefined; op = pending.pop()) {
      const chain = schedule.chainOf[op]!;
      if (schedule.isApplied[op] === 1 || seen.has(chain)) continue;
      seen.add(chain);
      const head = schedule.next(chain);
      const object = program.object[head]!;
      conflict.add(object);
      for (const earlier of schedule.lastApplied(chain, tooLateMax)) conflict.add(program.object[earlier]!);
      if (schedule.isBlocked(head)) for (const source of edgeSources.get(head) ?? []) pending.push(source);
      const current = schedule.currentValue(object);
      if (schedule.mustKeepValue(object)) for (const other of expecting.get(current)!) pending.push(other);
      const expects = program.expects[head]!;
      if (expects === NO_VALUE || expects === current) continue;
      for (const other of writersOf.get(expects) ?? []) if (program.line[other]! < limit) pending.push(other);
    }
  }

  /** Backjumps to the last decision on a conflicting object that has an untried relevant candidate, and takes it. */
  function backjump(conflict: Conflict): boolean {
    for (let decision = decisions.at(-1); decision !== undefined; decision = decisions.at(-1)) {
      schedule.undoTo(decision.scheduleLength);
      const { candidates } = decision;
      if (conflict.has(program.object[candidates[decision.next - 1]!.op]!)) {
        for (const object of conflict) decision.conflict.add(object);
        dueIndex = decision.due;
        const candidate = nextCandidate(decision);
        if (candidate !== undefined) {
          schedule.take(candidate);
          return true;
        }
        if (candidates.length > 1) deadEnds.add(decision.conflict);
        conflict = decision.conflict;
      }
      decisions.pop();
    }
    return false;
  }

  /** Returns the decision's next candidate on an object in its conflict set. */
  function nextCandidate(decision: Decision): Candidate | undefined {
    const { candidates, conflict } = decision;
    for (;;) {
      while (decision.next < candidates.length) {
        const candidate = candidates[decision.next++]!;
        if (conflict.has(program.object[candidate.op]!)) return candidate;
      }
      if (decision.hasAllCandidates) return undefined;
      addRemaining(decision);
    }
  }
}
