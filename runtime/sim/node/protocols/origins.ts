/**
 * Follows a program's asynchronous work, so that each step can name the line and the op that caused it. An origin passes
 * through promises, timers, and callbacks as an `AsyncLocalStorage` would, and through connections to other programs.
 */
import { AsyncResource, createHook, executionAsyncResource } from 'node:async_hooks';
import type { ProgramStep } from '../../../../harness/program-steps.ts';
import type { Incarnation } from '../incarnation.ts';
import { runAs, running } from '../running.ts';
import { type CallSite, callSiteOf } from '../stack-traces.ts';

export type Purpose = Pick<ProgramStep, 'op' | 'call'>;

export interface Origin extends Partial<CallSite>, Pick<ProgramStep, 'issue'> {
  readonly purpose?: Purpose | undefined;
  /** Whether `own` is not on the stack, but started the asynchronous work that is running. */
  readonly isInherited?: boolean;
}

/** These resources belong to a connection, which serves many requests. */
const sharedTypes = /WRAP$|^HTTP|^JSSTREAM|^ZLIB/;

export class Origins {
  readonly #origins = new WeakMap<object, Origin>();
  /** The data that a program is reading in the current event. */
  #input: { readonly reader: Incarnation; readonly atNs: number; readonly origin: Origin } | undefined;
  readonly #hook = runAs(undefined, () =>
    createHook({
      init: (_id, type, _trigger, resource) => {
        const { incarnation } = running;
        if (incarnation !== undefined && !sharedTypes.test(type)) this.#origins.set(resource, this.of(incarnation));
      },
    }),
  );

  #isEnabled = false;

  setEnabled(isEnabled: boolean): void {
    this.#isEnabled = isEnabled;
    runAs(undefined, () => (isEnabled ? this.#hook.enable() : this.#hook.disable()));
  }

  /** Returns the origin of the running code. It has no lines for a native program. */
  of(program: Incarnation): Origin {
    if (!this.#isEnabled || running.incarnation !== program) return {};
    const input = this.#input?.reader === program && this.#input.atNs === program.world.now ? this.#input : undefined;
    const inherited = this.#origins.get(executionAsyncResource()) ?? input?.origin ?? {};
    const site = callSiteOf(program);
    if (site.own !== undefined && !site.isAwaiting) {
      const issue = `${program.machine.id} ${program.now} ${site.own}`;
      program.world.observer.issuing?.(issue);
      return { ...inherited, ...site, issue, isInherited: false };
    }
    if (site.own !== undefined) return { ...inherited, ...site, isInherited: false };
    return { ...inherited, library: site.library ?? inherited.library, isInherited: true };
  }

  serving<Result>(purpose: Purpose, work: () => Result): Result {
    const scope = new AsyncResource('Op');
    this.#origins.set(scope, { purpose });
    return scope.runInAsyncScope(work);
  }

  reading(reader: Incarnation, purpose: Purpose | undefined): void {
    this.#input = { reader, atNs: reader.world.now, origin: { purpose } };
  }
}
