/**
 * Runs a third-party system's own operations in the background, so that other faults can strike while one is in flight.
 * A call that fails or hangs is counted and logged, and never ends the run.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { IntegrityViolation } from '../../harness/results/integrity-violation.ts';
import type { OperateFault, OperationCalls } from '../../harness/spec/fault.ts';
import type { Endpoint, SystemOperation } from '../../harness/systems/server-definition.ts';
import { unlessAborted } from '../interruption.ts';
import { describeError, withTimeout } from '../with-timeout.ts';
import type { SystemNode } from './system-node.ts';

const answerTimeoutMs = 10_000;

type Node = Pick<SystemNode, 'id' | 'up' | 'startCount' | 'endpoint' | 'log'>;
type Counts = { -readonly [Field in keyof OperationCalls]: OperationCalls[Field] };

export class SystemOperations {
  readonly #operations: readonly SystemOperation[];
  readonly #nodes: readonly Node[];
  readonly #endpoints: readonly Endpoint[];
  #ending = new AbortController();
  #active: Promise<OperationCalls>[] = [];

  constructor(operations: readonly SystemOperation[], nodes: readonly Node[]) {
    this.#operations = operations;
    this.#nodes = nodes;
    this.#endpoints = nodes.map(({ endpoint }) => endpoint);
  }

  /** Starts the operation on those of the fault's nodes that are up, and returns the fault with only these nodes. */
  start(fault: OperateFault): OperateFault {
    const operation = this.#operations.find(({ name }) => name === fault.operation);
    if (operation === undefined) throw new Error(`the target has no operation ${fault.operation}`);
    const nodes = this.#nodes.filter(({ id, up }) => up && fault.nodes.includes(id));
    for (const node of nodes) this.#active.push(this.#repeat(operation, node, fault.everyMs, this.#ending.signal));
    return { ...fault, nodes: nodes.map(({ id }) => id) };
  }

  /** Abandons the calls in flight without waiting for them, and returns the counts since the previous `end`. */
  end(): Promise<readonly OperationCalls[]> {
    this.#ending.abort(new Error('no answer before the fault ended'));
    this.#ending = new AbortController();
    return Promise.all(this.#active.splice(0));
  }

  async #repeat(operation: SystemOperation, node: Node, everyMs: number, ended: AbortSignal): Promise<OperationCalls> {
    const counts: Counts = { operation: operation.name, node: node.id, ok: 0, failed: 0, interrupted: 0 };
    do {
      if (node.up) await this.#call(operation, node, ended, counts);
      if (everyMs > 0) await sleep(everyMs, undefined, { signal: ended }).catch(() => {});
    } while (everyMs > 0 && !ended.aborted);
    return counts;
  }

  async #call(operation: SystemOperation, node: Node, ended: AbortSignal, counts: Counts): Promise<void> {
    const { startCount } = node;
    try {
      await withTimeout(answerTimeoutMs, async (timeout) => {
        const signal = AbortSignal.any([timeout, ended]);
        await unlessAborted(Promise.resolve(operation.run(node.endpoint, signal, this.#endpoints)), signal);
      });
      counts.ok++;
    } catch (error) {
      // A power failure resets no connection, so the call fails only after the restart.
      counts[node.up && node.startCount === startCount ? 'failed' : 'interrupted']++;
      if (error instanceof IntegrityViolation) node.log(error.asAssertion(operation.name));
      const reason = describeError(error);
      if (reason !== counts.error) node.log(`the operation ${operation.name} failed on ${node.id}: ${reason}`);
      counts.error = reason;
    }
  }
}
