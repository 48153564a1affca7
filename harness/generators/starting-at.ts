import type { Context, Generator } from './generator.ts';

/** Runs a generator as if the run had begun at `startNs`. It must get the run's whole context, not a narrowed one. */
export function startingAt(startNs: number, generator: Generator): Generator {
  if (startNs === 0) return generator;
  return {
    op(context) {
      const emission = generator.op(shifted(context, startNs));
      if (emission === null) return null;
      const [draft, rest] = emission;
      if (draft === 'pending') return [draft, startingAt(startNs, rest)];
      return [draft.time === undefined ? draft : { ...draft, time: draft.time + startNs }, startingAt(startNs, rest)];
    },
    update: (context, event) =>
      startingAt(startNs, generator.update(shifted(context, startNs), { ...event, time: event.time - startNs })),
  };
}

const timeFields: readonly unknown[] = ['time', 'dueTime', 'lastOkTime'] satisfies (keyof Context)[];

/** Returns a live view. It is a proxy because narrowed contexts also read the members that `Context` does not declare. */
const shifted = (context: Context, startNs: number): Context =>
  new Proxy(context, {
    get(target, name) {
      const value: unknown = Reflect.get(target, name);
      if (typeof value === 'function') return value.bind(target);
      return typeof value === 'number' && timeFields.includes(name) ? Math.max(0, value - startNs) : value;
    },
  });
