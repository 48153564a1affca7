/**
 * Orders and retries the first starts of a cluster's nodes. A node that joins another often exits if that one does not lead yet,
 * and a person would simply start it again.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { SpecError } from '../../harness/diagnostics/bad-input.ts';
import { quoteLogBriefly } from '../../harness/results/log-tail.ts';
import { displayList } from '../../history/display.ts';
import { isSignalCode } from '../pods/sandbox.ts';
import type { SystemNode } from './system-node.ts';

const pollMs = 50;

/** The pauses between attempts. Their sum covers a slow election. */
const retryDelaysMs = [250, 500, 1000, 1000, 2000, 2000, 4000, 4000];

/** A peer may be slow to start, or may be waiting for the node that has failed. These attempts come on top of the others. */
const withoutReadyPeer = { delayMs: 2000, attemptsMax: 15 };

/** The exit codes of a shell that cannot execute or find a command. */
const cannotExecuteCodes = [126, 127];

interface FailedStarts {
  /** The exit code and the log of the latest attempt. */
  readonly code: number;
  readonly log: readonly string[];
  readonly count: number;
  readonly countWithReadyPeer: number;
}

export interface FirstStartOptions {
  readonly nodes: readonly SystemNode[];
  /** The nodes that may be retried. */
  readonly members: readonly SystemNode[];
  readonly signal: AbortSignal;
  fail(error: Error): void;
}

export class FirstStarts {
  /** Set once `setUp` may have changed the nodes. */
  hasBegunSetUp = false;
  readonly #options: FirstStartOptions;
  readonly #failures = new Map<SystemNode, FailedStarts>();

  /** Throws a SpecError if the plans name an unknown node or a cycle. */
  constructor(options: FirstStartOptions) {
    this.#options = options;
    const checked = new Set<string>();
    for (const { id } of options.nodes) this.#checkOrder([], id, checked);
  }

  get warnings(): readonly string[] {
    const [first] = this.#failures;
    if (first === undefined) return [];
    const nodes = displayList([...this.#failures.keys()].map(({ id }) => id).sort());
    const [{ id, canDiscardData }, { code, log }] = first;
    const data = canDiscardData ? 'without' : 'with';
    return [
      `ftest retried the first start of ${nodes}, ${data} the data of the failed attempts. ${id} had exited with code ${code}. ${quoteLogBriefly(log)}`,
    ];
  }

  untilStartable(id: string, omitted: readonly string[]): Promise<void> | undefined {
    const { startsAfter, startDelayMs } = this.#nodeOf(id)!;
    const awaited = startsAfter.filter((each) => !omitted.includes(each));
    const ordered = this.#until(() => awaited.every((each) => this.#nodeOf(each)!.up));
    if (startDelayMs === undefined) return ordered;
    return Promise.resolve(ordered).then(() => sleep(startDelayMs, undefined, { signal: this.#options.signal }));
  }

  untilRetried(): Promise<void> | undefined {
    return this.#until(() => [...this.#failures.keys()].every(({ up }) => up));
  }

  /** Returns false if the exit cannot be retried. */
  handleExit(node: SystemNode, code: number): boolean {
    if (!this.#mayRetry(node) || isSignalCode(code) || cannotExecuteCodes.includes(code)) return false;
    const { members, fail } = this.#options;
    const hasReadyPeer = members.some(({ up }) => up);
    const { count = 0, countWithReadyPeer = 0 } = this.#failures.get(node) ?? {};
    this.#failures.set(node, {
      code,
      log: node.lastLines,
      count: count + 1,
      countWithReadyPeer: countWithReadyPeer + Number(hasReadyPeer),
    });

    const hasStartingPeer = members.some((each) => !this.#failures.has(each) && !this.#isWaiting(each));
    const mayWait = hasStartingPeer && count < withoutReadyPeer.attemptsMax;
    if (hasReadyPeer && countWithReadyPeer < retryDelaysMs.length)
      this.#retry(node, retryDelaysMs[countWithReadyPeer]!).catch(fail);
    else if (!hasReadyPeer && mayWait) this.#retry(node, withoutReadyPeer.delayMs).catch(fail);
    // The others usually join the first node, so its failure is the one to show.
    else fail(this.#errorOf(members.find((each) => this.#failures.has(each) && each.hasCrashed) ?? node));
    return true;
  }

  /** A node may listen before it joins. But the data of one on which others may already depend must not be discarded. */
  #mayRetry(node: SystemNode): boolean {
    const { members } = this.#options;
    if (!members.includes(node)) return false;
    const isJoiner = node.startsAfter.length > 0 || node.startDelayMs !== undefined;
    return !node.hasBeenReady || isJoiner || (node !== members[0] && !this.hasBegunSetUp);
  }

  #isWaiting({ startsAfter }: SystemNode): boolean {
    return startsAfter.some((id) => !this.#nodeOf(id)!.up);
  }

  async #retry(node: SystemNode, delayMs: number): Promise<void> {
    await sleep(delayMs, undefined, { ref: false });
    if (!this.#options.signal.aborted) await node.repeatFirstStart();
  }

  #errorOf(node: SystemNode): Error {
    const { code, count } = this.#failures.get(node)!;
    const attempts = count === 1 ? '' : `, in the last of ${count} attempts`;
    return node.notReady(`exited with code ${code}`, ` before it was ready${attempts}`);
  }

  #until(isDone: () => boolean): Promise<void> | undefined {
    const poll = async (): Promise<void> => {
      while (!isDone()) await sleep(pollMs, undefined, { signal: this.#options.signal });
    };
    return isDone() ? undefined : poll();
  }

  #nodeOf(id: string): SystemNode | undefined {
    return this.#options.nodes.find((node) => node.id === id);
  }

  #checkOrder(waiting: readonly string[], id: string, checked: Set<string>): void {
    if (checked.has(id)) return;
    const node = this.#nodeOf(id);
    if (node === undefined) {
      const ids = displayList(this.#options.nodes.map((each) => each.id));
      throw SpecError.invalidDefinition(
        `the plan of ${waiting.at(-1)} has ${id} in startsAfter, but the nodes are ${ids}`,
      );
    }
    if (waiting.includes(id))
      throw SpecError.invalidDefinition(`the plans have a cycle in startsAfter: ${[...waiting, id].join(' after ')}`);
    for (const earlier of node.startsAfter) this.#checkOrder([...waiting, id], earlier, checked);
    checked.add(id);
  }
}
