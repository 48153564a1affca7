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
  const narrow = new Witness(program, edges, false).find(Math.ceil(budget * share), shouldContinue);
  if (narrow.order !== undefined || share === 1) return narrow;
  const wide = new Witness(program, edges, true).find(budget - narrow.explored, shouldContinue);
  return {
    ...wide,
    explored: narrow.explored + wide.explored,
    orderedCount: Math.max(narrow.orderedCount, wide.orderedCount),
  };
}

class Witness {
  private readonly program: Program;
  /** Whether optional ops may be applied even if the due op does not need them. */
  private readonly allowsAnyOptional: boolean;
  private readonly schedule: Schedule;
  private readonly times: Float64Array;
  private readonly deadEnds: DeadEnds<Conflict>;
  private readonly decisions: Decision[] = [];

  /** The required ops that returned, in completion order. `due` indexes the first that has not been applied. */
  private readonly byReturn: readonly number[];
  private due = 0;
  private readonly returns: Int32Array;

  // Ops indexed by the value that they expect and the value that they write, and the sources of each op's incoming
  // edges.
  private readonly expecting = new Map<number, number[]>();
  private readonly writersOf = new Map<number, number[]>();
  private readonly edgeSources = new Map<number, number[]>();

  constructor(program: Program, edges: readonly (readonly [number, number])[], allowsAnyOptional: boolean) {
    this.program = program;
    this.allowsAnyOptional = allowsAnyOptional;
    this.schedule = new Schedule(program, edges);
    this.times = likelyTimes(program);
    this.deadEnds = new DeadEnds(this.schedule);
    this.returns = Int32Array.from(program.line, (_, op) => returnLine(program, op));
    const ops = program.chains.flat();
    this.byReturn = ops.filter((op) => this.returns[op]! >= 0).sort((a, b) => this.returns[a]! - this.returns[b]!);
    for (const op of ops) {
      addTo(this.expecting, program.expects[op]!, op);
      addTo(this.writersOf, program.writes[op]!, op);
    }
    for (const [from, to] of [...program.edges, ...edges]) addTo(this.edgeSources, to, from);
  }

  find(budget: number, shouldContinue: ShouldContinue): WitnessOutcome {
    const { schedule, decisions } = this;
    let orderedCount = 0;
    for (let explored = 0; explored < budget; explored++) {
      orderedCount = Math.max(orderedCount, schedule.orderedCount);
      if (schedule.isComplete) return { explored, order: [...schedule.order], orderedCount };
      if (explored % pollInterval === 0 && !shouldContinue(orderedCount)) return { explored, orderedCount };
      this.findDue();
      const knownConflict = this.deadEnds.find()?.cause;
      const decision = knownConflict === undefined ? this.decision() : undefined;
      if (decision?.candidates[0] !== undefined) {
        decisions.push(decision);
        schedule.take(decision.candidates[0]);
      } else if (!this.backjump(knownConflict ?? this.blame())) {
        return { explored, orderedCount };
      }
    }
    return { explored: budget, orderedCount };
  }

  private findDue(): void {
    const { isApplied } = this.schedule;
    while (this.due < this.byReturn.length && isApplied[this.byReturn[this.due]!] === 1) this.due++;
  }

  private decision(): Decision {
    const { schedule, due } = this;
    const candidates = this.likelyCandidates();
    const decision = {
      scheduleLength: schedule.order.length,
      due,
      candidates,
      hasAllCandidates: false,
      next: 1,
      conflict: new Set<number>(),
    };
    if (candidates.length === 0) this.addRemaining(decision);
    return decision;
  }

