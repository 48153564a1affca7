/** Basic generators, and combinators that limit or transform the ops of another generator. */

import type { Op, Process } from '../../history/op.ts';
import { isUnsupported } from '../../history/refusal.ts';
import { assignProcess, canStart } from './context.ts';
import type { Context, Emission, Generator, OpDraft } from './generator.ts';

/** Creates a generator that ignores events. `op` receives that generator, so that it can return it as the remainder. */
export function ignoringEvents(op: (context: Context, self: Generator) => Emission): Generator {
  const self: Generator = { op: (context) => op(context, self), update: () => self };
  return self;
}

/** Emits one op. */
export const once = (draft: OpDraft): Generator =>
  ignoringEvents((context, self) => (canStart(context, draft) ? [draft, nothing] : ['pending', self]));

/** The exhausted generator. */
export const nothing: Generator = ignoringEvents(() => null);

/**
 * Calls `createDraft` for each op until it returns null. It is called only when a thread is free, but its result may be
 * discarded, so it must have no state other than the context's streams.
 */
export const each = (createDraft: (context: Context) => OpDraft | null): Generator =>
  ignoringEvents((context, self) => {
    if (context.freeCount === 0) return ['pending', self];
    const draft = createDraft(context);
    if (draft === null) return null;
    return canStart(context, draft) ? [draft, self] : ['pending', self];
  });

/** Repeats a draft, `count` times or forever. */
export function repeat(draft: OpDraft, count?: number): Generator {
  const endless = ignoringEvents((context, self) => (canStart(context, draft) ? [draft, self] : ['pending', self]));
  return count === undefined ? endless : limit(count, endless);
}

/** Runs each generator until it is exhausted. Unlike `phases`, it does not wait for in-flight ops between them. */
export const sequence = (...generators: readonly Generator[]): Generator => new Sequence(generators, 0, generators[0]);

class Sequence implements Generator {
  readonly #generators: readonly Generator[];
  readonly #from: number;
  readonly #head: Generator | undefined;

  /** @param head the remainder of the generator at `from` */
  constructor(generators: readonly Generator[], from: number, head: Generator | undefined) {
    this.#generators = generators;
    this.#from = from;
    this.#head = head;
  }

  get quietUntil(): number | undefined {
    return this.#head?.quietUntil;
  }

  op(context: Context): Emission {
    const generators = this.#generators;
    let current = this.#head;
    for (let i = this.#from; current !== undefined; current = generators[++i]) {
      const emission = current.op(context);
      if (emission !== null) return [emission[0], this.#with(i, emission[1])] as Emission;
    }
    return null;
  }

  update(context: Context, event: Op): Generator {
    return this.#head === undefined ? this : this.#with(this.#from, this.#head.update(context, event));
  }

  #with(from: number, head: Generator): Generator {
    if (from === this.#from && head === this.#head) return this;
    return from === this.#generators.length - 1 ? head : new Sequence(this.#generators, from, head);
  }
}

/** Emits at most `count` ops. */
export const limit = (count: number, generator: Generator): Generator => new Limited(count, generator);

class Limited implements Generator {
  readonly #count: number;
  readonly #generator: Generator;

  constructor(count: number, generator: Generator) {
    this.#count = count;
    this.#generator = generator;
  }

  op(context: Context): Emission {
    if (this.#count <= 0) return null;
    const emission = this.#generator.op(context);
    if (emission === null) return null;
    const [op, rest] = emission;
    return op === 'pending' ? [op, this.#with(this.#count, rest)] : [op, this.#with(this.#count - 1, rest)];
  }

  update(context: Context, event: Op): Generator {
    return this.#with(this.#count, this.#generator.update(context, event));
  }

  #with(count: number, generator: Generator): Generator {
    return count === this.#count && generator === this.#generator ? this : new Limited(count, generator);
  }
}

/** Transforms each op, except sleeps. The inner generator's `update` sees the transformed ops. */
export function map(change: (op: OpDraft, context: Context) => OpDraft, generator: Generator): Generator {
  return {
    op(context) {
      const emission = generator.op(context);
      if (emission === null) return null;
      const [op, rest] = emission;
      if (op === 'pending') return [op, map(change, rest)];
      return [entersHistory(op) ? change(op, context) : op, map(change, rest)];
    },
    update(context, event) {
      const next = generator.update(context, event);
      return next === generator ? this : map(change, next);
    },
  };
}

/** Emits ops until one succeeds or its node reports it as unsupported. `active` has the processes of its pending ops. */
export function untilOk(generator: Generator, active: readonly Process[] = []): Generator {
  return {
    op(context) {
      const emission = generator.op(context);
      if (emission === null) return null;
      const [draft, rest] = emission;
      if (draft === 'pending') return [draft, untilOk(rest, active)];
      if (!entersHistory(draft)) return [draft, untilOk(rest, active)];
      const op = assignProcess(context, draft);
      return [op, untilOk(rest, op.process === undefined ? active : [...active, op.process])];
    },
    update(context, event) {
      const next = generator.update(context, event);
      const isOwnCompletion = event.type !== 'invoke' && active.includes(event.process);
      if (isOwnCompletion && (event.type === 'ok' || isUnsupported(event.error))) return nothing;
      if (!isOwnCompletion) return next === generator ? this : untilOk(next, active);
      return untilOk(
        next,
        active.filter((process) => process !== event.process),
      );
    },
  };
}

/** Creates a generator when it is first asked for an op. */
export const deferred = (create: (context: Context) => Generator): Generator =>
  ignoringEvents((context) => create(context).op(context));

/** Ends a generator as soon as the condition holds. */
export const until = (isDone: (context: Context) => boolean, generator: Generator): Generator => ({
  op: (context) => (isDone(context) ? null : rewrap(generator.op(context), (rest) => until(isDone, rest))),
  update: (context, event) => until(isDone, generator.update(context, event)),
});

/** Records the start of a phase in the history. */
export function phase(name: string): Generator {
  return once({ process: 'nemesis', f: 'phase', value: name });
}

/** Whether the draft is a real op, as opposed to a sleep. */
export const entersHistory = (op: OpDraft): boolean => op.type === undefined || op.type === 'invoke';

/** Wraps the remainder of an emission in another generator. */
export function rewrap(emission: Emission, wrap: (rest: Generator) => Generator): Emission {
  if (emission === null) return null;
  const [op, rest] = emission;
  return op === 'pending' ? [op, wrap(rest)] : [op, wrap(rest)];
}

/** Passes an event to every generator. Returns the same array if none of them changed. */
export function updateAll(generators: readonly Generator[], context: Context, event: Op): readonly Generator[] {
  let result = generators;
  for (let i = 0; i < generators.length; i++) {
    const generator = generators[i] as Generator;
    const next = generator.update(context, event);
    if (next !== generator) result = result.with(i, next);
  }
  return result;
}

/** Calls `watch` with every event that the generator receives. */
export function observed(watch: ((context: Context, event: Op) => void) | undefined, generator: Generator): Generator {
  if (watch === undefined) return generator;
  return {
    quietUntil: generator.quietUntil,
    op: (context) => rewrap(generator.op(context), (rest) => observed(watch, rest)),
    update(context, event) {
      watch(context, event);
      const rest = generator.update(context, event);
      return rest === generator ? this : observed(watch, rest);
    },
  };
}
