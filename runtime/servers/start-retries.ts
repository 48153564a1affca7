/**
 * Starts a node again if it exits while it starts during a run, as a service manager would. Its peers may be down or cut off.
 * harness/results/node-exits.ts decides which of these exits are violations.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import type { NodeExit, RetriedStart } from '../../harness/results/execution.ts';
import { nsPerMs } from '../../history/time-units.ts';
import { isSignalCode } from '../pods/sandbox.ts';
import type { StartProgress, SystemNode } from './system-node.ts';

/** A node may open its port before it tries to join. It then gives up at once, or after some attempts. */
const promptExitMsMax = 5000;
const startMsMax = 60_000;

const firstDelayMs = 500;
const delayMsMax = 2000;
const pollMs = 100;

/** A start has succeeded once it has outlasted the failed one by this much. */
const survivalMs = 3000;

/** Matches a line of a stack trace of Go, Rust, Python, Java, or Node.js. */
const stackTraceLine = /\.go:\d+ \+0x|\bpanicked at |^\s+File ".+", line \d+|^\s+at .+:\d+\)?/;

const symptomOf = ({ code, log }: NodeExit): string => `${code} ${log.at(-1)?.replace(/\w*\d\w*/g, '')}`;

export class StartRetries {
  /** The target's `retriesStarts`. Without it, only the first start of a run that begins cold is retried. */
  readonly #retriesRestarts: boolean;
  readonly #exits = new Map<SystemNode, NodeExit[]>();
  #lastFaultMs = 0;

  constructor(retriesRestarts: boolean) {
    this.#retriesRestarts = retriesRestarts;
  }

  faultBegins(): void {
    if (this.#retriesRestarts) this.#lastFaultMs = performance.now();
  }

  /** Plans another start and returns the exit with its `retry`, or returns undefined if the node was not starting. */
  retry(node: SystemNode, exit: NodeExit): NodeExit | undefined {
    const { progress, ageMs } = node;
    const hasPanicked = exit.log.some((line) => stackTraceLine.test(line));
    const isEligible = node.isInFirstStart ? progress === 'running' : this.#retriesRestarts;
    const isStarting: Record<StartProgress, boolean> = {
      running: this.#retriesRestarts || !(isSignalCode(exit.code) || hasPanicked),
      ready: ageMs < startMsMax && !isSignalCode(exit.code),
      served: ageMs < startMsMax && !isSignalCode(exit.code) && !hasPanicked,
    };
    if (!isEligible || !isStarting[progress]) return undefined;

    const isLate = progress === 'served' || (progress === 'ready' && ageMs > promptExitMsMax);
    const time = exit.time - Math.round(ageMs * nsPerMs);
    const retry: RetriedStart = {
      time,
      isLate,
      ...(progress === 'served' && { hasServed: true }),
      ...(node.hasCalledNobody && { hasCalledNobody: true }),
    };
    const retried = { ...exit, retry };
    const earlier = this.#exits.get(node) ?? [];
    this.#exits.set(node, [...earlier, retried]);
    node.retryStart(Math.min(delayMsMax, firstDelayMs * 2 ** earlier.length));
    return retried;
  }

  /**
   * Waits until the retried nodes have started, and returns the exits of those that cannot. Clients may have recovered without them.
   *
   * @param recoveryMs The time after the last fault from which a start must succeed.
   */
  async permanentExits(
    nodes: readonly SystemNode[],
    recoveryMs: number,
    signal: AbortSignal,
  ): Promise<readonly NodeExit[]> {
    if (this.#exits.size === 0) return [];
    const deadlineMs = (this.#lastFaultMs || performance.now()) + recoveryMs;
    const permanent: NodeExit[] = [];
    for (const node of this.#exits.keys()) {
      if (!(await this.#keepsFailing(node, deadlineMs, signal))) continue;
      // The node may need a peer that rightly refuses to start with damaged files.
      if (nodes.some(({ hasCrashed, isExcused }) => hasCrashed && isExcused)) continue;
      // Earlier attempts may have failed for another reason, such as a partition.
      const exits = this.#exits.get(node)!;
      const symptom = symptomOf(exits.at(-1)!);
      permanent.push(...exits.slice(exits.findLastIndex((exit) => symptomOf(exit) !== symptom) + 1));
    }
    return permanent;
  }

  async #keepsFailing(node: SystemNode, deadlineMs: number, signal: AbortSignal): Promise<boolean> {
    for (; !signal.aborted; await sleep(pollMs)) {
      const { time, retry } = this.#exits.get(node)!.at(-1)!;
      if (node.awaitsRetry) {
        if (performance.now() - node.ageMs > deadlineMs) return true;
      } else if (node.ageMs > (time - retry!.time) / nsPerMs + survivalMs) return false;
    }
    return false;
  }
}
