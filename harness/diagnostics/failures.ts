/**
 * The errors that end a run without a verdict. Each class says whose failure it is. Only a node's failure may become a
 * finding, and any error of another class, except a BadInput, is ftest's own.
 */
import { displayText, truncate } from '../../history/display.ts';
import type { FailedStart } from '../../races/model/harvest/suite-server.ts';
import { BadInput, SpecError } from './bad-input.ts';
import { locationOf, reasonOf } from './error-location.ts';

/** A failure of something that a runtime depends on, such as a server that does not start. */
export class RuntimeFailed extends Error {
  override readonly name = 'RuntimeFailed';
}

/** A node exited or hung during its first start. */
export class NodeNotReady extends RuntimeFailed {
  readonly node: string;
  /** A phrase such as `exited with code 1`. */
  readonly symptom: string;
  readonly log: readonly string[];

  constructor(message: string, { node, symptom, log }: Pick<NodeNotReady, 'node' | 'symptom' | 'log'>) {
    super(message);
    this.node = node;
    this.symptom = symptom;
    this.log = log;
  }
}

/** A request failed before any fault, which means that the target is described wrongly. */
export class SetUpFailed extends Error {
  /** The node whose log may explain it. */
  readonly node: string;
  readonly #advice: string;

  constructor(message: string, node: string, advice: string) {
    super(message);
    this.node = node;
    this.#advice = advice;
  }

  /** Returns the error for the user, given the end of the node's log. */
  withLog(log: readonly string[]): SpecError {
    const lines = log.map((line) => `    ${displayText(truncate(line, 300))}`);
    const quote = lines.length === 0 ? [] : [`  ${this.node} logged:`, ...lines];
    return SpecError.invalidDefinition(
      [`the set-up failed, because ${this.message}`, ...quote, this.#advice].join('\n'),
      this,
    );
  }
}

/** A custom target cannot continue. */
export class TargetFailed extends Error {
  override readonly name: string = 'TargetFailed';
}

/** A state machine threw, or returned an effect that breaks the node contract. */
export class NodeThrew extends TargetFailed {
  override readonly name = 'NodeThrew';
}

/** A function of the user's workload, nemesis, checker, or invariant threw. */
export class DefinitionThrew extends Error {
  override readonly name = 'DefinitionThrew';
}

/** A program in the simulator never became ready. */
export class ProgramNotStarted extends Error {
  override readonly name = 'ProgramNotStarted';
  /** The facts from which the search of a driven run may find a remedy. */
  readonly start: FailedStart | undefined;

  constructor(message: string, options?: ErrorOptions & { readonly start?: FailedStart }) {
    super(message, options);
    this.start = options?.start;
  }
}

/** The simulation of programs cannot continue, for example because a client threw outside any op. */
export class ProgramFailed extends Error {
  override readonly name: string = 'ProgramFailed';
}

/** A node's program in the simulator does not return to its event loop. */
export class ProgramHung extends ProgramFailed {
  override readonly name = 'ProgramHung';
  /** A value for `--yield-at` with which another thread could run, and might end the loop. */
  readonly yieldAt: readonly string[] | undefined;

  constructor(message: string, yieldAt?: readonly string[]) {
    super(message);
    this.yieldAt = yieldAt;
  }
}

/** A worker thread exited during a job. ftest's code never does that, so the cause is in the target. */
export class WorkerEnded extends Error {
  override readonly name = 'WorkerEnded';
}

/** The classes, by the names under which their errors pass between threads. */
export const failureClasses: Readonly<Record<string, new (message: string) => Error>> = {
  RuntimeFailed,
  TargetFailed,
  NodeThrew,
  DefinitionThrew,
  ProgramNotStarted,
  ProgramFailed,
  ProgramHung,
  WorkerEnded,
};

/** Whether an error is a bug of the system under test. A loop is not, as long as a further yield point might end it. */
export const isNodeFailure = (error: unknown): error is NodeThrew | ProgramHung =>
  error instanceof NodeThrew || (error instanceof ProgramHung && error.yieldAt === undefined);

/** Whether an error comes from the description of the test, so that every run would end with it. */
export const isDefinitionFailure = (error: unknown): error is BadInput | DefinitionThrew =>
  error instanceof BadInput || error instanceof DefinitionThrew;

/** Appends the source line of `cause` in the user's files, if it has one. */
export function withLocation(message: string, cause: unknown): string {
  const location = locationOf(cause);
  return location === undefined ? message : `${message} (${location})`;
}

/** Returns the error to throw if the user's `part`, such as `the nemesis typo`, threw `cause`. */
export const definitionThrew = (part: string, cause: unknown): Error =>
  isDefinitionFailure(cause)
    ? cause
    : new DefinitionThrew(withLocation(`${part} threw ${reasonOf(cause, true)}`, cause), { cause });

/** Wraps a synchronous function of the user's `part`, so that its errors name the part and the source line. */
export const attributedTo =
  <Args extends unknown[], Result>(part: string, call: (...args: Args) => Result) =>
  (...args: Args): Result => {
    try {
      const result = call(...args);
      if (!(result instanceof Promise)) return result;
      // Otherwise its rejection would end the process.
      result.catch(() => {});
      throw SpecError.invalidDefinition(`${part} returned a promise: make it synchronous`);
    } catch (error) {
      throw definitionThrew(part, error);
    }
  };
