/**
 * Injects faults through the target's callbacks. Each fault is recorded before it is injected, and counts as active or
 * undone only once the target's check confirms that.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { RuntimeFailed } from '../../../harness/diagnostics/failures.ts';
import type { Fault } from '../../../harness/spec/fault.ts';
import type { ExternalCluster, FaultControl } from '../../../harness/systems/external-cluster.ts';
import type { Endpoint } from '../../../harness/systems/server-definition.ts';
import { settleAll } from '../../interruption.ts';
import { describeError, withTimeout } from '../../with-timeout.ts';
import { changesFor, type InjectedFault, idOf, narrowFault } from './injected.ts';

/** The timeout for each callback. */
const answerTimeoutMs = 60_000;
/** How long a fault may take to become visible, and to disappear. */
const injectTimeoutMs = 5000;
const undoTimeoutMs = 30_000;
const pollIntervalMs = 100;

/** A fault did not take effect anywhere. `message` gives the reason. */
export class FaultHadNoEffect extends Error {
  override readonly name = 'FaultNotThere';
}

interface Options {
  readonly nodes: readonly Endpoint[];
  /** Persists all faults that may be active. Called before each injection and after each undo. */
  readonly persist: (active: readonly InjectedFault[]) => void;
  /** Logs an injection, an undo, or a failure for the affected node. */
  readonly log: (node: string, message: string) => void;
  /** Faults that an earlier run may have left active. */
  readonly active?: readonly InjectedFault[];
}

export class ControlledFaults {
  readonly #cluster: ExternalCluster;
  readonly #options: Options;
  #active: readonly InjectedFault[];

  constructor(cluster: ExternalCluster, options: Options) {
    this.#cluster = cluster;
    this.#options = options;
    this.#active = options.active ?? [];
  }

  /** The faults that have been injected or attempted, and not yet undone. */
  get active(): readonly InjectedFault[] {
    return this.#active;
  }

  /**
   * Applies a fault and returns it, narrowed to the nodes or links where it took effect. Rejects with a FaultHadNoEffect
   * if every injection failed, and with a RuntimeFailed if an undo fails or a callback times out.
   */
  async apply(fault: Fault): Promise<Fault> {
    const { undoneBefore, injected, undoneAfter } = changesFor(fault, this.#active);
    await this.#undo(undoneBefore);
    this.#setActive([...this.#active, ...injected]);
    const reasons = await this.#forEachByNode(injected, (each) => this.#inject(each));
    await this.#undo(undoneAfter);
    const effective = injected.filter((_, index) => reasons[index] === undefined);
    const reason = reasons.find((each) => each !== undefined);
    if (effective.length === 0 && reason !== undefined) throw new FaultHadNoEffect(reason);
    // A partition includes the links that were already blocked.
    if (fault.f === 'partition')
      return narrowFault(
        fault,
        this.#active.filter((each) => each.f === 'partition'),
      );
    return narrowFault(fault, injected.length > 0 ? effective : undoneBefore);
  }

  /** Undoes all faults. Rejects with a RuntimeFailed if one remains, after trying those on the other nodes. */
  undoAll(): Promise<void> {
    return this.#undo([...this.#active].reverse());
  }

  /** Injects a fault at one node or link. Returns the reason if it did not take effect. */
  async #inject(injected: InjectedFault): Promise<string | undefined> {
    this.#log(injected, `injecting ${this.#name(injected)}`);
    let reason = await this.#call(injected, 'inject');
    const observed = await this.#pollUntil(injected, true, reason === undefined ? injectTimeoutMs : 0);
    if (observed === true) return undefined;
    reason ??= `it was not seen within ${injectTimeoutMs / 1000} s${observed === false ? '' : `: ${observed}`}`;
    const message = `${this.#name(injected)} did not take effect: ${reason}`;
    this.#log(injected, message);
    // The fault may have been applied in part.
    await this.#undo([injected]);
    return message;
  }

