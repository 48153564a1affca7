/** Applies a node's failpoints to the file calls of a Node.js program. */
import { constants } from 'node:fs';
import { kindsOfCall } from '../../../../harness/spec/system-calls.ts';
import { isOnDisk } from '../../machine/files/simulated-disk.ts';
import type { Incarnation } from '../../machine/incarnation.ts';
import { type CallPaths, callTextOf, creationNameOf } from './call-steps.ts';

export class FileFailpoints {
  readonly #program: Incarnation;
  /** The stall of the current step in the thread pool. Undefined on the main thread. */
  #poolStallNs: number | undefined;

  constructor(program: Incarnation) {
    this.#program = program;
  }

  get isStalled(): boolean {
    return (this.#poolStallNs ?? 0) > 0;
  }

  /** Returns the call's error, if it fails. */
  apply(syscall: string, paths: CallPaths, flags = 0): string | undefined {
    const program = this.#program;
    const { failpoints, isAlive } = program;
    if (!failpoints?.isArmed || !isAlive || paths.given.length === 0 || !paths.resolved().every(isOnDisk))
      return undefined;
    const [kind] = kindsOfCall(syscall);
    if (kind === undefined || (syscall === 'open' && !(flags & (constants.O_CREAT | constants.O_TRUNC))))
      return undefined;

    const calls = syscall === 'open' ? [creationNameOf(flags), syscall] : [syscall];
    const texts = calls
      .map((call) => callTextOf(program, call, paths))
      .flatMap(({ text, spellings }) => [text, ...spellings]);
    const injection = failpoints.atFileCall(program, kind, texts[0]!, ...texts.slice(1));
    if (injection === undefined || 'error' in injection) return injection?.error;
    if (this.#poolStallNs === undefined) failpoints.block(program, injection.stallNs);
    else this.#poolStallNs += injection.stallNs;
    return undefined;
  }

  /** Runs a step of an asynchronous operation, which must not throw. The function that it returns is called after any stall. */
  inThreadPool(step: () => () => void): void {
    this.#poolStallNs = 0;
    const proceed = step();
    const stallNs = this.#poolStallNs;
    this.#poolStallNs = undefined;
    if (stallNs === 0) proceed();
    else this.#program.failpoints?.defer(this.#program, stallNs, proceed);
  }
}