  /**
   * Returns the candidates on the due op's object that were invoked before it returned, followed by the optional ops
   * that it depends on.
   */
  private likelyCandidates(): Candidate[] {
    const { program, schedule } = this;
    const due = this.byReturn[this.due];
    if (due === undefined) return [];
    const object = program.object[due]!;
    const optional = schedule
      .optionalCandidates()
      .filter(({ op }) => program.object[op] === object && this.isInvokedBeforeDue(op));
    const wanted = new Set([program.expects[due]!]);
    for (const value of wanted) {
      for (const { op } of optional) if (program.writes[op] === value) wanted.add(program.expects[op]!);
    }
    const useful = optional.filter(({ op }) => wanted.has(program.writes[op]!));
    const required = schedule.candidatesOn(object).filter(({ op }) => this.isInvokedBeforeDue(op));
    return [...this.byTime(required), ...this.byTime(useful)];
  }

  private addRemaining(decision: Decision): void {
    const { schedule } = this;
    const due = this.byReturn[this.due];
    const listed = new Set(decision.candidates.map(({ op }) => op));
    const isOther = ({ op }: Candidate): boolean =>
      (due === undefined || this.isInvokedBeforeDue(op)) && !listed.has(op);
    const required = this.byTime(schedule.candidates().filter(isOther));
    const optional = this.allowsAnyOptional || due === undefined ? schedule.optionalCandidates().filter(isOther) : [];
    for (const candidate of [...required, ...this.byTime(optional)]) decision.candidates.push(candidate);
    decision.hasAllCandidates = true;
  }

  /** Whether the op was invoked before the due op returned. */
  private isInvokedBeforeDue(op: number): boolean {
    return this.program.line[op]! < this.returns[this.byReturn[this.due]!]!;
  }

  private byTime(candidates: Candidate[]): Candidate[] {
    return candidates.sort((a, b) => this.times[a.op]! - this.times[b.op]!);
  }

  /** Returns the objects that may be blocking the due op. */
  private blame(): Conflict {
    const conflict: Conflict = new Set();
    const due = this.byReturn[this.due];
    if (due === undefined) for (let object = 0; object < this.program.objects.length; object++) conflict.add(object);
    else this.blameFor(due, conflict);
    return conflict;
  }

  private blameFor(due: number, conflict: Conflict): void {
    const { program, schedule } = this;
    const limit = this.returns[due]!;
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
      if (schedule.isBlocked(head)) for (const source of this.edgeSources.get(head) ?? []) pending.push(source);
      const current = schedule.currentValue(object);
      if (schedule.mustKeepValue(object)) for (const other of this.expecting.get(current)!) pending.push(other);
      const expects = program.expects[head]!;
      if (expects === NO_VALUE || expects === current) continue;
      for (const other of this.writersOf.get(expects) ?? []) if (program.line[other]! < limit) pending.push(other);
    }
  }

  /** Backjumps to the last decision on a conflicting object that has an untried relevant candidate, and takes it. */
  private backjump(conflict: Conflict): boolean {
    const { program, schedule, decisions } = this;
    for (let decision = decisions.at(-1); decision !== undefined; decision = decisions.at(-1)) {
      schedule.undoTo(decision.scheduleLength);
      const { candidates } = decision;
      if (conflict.has(program.object[candidates[decision.next - 1]!.op]!)) {
        for (const object of conflict) decision.conflict.add(object);
        this.due = decision.due;
        const candidate = this.nextCandidate(decision);
        if (candidate !== undefined) {
          schedule.take(candidate);
          return true;
        }
        if (candidates.length > 1) this.deadEnds.add(decision.conflict);
        conflict = decision.conflict;
      }
      decisions.pop();
    }
    return false;
  }

  /** Returns the decision's next candidate on an object in its conflict set. */
  private nextCandidate(decision: Decision): Candidate | undefined {
    const { candidates, conflict } = decision;
    for (;;) {
      while (decision.next < candidates.length) {
        const candidate = candidates[decision.next++]!;
        if (conflict.has(this.program.object[candidate.op]!)) return candidate;
      }
      if (decision.hasAllCandidates) return undefined;
      this.addRemaining(decision);
    }
  }
}
