/** Gives each incarnation its own marks, measures, and observers. Node keeps one set for the whole thread. */
import perfHooks, { performance } from 'node:perf_hooks';
import { refuse } from '../../machine/escapes.ts';
import type { Incarnation } from '../../machine/incarnation.ts';
import { patch, runAs, type Untyped } from '../../machine/running.ts';

type Entry = Pick<perfHooks.PerformanceEntry, 'name' | 'entryType' | 'startTime'>;

interface Observation {
  readonly types: Set<string>;
  readonly pending: Entry[];
}

const timelineOf = () => ({ entries: [] as Entry[], observers: new Map<Untyped, Observation>() });

/** Memory is not simulated, so there are never any `gc` entries. */
const simulatedTypes = ['mark', 'measure', 'gc'];

function listOf(entries: readonly Entry[]) {
  const getEntries = (): Entry[] => [...entries].sort((a, b) => a.startTime - b.startTime);
  return {
    getEntries,
    getEntriesByType: (type: string) => getEntries().filter(({ entryType }) => entryType === type),
    getEntriesByName: (name: string, type?: string) =>
      getEntries().filter((each) => each.name === name && (type ?? each.entryType) === each.entryType),
  };
}

function notify(observer: Untyped, { pending }: Observation, entry: Entry): void {
  if (pending.push(entry) > 1) return;
  const key = Object.getOwnPropertySymbols(observer).find(({ description }) => description === 'callback') as symbol;
  setImmediate(() => pending.length > 0 && observer[key](listOf(pending.splice(0)), observer));
}

function record(incarnation: Incarnation, entry: Entry): Entry {
  const { entries, observers } = incarnation.stateOf(timelineOf);
  entries.push(entry);
  for (const [observer, each] of observers) if (each.types.has(entry.entryType)) notify(observer, each, entry);
  return entry;
}

function installObservers(): void {
  const Real = perfHooks.PerformanceObserver;
  for (const owner of [perfHooks, globalThis]) {
    patch(owner, 'PerformanceObserver', (_, callback) =>
      Object.assign(new Real(callback), { [Symbol('callback')]: callback }),
    );
  }
  patch(Real.prototype, 'observe', function (incarnation, { type, entryTypes = [type], buffered }) {
    const { entries, observers } = incarnation.stateOf(timelineOf);
    const observation = observers.get(this) ?? { types: new Set<string>(), pending: [] };
    observers.set(this, observation);
    if (type === undefined) observation.types.clear();
    for (const each of entryTypes.filter((name: string) => (Real as Untyped).supportedEntryTypes.includes(name))) {
      if (!simulatedTypes.includes(each)) refuse(incarnation, `observed performance entries of type ${each}`);
      observation.types.add(each);
    }
    if (buffered) for (const entry of listOf(entries).getEntriesByType(type)) notify(this, observation, entry);
  });
  patch(Real.prototype, 'takeRecords', function (incarnation) {
    return incarnation.stateOf(timelineOf).observers.get(this)?.pending.splice(0) ?? [];
  });
  patch(Real.prototype, 'disconnect', function (incarnation) {
    this.takeRecords();
    incarnation.stateOf(timelineOf).observers.delete(this);
  });
}

export function installPerformanceEntries(): void {
  const prototype = Object.getPrototypeOf(performance);
  const mark = patch(prototype, 'mark', function (incarnation, name, options) {
    const entry = mark.call(this, name, { startTime: performance.now(), ...options });
    runAs(undefined, () => this.clearMarks(name));
    return record(incarnation, entry);
  });
  const measure = patch(prototype, 'measure', function (incarnation, name, first, last) {
    const marks = listOf(incarnation.stateOf(timelineOf).entries);
    const timeOf = (markOrTime: Untyped): unknown =>
      marks.getEntriesByName(markOrTime, 'mark').at(-1)?.startTime ?? markOrTime;
    const {
      start,
      end = last,
      duration,
      detail,
    } = Object(first) === first ? first : { ...({} as Untyped), start: first };
    const range =
      duration === undefined
        ? { start: timeOf(start) ?? 0, end: timeOf(end) ?? performance.now() }
        : { start: timeOf(start), end: timeOf(end), duration };
    const entry = measure.call(this, name, { ...range, detail });
    runAs(undefined, () => this.clearMeasures(name));
    return record(incarnation, entry);
  });
  for (const name of Object.keys(listOf([]))) {
    patch(prototype, name, (incarnation, ...args) =>
      (listOf(incarnation.stateOf(timelineOf).entries) as Untyped)[name](...args),
    );
  }
  for (const [method, type] of Object.entries({ clearMarks: 'mark', clearMeasures: 'measure' })) {
    patch(prototype, method, (incarnation, name) => {
      const timeline = incarnation.stateOf(timelineOf);
      timeline.entries = timeline.entries.filter(
        (each) => each.entryType !== type || each.name !== (name ?? each.name),
      );
    });
  }
  installObservers();
}
