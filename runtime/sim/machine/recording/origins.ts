/**
 * Follows a program's asynchronous work, so that each step can name the line and the op that caused it. An origin passes
 * through promises, timers, and callbacks as an `AsyncLocalStorage` would, and through connections to other programs.
 */
import { AsyncResource, createHook, executionAsyncResource } from 'node:async_hooks';
import { isPromise } from 'node:util/types';
import { promiseHooks } from 'node:v8';
import type { ProgramStep } from '../../../../harness/recording/program-steps.ts';
import type { Incarnation } from '../incarnation.ts';
import { runAs, running } from '../running.ts';
import { type CallSite, callSiteOf } from '../stack-traces.ts';

/** An op, or a request that a program serves. The fields of a request may be corrected once its response has arrived. */
export type Purpose = Pick<ProgramStep, 'op' | 'call' | 'isGuessed'>;

export interface Origin extends Partial<CallSite>, Pick<ProgramStep, 'issue'> {
  readonly purpose?: Purpose | undefined;
  /** Whether `own` is not on the stack, but started the asynchronous work that is running. */
  readonly isInherited?: boolean;
  /** The callers that are on the stack itself, even if they only wait. */
  readonly onStack?: CallSite['callers'];
}

/** A promise that a program settled as it read some data. */
export interface Waiter {
  /** The origin of the code that created the promise. */
  readonly origin: Origin;
  /** Whether a callback of the user settled it, which may also wake callers that did not wait for this data. */
  readonly isSettledByUser: boolean;
}

/** The data that a program is reading in the current event. */
interface Input {
  readonly reader: Incarnation;
  readonly atNs: number;
  readonly origin: Origin;
  readonly waiters: Waiter[] | undefined;
  /** The resources that were created since, and so cannot have waited for the data. */
  readonly created: WeakSet<object>;
}

/** These resources belong to a connection, which serves many requests. */
const sharedTypes = /WRAP$|^HTTP|^JSSTREAM|^ZLIB/;

export class Origins {
  readonly #origins = new WeakMap<object, Origin>();
  #input: Input | undefined;
  readonly #hook = runAs(undefined, () =>
    createHook({
      init: (_id, type, _trigger, resource) => {
        const { incarnation } = running;
        this.#input?.created.add(resource);
        if (incarnation !== undefined && !sharedTypes.test(type)) this.#origins.set(resource, this.of(incarnation));
      },
    }),
  );

  /** Undefined while origins are not followed. */
  #stopPromiseHook: (() => void) | undefined;

  readonly #withoutLines: Incarnation | undefined;

  /** @param withoutLines A program that runs none of the user's code, so that reading its stacks would only take time. */
  constructor(withoutLines?: Incarnation) {
    this.#withoutLines = withoutLines;
  }

  setEnabled(isEnabled: boolean): void {
    runAs(undefined, () => {
      this.#hook[isEnabled ? 'enable' : 'disable']();
      this.#stopPromiseHook?.();
      this.#stopPromiseHook = isEnabled ? (promiseHooks.onSettled(this.#onSettled) as () => void) : undefined;
    });
  }

  readonly #onSettled = (promise: object): void => {
    const input = this.#inputOf(running.incarnation);
    // The promises that settle in microtasks only follow from those that the data settled.
    if (input?.waiters === undefined || input.created.has(promise) || isPromise(executionAsyncResource())) return;
    const isSettledByUser = callSiteOf(input.reader).own !== undefined;
    input.waiters.push({ origin: this.#origins.get(promise) ?? {}, isSettledByUser });
  };

  #inputOf(program: Incarnation | undefined): Input | undefined {
    return this.#input?.reader === program && this.#input?.atNs === program?.world.now ? this.#input : undefined;
  }

  /** Returns the origin of the running code. It has no lines for a native program. */
  of(program: Incarnation): Origin {
    if (this.#stopPromiseHook === undefined || running.incarnation !== program) return {};
    const inherited = this.#origins.get(executionAsyncResource()) ?? this.#inputOf(program)?.origin ?? {};
    if (program === this.#withoutLines) return { ...inherited, isInherited: true };
    const site = callSiteOf(program);
    if (site.own !== undefined && !site.isAwaiting) {
      const issue = `${program.machine.id} ${program.now} ${site.own}`;
      program.world.observer.issuing?.(issue);
      return { ...inherited, ...site, issue, isInherited: false, onStack: site.callers };
    }
    // The line that waits may be further out than the one that started the work.
    return {
      ...site,
      ...inherited,
      own: inherited.own ?? site.own,
      library: site.library ?? inherited.library,
      callers: site.callers?.isAwaiting === false ? site.callers : (inherited.callers ?? site.callers),
      isInherited: true,
      onStack: site.callers,
    };
  }

  serving<Result>(purpose: Purpose, work: () => Result): Result {
    const scope = new AsyncResource('Op');
    this.#origins.set(scope, { purpose });
    return scope.runInAsyncScope(work);
  }

  /** @param waiters Receives the promises that the data settles. */
  reading(reader: Incarnation, purpose: Purpose | undefined, waiters?: Waiter[]): void {
    this.#input = { reader, atNs: reader.world.now, origin: { purpose }, waiters, created: new WeakSet() };
  }
}

/**
 * Returns the origins of requests whose responses arrived together. A pool or a queue sends a request while another caller's
 * code is running, but it must pass the response to the right caller. A doubtful origin counts as inherited.
 */
export function callersOf(guesses: readonly Origin[], waiters: readonly Waiter[]): readonly Origin[] {
  const origins = waiters.flatMap(({ origin, isSettledByUser }) =>
    isSettledByUser ? (guesses.find(({ purpose }) => purpose === origin.purpose) ?? []) : origin,
  );
  const last = origins.at(-1);
  if (last === undefined) return guesses;
  return guesses.map((guess, i) => {
    const isLike = (origin: Origin) => (other: Origin) =>
      origin.purpose === other.purpose && (origin.own ?? origin.callers?.line) === (other.own ?? other.callers?.line);
    const caller =
      origins.length === guesses.length ? origins[i]! : guesses.length === 1 && origins.every(isLike(last)) && last;
    if (guess.isInherited === false && (origins.some(isLike(guess)) || (caller && caller.own === undefined)))
      return guess;
    if (caller) return { ...caller, isInherited: false };
    // A pool first hands the connection to the next caller, and then answers the previous one.
    if (guesses.length === 1) return { ...last, isInherited: true, onStack: guess.onStack };
    return origins.some(isLike(guess)) ? guess : {};
  });
}