  async #undo(undone: readonly InjectedFault[]): Promise<void> {
    await this.#forEachByNode(undone, async (each) => {
      let reason: string | undefined;
      // Try twice, because the failure may be transient.
      this.#log(each, `undoing ${this.#name(each)}`);
      for (const _ of [1, 2]) {
        reason = await this.#call(each, 'undo');
        const observed = await this.#pollUntil(each, false, reason === undefined ? undoTimeoutMs : pollIntervalMs);
        if (observed === true) {
          this.#setActive(this.#active.filter((other) => idOf(other) !== idOf(each)));
          return;
        }
        reason ??= observed === false ? 'it is still active' : observed;
      }
      throw new RuntimeFailed(`could not undo ${this.#name(each)}: ${reason}`);
    });
  }

  #log({ node, link }: InjectedFault, message: string): void {
    this.#options.log(node ?? (link?.to as string), message);
  }

  #setActive(active: readonly InjectedFault[]): void {
    this.#options.persist(active);
    this.#active = active;
  }

  /** Applies `action` concurrently across nodes and sequentially within each node. */
  async #forEachByNode<Result>(
    all: readonly InjectedFault[],
    action: (injected: InjectedFault) => Promise<Result>,
  ): Promise<readonly Result[]> {
    const results: Result[] = [];
    const nodeOf = ({ node, link }: InjectedFault): string | undefined => node ?? link?.to;
    await settleAll(
      [...new Set(all.map(nodeOf))].map(async (node) => {
        for (const [index, each] of all.entries()) if (nodeOf(each) === node) results[index] = await action(each);
      }),
    );
    return results;
  }

  /**
   * Calls a fault's callback and returns the reason if it failed. Rejects on a timeout, because the callback could then
   * take effect at any time.
   */
  async #call(injected: InjectedFault, part: 'inject' | 'undo'): Promise<string | undefined> {
    const control = this.#controlOf(injected);
    let hasTimedOut = false;
    try {
      await withTimeout(answerTimeoutMs, async (signal) => {
        signal.addEventListener('abort', () => (hasTimedOut = true));
        await control[part](this.#argumentOf(injected), signal);
      });
      return undefined;
    } catch (error) {
      if (!hasTimedOut) return describeError(error);
      throw new RuntimeFailed(
        `faults.${injected.f}.${part} of ${this.#cluster.name} did not return within ${answerTimeoutMs / 1000} s and may still take effect`,
      );
    }
  }

  /**
   * Polls until the fault's state equals `expected`. On timeout, returns false or the reason why the last check failed.
   */
  async #pollUntil(injected: InjectedFault, expected: boolean, withinMs: number): Promise<true | false | string> {
    const control = this.#controlOf(injected);
    const deadlineMs = performance.now() + withinMs;
    while (true) {
      let observed: false | string = false;
      try {
        const isActive = await withTimeout(answerTimeoutMs, async (signal) =>
          control.isThere(this.#argumentOf(injected), signal),
        );
        if (isActive === expected) return true;
        if (typeof isActive !== 'boolean') observed = `isActive returned ${String(isActive)} instead of true or false`;
      } catch (error) {
        observed = describeError(error);
      }
      if (performance.now() >= deadlineMs) return observed;
      await sleep(pollIntervalMs);
    }
  }

  #controlOf({ f }: InjectedFault): FaultControl<unknown> {
    const control = this.#cluster.faults[f];
    if (control === undefined)
      throw new RuntimeFailed(`cannot undo ${f}: ${this.#cluster.name} no longer defines this fault`);
    return control as FaultControl<unknown>;
  }

  /** Builds the argument for a fault's callbacks. */
  #argumentOf({ node, link, details }: InjectedFault): unknown {
    if (link === undefined) return { ...this.#endpoint(node), ...details };
    return { from: this.#endpoint(link.from), to: this.#endpoint(link.to), ...details };
  }

  #endpoint(id: string | undefined): Endpoint {
    return this.#options.nodes.find(({ node }) => node === id) as Endpoint;
  }

  /** Describes a fault, as in `kill of n2 (10.0.0.2:2379)`. */
  #name({ f, node, link }: InjectedFault): string {
    const describeNode = (id: string | undefined): string => `${id} (${this.#endpoint(id).address})`;
    return link === undefined
      ? `${f} of ${describeNode(node)}`
      : `${f} from ${describeNode(link.from)} to ${describeNode(link.to)}`;
  }
}
