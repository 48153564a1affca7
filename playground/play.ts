/** The playground's model: a recorded run, the user's position in it, and the changes applied to it. */
import type { Fault, Link } from '../harness/fault.ts';
import { secondsOf, writeFault } from '../harness/schedule/fault-syntax.ts';
import { scheduleOf } from '../harness/schedule/schedule-of.ts';
import { type Step, writeStep } from '../harness/schedule/step-syntax.ts';
import type { TestSpec } from '../harness/spec.ts';
import { type Change, editableSpec, isAnyOrder, withChanges } from './changes.ts';
import { ClusterReader, type ClusterView, hasLink } from './cluster.ts';
import { firstViolation, type ViolationPoint } from './first-violation.ts';
import { record, type Tape, type TapeEvent } from './tape.ts';

/** The kind of event to step to. `step` matches every event. */
export type Stop = 'step' | 'op' | 'fault';

/** Applies a change to the run and updates the page. */
export type Act = (change: (play: Play) => Promise<Play>) => void;

/** A change takes effect 1 ns after the current event. A fault adds two history entries, so it is done after 3 ns. */
const changeNs = 1;
const changedNs = 3;

export class Play {
  /** The original run as an editable spec. */
  readonly #opened: TestSpec;
  readonly #cluster: ClusterReader;
  /** The indexes of the events that start a phase, or that start or end any-order mode. */
  readonly #parts: readonly number[];
  readonly tape: Tape;
  readonly violation: ViolationPoint | undefined;
  readonly changes: readonly Change[];
  /** The index of the current event. */
  cursor = 0;

  private constructor(opened: TestSpec, changes: readonly Change[], tape: Tape) {
    this.#opened = opened;
    this.changes = changes;
    this.tape = tape;
    this.violation = firstViolation(tape);
    this.#cluster = new ClusterReader(tape);
    this.#parts = tape.events.flatMap((each, place) =>
      each.is === 'line' && /^(?:phase|any-order|in-order)$/.test(each.op.f) ? [place] : [],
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
  next(stop: Stop, direction: 1 | -1): number | undefined {
    for (let i = this.cursor + direction; i >= 0 && i < this.events.length; i += direction) {
      if (isStop(this.events[i] as TapeEvent, stop)) return i;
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
    const part = this.events[this.#parts.findLast((place) => place <= this.cursor) ?? 0];
    const { f, value } = part?.is === 'line' ? part.op : { f: '', value: '' };
    if (f === 'phase' ? value !== 'faults' : f === 'in-order') {
      return 'The run is healing and cannot be changed here. Step back to make a change.';
    }
    if (this.isAnyOrder && f !== 'any-order') return 'Step forward until any-order mode starts to make a change.';
    return undefined;
  }

  inject = (fault: Fault): Promise<Play> => this.injectText(writeFault(fault, this.tape.test.nodeIds));

  /** @param words A fault in schedule syntax, such as `bump n1 +300 ms`. */
  injectText = (words: string): Promise<Play> => this.#change('faults', words);

  do = (step: Step): Promise<Play> => this.#change('steps', writeStep(step));

  /** @param words An op in schedule syntax, such as `client 3 read of "x"`. */
  submitOp = (words: string): Promise<Play> =>
    this.#change(this.#opened.schedule?.ops === undefined ? 'addedOps' : 'ops', words);

  /** Blocks or unblocks `links`, leaving the other blocked links as they are. */
  cut(links: readonly Link[], isCut: boolean): Promise<Play> {
    const others = this.cluster.cut.filter((link) => !hasLink(links, link));
    const cut = isCut ? [...others, ...links] : others;
    return this.inject(cut.length === 0 ? { f: 'heal' } : { f: 'partition', shape: 'links', direction: 'both', cut });
  }

  async #change(part: Change['part'], words: string): Promise<Play> {
    const text = `at ${secondsOf(this.atNs + changeNs)} s ${words}`;
    const play = await this.#with([...this.changes, { part, text }]);
    play.cursor = play.indexAt(this.atNs + changedNs);
    return play;
  }

  /** Reruns the test without `change`. */
  async without(change: Change): Promise<Play> {
    const play = await this.#with(this.changes.filter((each) => each !== change));
    play.cursor = play.indexAt(this.atNs);
    return play;
  }

  async #with(changes: readonly Change[]): Promise<Play> {
    return new Play(this.#opened, changes, await record(withChanges(this.#opened, changes)));
  }

  /** The contents of a schedule file that reproduces this run. */
  get schedule(): string {
    return scheduleOf(this.tape.test.spec, this.violation?.headline.line);
  }
}

function isStop(event: TapeEvent, stop: Stop): boolean {
  if (stop === 'step') return true;
  if (event.is !== 'line') return false;
  const { process, f } = event.op;
  return stop === 'op' ? process !== 'nemesis' : process === 'nemesis' && f !== 'phase' && f !== 'settle';
}
