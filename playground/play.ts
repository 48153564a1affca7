/** The playground's model: a recorded run, the user's position in it, and the changes applied to it. */

import { scheduleOf } from '../harness/results/schedule-of.ts';
import { secondsOf, writeFault } from '../harness/schedule/fault-syntax.ts';
import { type Step, writeStep } from '../harness/schedule/step-syntax.ts';
import type { Fault, Link } from '../harness/spec/fault.ts';
import type { TestSpec } from '../harness/spec/spec.ts';
import { type Change, editableSpec, isAnyOrder, withChanges } from './changes.ts';
import { ClusterReader, type ClusterView, hasLink } from './cluster.ts';
import { firstViolation, type ViolationPoint } from './first-violation.ts';
import { record, type Tape, type TapeEvent } from './tape.ts';

/** The kind of event to step to. `step` matches every event. */
export type StepUnit = 'step' | 'op' | 'fault';

/** Applies a change to the run and updates the page. */
export type Act = (change: (play: Play) => Promise<Play>) => void;

/** A change takes effect 1 ns after the current event. A fault adds two history entries, so it is done after 3 ns. */
const changeDelayNs = 1;
const changeDoneNs = 3;

export class Play {
  /** The original run as an editable spec. */
  readonly #originalSpec: TestSpec;
  readonly #cluster: ClusterReader;
  /** The indexes of the events that start a phase, or that start or end any-order mode. */
  readonly #phaseStarts: readonly number[];
  readonly tape: Tape;
  readonly violation: ViolationPoint | undefined;
  readonly changes: readonly Change[];
  /** The index of the current event. */
  cursor = 0;

  private constructor(originalSpec: TestSpec, changes: readonly Change[], tape: Tape) {
    this.#originalSpec = originalSpec;
    this.changes = changes;
    this.tape = tape;
    this.violation = firstViolation(tape);
    this.#cluster = new ClusterReader(tape);
    this.#phaseStarts = tape.events.flatMap((each, i) =>
      each.is === 'line' && /^(?:phase|any-order|in-order)$/.test(each.op.f) ? [i] : [],
    );
  }

  /** Runs the test and positions the cursor at the violation, or otherwise at the first fault. */
  static async open(spec: TestSpec): Promise<Play> {
    const tape = await record(spec);
    const play = new Play(editableSpec(tape), [], tape);
    play.cursor = play.violation?.at ?? play.next('fault', 1) ?? 0;
    return play;
  }

  get events(): readonly TapeEvent[] {
    return this.tape.events;
  }

  get atNs(): number {
    return this.events[this.cursor]?.atNs ?? 0;
  }

  get cluster(): ClusterView {
    return this.#cluster.at(this.cursor);
  }

  get isPastViolation(): boolean {
    return this.violation !== undefined && this.cursor >= this.violation.at;
  }

  get isAnyOrder(): boolean {
    return isAnyOrder(this.tape.test);
  }

  /** Returns the index of the next or previous event of the given kind, or undefined if there is none. */
  next(unit: StepUnit, direction: 1 | -1): number | undefined {
    for (let i = this.cursor + direction; i >= 0 && i < this.events.length; i += direction) {
      if (matchesUnit(this.events[i] as TapeEvent, unit)) return i;
    }
    return undefined;
  }

  /** Returns the index of the last event at or before `ns`. */
  indexAt(ns: number): number {
    const after = this.events.findIndex(({ atNs }) => atNs > ns);
    return after < 0 ? this.events.length - 1 : Math.max(0, after - 1);
  }

  /** A sentence that explains why the run cannot be changed at the cursor, or undefined if it can. */
  get readOnlyReason(): string | undefined {
    const part = this.events[this.#phaseStarts.findLast((i) => i <= this.cursor) ?? 0];
    const { f, value } = part?.is === 'line' ? part.op : { f: '', value: '' };
    if (f === 'phase' ? value !== 'faults' : f === 'in-order') {
      return 'The run is healing and cannot be changed here. Step back to make a change.';
    }
    if (this.isAnyOrder && f !== 'any-order') return 'Step forward until any-order mode starts to make a change.';
    return undefined;
  }

  inject = (fault: Fault): Promise<Play> => this.injectText(writeFault(fault, this.tape.test.nodeIds));

  /** @param syntax A fault in schedule syntax, such as `bump n1 +300 ms`. */
  injectText = (syntax: string): Promise<Play> => this.#change('faults', syntax);

  takeStep = (step: Step): Promise<Play> => this.#change('steps', writeStep(step));

  /** @param syntax An op in schedule syntax, such as `client 3 read of "x"`. */
  submitOp = (syntax: string): Promise<Play> =>
    this.#change(this.#originalSpec.schedule?.ops === undefined ? 'addedOps' : 'ops', syntax);

  /** Blocks or unblocks `links`, leaving the other blocked links as they are. */
  setBlocked(links: readonly Link[], isBlocked: boolean): Promise<Play> {
    const others = this.cluster.cut.filter((link) => !hasLink(links, link));
    const cut = isBlocked ? [...others, ...links] : others;
    return this.inject(cut.length === 0 ? { f: 'heal' } : { f: 'partition', shape: 'links', direction: 'both', cut });
  }

  async #change(part: Change['part'], syntax: string): Promise<Play> {
    const text = `at ${secondsOf(this.atNs + changeDelayNs)} s ${syntax}`;
    const play = await this.#rerunWith([...this.changes, { part, text }]);
    play.cursor = play.indexAt(this.atNs + changeDoneNs);
    return play;
  }

  /** Reruns the test without `change`. */
  async without(change: Change): Promise<Play> {
    const play = await this.#rerunWith(this.changes.filter((each) => each !== change));
    play.cursor = play.indexAt(this.atNs);
    return play;
  }

  async #rerunWith(changes: readonly Change[]): Promise<Play> {
    return new Play(this.#originalSpec, changes, await record(withChanges(this.#originalSpec, changes)));
  }

  /** The contents of a schedule file that reproduces this run. */
  get schedule(): string {
    return scheduleOf(this.tape.test.spec, this.violation?.headline.line);
  }
}

function matchesUnit(event: TapeEvent, unit: StepUnit): boolean {
  if (unit === 'step') return true;
  if (event.is !== 'line') return false;
  const { process, f } = event.op;
  return unit === 'op' ? process !== 'nemesis' : process === 'nemesis' && f !== 'phase' && f !== 'settle';
}
