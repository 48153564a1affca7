/** Runs the experiments of two requests. Each serial order is run once, and only when a comparison needs it. */

import { getOrInsert } from '../../checkers/group-by.ts';
import { changesWithReplies } from '../../checkers/serial/compare.ts';
import { differencesOf } from '../../checkers/serial/differences.ts';
import type { DataRules } from '../../checkers/serial/generated-values.ts';
import { withLearnedValues } from '../../checkers/serial/learning.ts';
import { placesOf, replyTable } from '../../checkers/serial/outcome.ts';
import { overlaps, resourcesOf, withoutWritesTo } from '../../harness/races/access.ts';
import { writtenTablesOf } from '../../harness/races/statement-interior.ts';
import type { Experiment, Replay, Script, SerialScript, Statement } from '../../harness/races/trial.ts';
import { displayList } from '../../history/display.ts';
import { mayUseNewId } from './new-ids.ts';
import type { Pair } from './pairs.ts';
import type { RecordedTest, TestRequest } from './recorded-test.ts';
import { type Boot, ImpossiblePair, type Run, Untestable } from './trials.ts';

export type Variation = Partial<Pick<Experiment, 'copies' | 'isPatient' | 'isTraced'>> & Pick<SerialScript, 'jobs'>;

const stallMsMin = 200;
const placesShownMax = 3;

const mirrored = (run: Run): Run => ({ ...run, replies: run.replies.toReversed() });

/** A request that has lost its session may be redirected or shown a form instead of being refused, but it then writes nothing. */
function behavesAsRecorded({ reply, statements }: TestRequest, index: number, run: Run): boolean {
  const writesOf = (all: readonly Statement[]): readonly string[] =>
    resourcesOf(all.filter((each) => !each.isAfterReply && !each.isFromWorker)).writes;
  const [recorded, actual] = [writesOf(statements), writesOf(run.statements.filter(({ during }) => during === index))];
  const { kind, status } = run.replies[index] ?? {};
  return kind === reply.kind && status === reply.status && (recorded.length === 0 || overlaps(recorded, actual));
}

export class SerialRuns {
  #rules: DataRules;
  readonly #test: RecordedTest;
  readonly #pair: Pair;
  readonly #runs = new Map<string, Promise<Run>>();
  #setUp: readonly Replay[] = [];
  #prepared: Promise<void> | undefined;
  #repeated: Promise<void> | undefined;

  constructor(test: RecordedTest, pair: Pair) {
    this.#rules = test.rules;
    this.#test = test;
    this.#pair = pair;
  }

  /** The test's rules, and what repeated runs have added. */
  get rules(): DataRules {
    return { ...this.#rules, ignored: [...this.#rules.ignored, ...this.#test.backgroundPlaces] };
  }

  /** Throws an Untestable unless the requests behave as in the recording if they are sent in the test's order. */
  prepare(): Promise<void> {
    this.#prepared ??= this.#chooseSetUp();
    return this.#prepared;
  }

  /** Learns which values are generated. Throws an Untestable if the serial runs differ in anything else. */
  repeat(): Promise<void> {
    this.#repeated ??= this.#repeatWithOtherSeed();
    return this.#repeated;
  }

  async inOrder(order: readonly number[], { copies = 1, isPatient = false, jobs }: Variation = {}): Promise<Run> {
    if (this.#pair.form !== 'pair' && copies === 1 && order[0] === 1)
      return mirrored(
        await this.inOrder(
          order.map((index) => 1 - index),
          { isPatient, jobs },
        ),
      );
    const script = { type: 'serial', order, jobs: order.length > 1 ? jobs : undefined } as const;
    return getOrInsert(this.#runs, JSON.stringify([script, copies, isPatient]), () =>
      this.perform(script, 'main', { copies, isPatient }),
    );
  }

  /** Returns the statements that a request sends if it runs first. Its polls are kept, since it may share code with them. */
  async statementsOf(index: number): Promise<readonly Statement[]> {
    const first = this.#pair.form === 'pair' ? index : 0;
    const { statements } = await this.inOrder([first, 1 - first]);
    const { sites } = this.#test.background;
    const { touches } = index === 0 ? this.#pair.first : this.#pair.second;
    return statements
      .filter(({ during, isAfterReply, site }) => during === first && !(isAfterReply && sites.includes(site)))
      .map((statement) => withoutWritesTo(statement, touches));
  }

  perform(script: Script, boot: Boot, variation: Variation = {}): Promise<Run> {
    const { first, second, replay } = this.#pair;
    const experiment: Experiment = {
      position: first.position,
      name: first.name,
      setUp: this.#setUp,
      second: replay,
      script,
      copies: 1,
      writtenTables: writtenTablesOf([...first.changes, ...second.changes]),
      background: this.#test.background,
      stallMs: Math.round(stallMsMin + 2 * Math.max(first.durationMs, second.durationMs)),
      hasFollowUps: [...first.statements, ...second.statements].some((each) => each.isAfterReply && !each.isFromWorker),
      ...variation,
    };
    return this.#test.trials.perform(experiment, boot);
  }

  async #chooseSetUp(): Promise<void> {
    const { form, first, second, setUps } = this.#pair;
    const recorded = form === 'pair' ? [first, second] : [first];
    for (const setUp of setUps) {
      this.#setUp = setUp;
      this.#runs.clear();
      const run = await this.inOrder([0, 1]);
      if (recorded.every((request, index) => behavesAsRecorded(request, index, run))) return;
    }
    if (form === 'pair' && mayUseNewId(first, second, this.#test))
      throw new ImpossiblePair('the second request needs an id from the first');
    throw new Untestable(
      form === 'pair'
        ? 'the second request behaves differently if it is moved up to the first'
        : 'the request does not behave as in the recording',
    );
  }

  /** A rare job may fall into only one of two equal runs. Its table is one that no request of the test has written. */
  #noteBackground(one: Run, other: Run): void {
    const { writes } = resourcesOf(this.#test.requests);
    for (const { table } of differencesOf(one.changes, other.changes, this.rules))
      if (!overlaps([table], writes)) this.#test.backgroundPlaces.add(table);
  }

  async #repeatWithOtherSeed(): Promise<void> {
    for (const order of this.#pair.form === 'pair'
      ? [
          [0, 1],
          [1, 0],
        ]
      : [[0, 1]]) {
      const once = await this.inOrder(order);
      const again = await this.perform({ type: 'serial', order, isSlow: true }, 'other');
      if (once.replies.some((reply, index) => reply?.kind !== again.replies[index]?.kind))
        throw new Untestable('the serial runs do not repeat: the replies differ');
      const both = [changesWithReplies(once), changesWithReplies(again)] as const;
      const texts = withLearnedValues(this.rules, both, false).generated;
      this.#rules = withLearnedValues(this.rules, both, true);
      for (const path of this.#rules.generated.keys())
        if (!texts.has(path) && !path.startsWith(replyTable)) this.#test.unstablePlaces.add(path.replaceAll('"', ''));
      this.#noteBackground(again, once);
      const places = placesOf(differencesOf(again.changes, once.changes, this.rules));
      if (places.length > 0)
        throw new Untestable(
          `the serial runs do not repeat: they differ in ${displayList(places.slice(0, placesShownMax))}`,
        );
      if (differencesOf(...both, this.rules).length > 0)
        this.#rules = { ...this.rules, ignored: [...this.rules.ignored, replyTable] };
    }
  }
}
