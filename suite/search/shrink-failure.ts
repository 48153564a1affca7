/** Shrinks a test's failure to the fewest and shortest stalls, and tests whether they are its cause. */
import type { FailureRate, SuiteFinding } from '../model/results.ts';
import { delayKinds, isFailure, isOnlyOrder, type Stall, type TestRun, type Variation } from '../model/test-run.ts';
import { type FinishedRun, hasFalseOverlap, withFiredStalls, withoutFalseOverlap } from './finished-run.ts';
import { failureKeyOf, type PerformTest } from './test-search.ts';
import { rareVisitsDuring } from './timeline.ts';
import { orderStallMs, shortestStallMs } from './variations.ts';

type Change = Partial<Pick<Variation, 'stalls' | 'delays'>>;

/** Any change shifts the rest of a run, so the same seed may pass by chance. These many others are tried too. */
const otherSeeds = { usual: 2, forOverlap: 4, forOrder: 8, forEvidence: 10 };

const otherVisitsMax = 4;

const seedsAfter = (seed: number, count: number, offset: number): readonly number[] =>
  Array.from({ length: count }, (_, index) => (seed + offset + index) % 2 ** 31);

class Shrinker {
  best: FinishedRun;
  isOutOfTime = false;
  readonly #perform: PerformTest;
  readonly #key: string;

  constructor(failure: FinishedRun, perform: PerformTest) {
    this.best = { ...failure, run: { ...failure.run, takesCensus: false } };
    this.#perform = perform;
    this.#key = failureKeyOf(failure.outcome);
  }

  async shrink(): Promise<void> {
    await this.#tryOnlyOrder();
    await this.#removeDelays();
    await this.#removeStalls();
    if (hasFalseOverlap(this.best)) await this.#moveOverlap();
    this.best = withoutFalseOverlap(this.best);
    for (let index = 0; index < this.#stalls.length; index++) await this.#narrowSeries(index);
    await this.#tryOnlyOrder();
    for (let index = 0; index < this.#stalls.length; index++) await this.#shorten(index);
    await this.#shortenDelays();
    this.best = withoutFalseOverlap(this.best);
  }

  get #stalls(): readonly Stall[] {
    return this.best.run.stalls;
  }

  async #tryOnlyOrder(): Promise<void> {
    const isShort = this.#stalls.every(({ timeMs }) => timeMs <= orderStallMs);
    if (isShort && Object.keys(this.best.run.delays).length === 0) return;
    if (this.#stalls.some(({ until }) => until !== undefined)) return;
    const stalls = this.#stalls.map((stall) => ({ ...stall, timeMs: Math.min(stall.timeMs, orderStallMs) }));
    await this.#accepts({ stalls, delays: {} }, otherSeeds.forOrder);
  }

  async #removeDelays(): Promise<void> {
    for (const kind of delayKinds) {
      const { [kind]: removed, ...delays } = this.best.run.delays;
      if (removed !== undefined) await this.#accepts({ delays });
    }
  }

  /** Removes ever smaller groups. The last stall goes only if the same seed fails without it, because it may make a rare failure likely. */
  async #removeStalls(): Promise<void> {
    for (let size = this.#stalls.length; size > 0; size = size === 1 ? 0 : Math.ceil(size / 2)) {
      for (let start = 0; start < this.#stalls.length; ) {
        const stalls = this.#stalls.toSpliced(start, size);
        if (!(await this.#accepts({ stalls }, stalls.length === 0 ? 0 : otherSeeds.usual))) start += size;
      }
    }
  }

  /** Lets the stalls end at one of the last visits that really happened during them. */
  async #moveOverlap(): Promise<void> {
    const { run } = this.best;
    const outcome = await this.#perform({ ...run, takesCensus: true });
    const visits = rareVisitsDuring(outcome?.census?.places ?? [], Object.values(outcome?.periods ?? {}));
    for (const until of visits.slice(-otherVisitsMax).reverse()) {
      const stalls = run.stalls.map((stall) => (stall.until === undefined ? stall : { ...stall, until }));
      const [failure] = await this.#failuresOf({ stalls }, [run.seed]);
      if (failure === undefined || hasFalseOverlap(failure)) continue;
      this.best = withFiredStalls(failure);
      return;
    }
  }

