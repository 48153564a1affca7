/**
 * Faults through functions of the user's own. Each is written down before it is injected, and held to be there, or gone,
 * when it is seen to be.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Fault } from '../../harness/fault.ts';
import type { Endpoint } from '../../harness/systems/container-system.ts';
import type { ExternalCluster, FaultControl } from '../../harness/systems/external-cluster.ts';
import { askSystem, wordsOf } from '../ask-system.ts';
import { RuntimeFailed } from '../failure.ts';
import { settleAll } from '../interruption.ts';
import { changesFor, doneAt, type Injected, idOf } from './injected.ts';

/** How long a function of the user's may take. */
const answerTimeoutMs = 60_000;
/** How long it may take until a fault shows, and until it no longer does. */
const thereWithinMs = 5000;
const goneWithinMs = 30_000;
const lookEveryMs = 100;

/** None of what was to be injected is there. `message` says why. */
export class FaultNotThere extends Error {
  override readonly name = 'FaultNotThere';
}

interface Options {
  readonly nodes: readonly Endpoint[];
  /** Called with all that may be there from now on, before anything is injected, and when something is undone. */
  readonly writeDown: (there: readonly Injected[]) => void;
  /** Told what is done, and what did not take, by the node that it is about. */
  readonly log: (node: string, words: string) => void;
  /** What an earlier run may have injected. */
  readonly there?: readonly Injected[];
}

export class ControlledFaults {
  readonly #cluster: ExternalCluster;
  readonly #options: Options;
  #there: readonly Injected[];

  constructor(cluster: ExternalCluster, options: Options) {
    this.#cluster = cluster;
    this.#options = options;
    this.#there = options.there ?? [];
  }

  /** What was injected, or tried to be, and is not undone. */
  get there(): readonly Injected[] {
    return this.#there;
  }

  /**
   * Gives the fault with the places where it happened. Rejects with a FaultNotThere where it should have, and did nowhere;
   * with a RuntimeFailed where something cannot be undone, or does not come to an end.
   */
  async carryOut(fault: Fault): Promise<Fault> {
    const { undoneBefore, injected, undoneAfter } = changesFor(fault, this.#there);
    await this.#undo(undoneBefore);
    this.#note([...this.#there, ...injected]);
    const reasons = await this.#atEach(injected, (each) => this.#inject(each));
    await this.#undo(undoneAfter);
    const happened = injected.filter((_, index) => reasons[index] === undefined);
    const reason = reasons.find((each) => each !== undefined);
    if (happened.length === 0 && reason !== undefined) throw new FaultNotThere(reason);
    // Of a partition, some was there before.
    if (fault.f === 'partition')
      return doneAt(
        fault,
        this.#there.filter((each) => each.f === 'partition'),
      );
    return doneAt(fault, injected.length > 0 ? happened : undoneBefore);
  }

  /** Rejects with a RuntimeFailed where something stays; the rest is undone all the same. */
  undoAll(): Promise<void> {
    return this.#undo([...this.#there].reverse());
  }

  /** Why it is not there; undefined where it is. */
  async #inject(injected: Injected): Promise<string | undefined> {
    this.#log(injected, `injecting ${this.#name(injected)}`);
    let reason = await this.#call(injected, 'inject');
    const seen = await this.#look(injected, true, reason === undefined ? thereWithinMs : 0);
    if (seen === true) return undefined;
    reason ??= `it was not seen within ${thereWithinMs / 1000} s${seen === false ? '' : `: ${seen}`}`;
    const words = `${this.#name(injected)} did not take: ${reason}`;
    this.#log(injected, words);
    // A part of it may have happened.
    await this.#undo([injected]);
    return words;
  }