  async #narrowSeries(index: number): Promise<void> {
    for (let stall = this.#stalls[index]; stall !== undefined && stall.count > 1; stall = this.#stalls[index]) {
      const half = Math.floor(stall.count / 2);
      const isNarrower =
        (await this.#acceptsStall(index, { count: half })) ||
        (await this.#acceptsStall(index, { skip: stall.skip + half, count: stall.count - half })) ||
        (await this.#acceptsStall(index, { count: stall.count - 1 }, 0)) ||
        (await this.#acceptsStall(index, { skip: stall.skip + 1, count: stall.count - 1 }, 0));
      if (!isNarrower) return;
    }
  }

  async #shorten(index: number): Promise<void> {
    if (this.#stalls[index]!.until !== undefined) return this.#shortenOverlap(index);
    const timeMs = (): number => this.#stalls[index]?.timeMs ?? 0;
    if (timeMs() <= shortestStallMs || (await this.#acceptsStall(index, { timeMs: shortestStallMs }, 0))) return;
    while (timeMs() > shortestStallMs && (await this.#acceptsStall(index, { timeMs: timeMs() / 2 })));
  }

  /** With some seed, recurring work falls into any period, however short. A shorter one therefore counts only if all seeds still fail. */
  async #shortenOverlap(index: number): Promise<void> {
    for (let stall = this.#stalls[index]; stall?.until && stall.timeMs > shortestStallMs; stall = this.#stalls[index]) {
      const stalls = this.#stalls.with(index, { ...stall, timeMs: stall.timeMs / 2 });
      const seeds = seedsAfter(this.best.run.seed, 1 + otherSeeds.forOverlap, 0);
      const failures = await this.#failuresOf({ stalls }, seeds);
      if (failures.length < seeds.length || hasFalseOverlap(failures[0]!)) return;
      this.best = withFiredStalls(failures[0]!);
    }
  }

  async #shortenDelays(): Promise<void> {
    for (const kind of delayKinds) {
      const halved = (): Change => ({ delays: { ...this.best.run.delays, [kind]: this.best.run.delays[kind]! / 2 } });
      while ((this.best.run.delays[kind] ?? 0) > orderStallMs && (await this.#accepts(halved())));
    }
  }

  #acceptsStall(index: number, fields: Partial<Stall>, seedCount?: number): Promise<boolean> {
    return this.#accepts({ stalls: this.#stalls.with(index, { ...this.#stalls[index]!, ...fields }) }, seedCount);
  }

  /** Returns whether the changed run fails in the same way. It is then the best one. */
  async #accepts(change: Change, seedCount = otherSeeds.usual): Promise<boolean> {
    const { seed } = this.best.run;
    for (const seeds of [[seed], seedsAfter(seed, seedCount, 1)]) {
      const [failure] = await this.#failuresOf(change, seeds);
      if (failure === undefined) continue;
      this.best = withFiredStalls(failure);
      return true;
    }
    return false;
  }

  /** Makes the changed run with each seed, and returns those that fail in the same way. */
  async #failuresOf(change: Change, seeds: readonly number[]): Promise<readonly FinishedRun[]> {
    const runs = this.isOutOfTime ? [] : seeds.map((seed) => ({ ...this.best.run, ...change, seed }));
    const outcomes = await Promise.all(runs.map((run) => this.#perform(run)));
    this.isOutOfTime ||= outcomes.includes(undefined);
    return outcomes.flatMap((outcome, index) =>
      outcome && isFailure(outcome) && failureKeyOf(outcome) === this.#key ? { run: runs[index]!, outcome } : [],
    );
  }
}

/** Returns undefined if the time is over. */
async function rateOf(run: TestRun, key: string, perform: PerformTest): Promise<FailureRate | undefined> {
  // These seeds have had no part in the shrinking.
  const seeds = seedsAfter(run.seed, otherSeeds.forEvidence, 1000);
  const outcomes = await Promise.all(seeds.map((seed) => perform({ ...run, seed })));
  if (outcomes.includes(undefined)) return undefined;
  return {
    runs: seeds.length,
    failures: outcomes.filter((each) => isFailure(each!) && failureKeyOf(each!) === key).length,
  };
}

/**
 * @param performInTime Makes the experiments, which end with the time for shrinking.
 * @param perform Makes the repetition, which ends only with an interrupt.
 */
export async function shrinkFailure(
  failure: FinishedRun,
  performInTime: PerformTest,
  perform: PerformTest,
): Promise<SuiteFinding> {
  const shrinker = new Shrinker(failure, performInTime);
  await shrinker.shrink();
  const { run, outcome } = shrinker.best;
  const { test, seed, stalls, delays, takesCensus, listsThreads, ...settings } = run;
  const repeated = await perform({ ...run, listsThreads: true });
  const repeatsExactly = repeated && repeated.digest === outcome.digest;
  const { ending, reason, symptom, output, threads, digest } = repeatsExactly ? repeated! : outcome;
  const isVaried = stalls.length + Object.keys(delays).length > 0;
  const key = failureKeyOf(outcome);
  const varied = isVaried ? await rateOf(run, key, performInTime) : undefined;
  const plain = varied && (await rateOf({ ...run, stalls: [], delays: {} }, key, performInTime));
  return {
    needs: !isVaried ? 'seed' : isOnlyOrder(run) ? 'order' : 'delay',
    ...{ ending, reason, symptom, output, threads, digest },
    variation: { seed, stalls, delays },
    settings,
    isShrunk: !shrinker.isOutOfTime,
    ...(repeatsExactly !== undefined && { repeatsExactly }),
    ...(varied && plain && { evidence: { with: varied, without: plain } }),
  };
}