  async #undo(undone: readonly Injected[]): Promise<void> {
    await this.#atEach(undone, async (each) => {
      let reason: string | undefined;
      // What has failed once, as a connection may, need not fail again.
      this.#log(each, `undoing ${this.#name(each)}`);
      for (const _ of [1, 2]) {
        reason = await this.#call(each, 'undo');
        const seen = await this.#look(each, false, reason === undefined ? goneWithinMs : lookEveryMs);
        if (seen === true) {
          this.#note(this.#there.filter((other) => idOf(other) !== idOf(each)));
          return;
        }
        reason ??= seen === false ? 'it is still there' : seen;
      }
      throw new RuntimeFailed(`${this.#name(each)} could not be undone: ${reason}`);
    });
  }

  #log({ node, link }: Injected, words: string): void {
    this.#options.log(node ?? (link?.to as string), words);
  }

  #note(there: readonly Injected[]): void {
    this.#options.writeDown(there);
    this.#there = there;
  }

  /** Places of several nodes at once, those of one node one after the other. */
  async #atEach<Result>(
    all: readonly Injected[],
    act: (injected: Injected) => Promise<Result>,
  ): Promise<readonly Result[]> {
    const results: Result[] = [];
    const nodeOf = ({ node, link }: Injected): string | undefined => node ?? link?.to;
    await settleAll(
      [...new Set(all.map(nodeOf))].map(async (node) => {
        for (const [index, each] of all.entries()) if (nodeOf(each) === node) results[index] = await act(each);
      }),
    );
    return results;
  }

  /** Why it failed; undefined where it did not. Rejects where it does not end: whatever it does may come at any time. */
  async #call(injected: Injected, part: 'inject' | 'undo'): Promise<string | undefined> {
    const control = this.#controlOf(injected);
    let isLate = false;
    try {
      await askSystem(answerTimeoutMs, async (signal) => {
        signal.addEventListener('abort', () => (isLate = true));
        await control[part](this.#placeOf(injected), signal);
      });
      return undefined;
    } catch (error) {
      if (!isLate) return wordsOf(error);
      throw new RuntimeFailed(
        `faults.${injected.f}.${part} of ${this.#cluster.name} has not come back within ${answerTimeoutMs / 1000} s, and may do its work at any time`,
      );
    }
  }

  /** True once it is as it should be; else what was seen at last, or why nothing was. */
  async #look(injected: Injected, isWanted: boolean, withinMs: number): Promise<true | false | string> {
    const control = this.#controlOf(injected);
    const due = performance.now() + withinMs;
    while (true) {
      let seen: false | string = false;
      try {
        const isThere = await askSystem(answerTimeoutMs, async (signal) =>
          control.isThere(this.#placeOf(injected), signal),
        );
        if (isThere === isWanted) return true;
        if (typeof isThere !== 'boolean') seen = `isThere gave ${String(isThere)}, neither true nor false`;
      } catch (error) {
        seen = wordsOf(error);
      }
      if (performance.now() >= due) return seen;
      await sleep(lookEveryMs);
    }
  }

  #controlOf({ f }: Injected): FaultControl<unknown> {
    const control = this.#cluster.faults[f];
    if (control === undefined) throw new RuntimeFailed(`${this.#cluster.name} no longer says how ${f} is undone`);
    return control as FaultControl<unknown>;
  }

  /** What the functions are told. */
  #placeOf({ node, link, details }: Injected): unknown {
    if (link === undefined) return { ...this.#endpoint(node), ...details };
    return { from: this.#endpoint(link.from), to: this.#endpoint(link.to), ...details };
  }

  #endpoint(id: string | undefined): Endpoint {
    return this.#options.nodes.find(({ node }) => node === id) as Endpoint;
  }

  /** `kill of n2 (10.0.0.2:2379)`. */
  #name({ f, node, link }: Injected): string {
    const shown = (id: string | undefined): string => `${id} (${this.#endpoint(id).address})`;
    return link === undefined ? `${f} of ${shown(node)}` : `${f} from ${shown(link.from)} to ${shown(link.to)}`;
  }
}
