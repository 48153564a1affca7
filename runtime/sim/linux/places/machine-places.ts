/**
 * The breakpoints of one machine, which serve function coverage, a census of the places that its programs reach, and stalls.
 *
 * Fault model: a stall suspends one thread, or in Go one goroutine, before an instruction of the program's own code. An operating system
 * or Go's scheduler may do the same at any time. Shared libraries, dependencies, and the compiler's wrappers have no places. Nothing here changes a
 * run until a stall fires.
 */
import { statSync } from 'node:fs';
import { getOrInsert } from '../../../../checkers/group-by.ts';
import type { PlaceCensus } from '../../../../harness/recording/code-places.ts';
import { orUndefined } from '../../../../harness/support/or-undefined.ts';
import type { PlaceStall, PlaceStalls } from '../../machine/failpoints.ts';
import { runAs } from '../../machine/running.ts';
import {
  type Breakpoint,
  type BreakpointOwner,
  encodeBreakpoints,
  type Visit,
  type VisitDecision,
} from '../breakpoint-link.ts';
import { realPathOf } from '../files/resolve-path.ts';
import type { FunctionTracker, TrackedExecutable } from '../functions/function-tracker.ts';
import type { Kernel } from '../kernel.ts';
import { type PlaceTable, placeTableAt, type TablePlace } from './place-table.ts';

interface Executable {
  readonly path: string;
  /** Shows whether another file has replaced it since. */
  readonly identity: string | undefined;
  readonly coverage: TrackedExecutable | undefined;
  /** A string is the reason why it has no places. It is read only when a stall or a census needs it. */
  table?: PlaceTable | string;
}

interface ArmedStall {
  readonly stall: PlaceStall;
  readonly places: Set<TablePlace>;
  /** The visits so far. */
  visits: number;
}

interface Census {
  readonly visitsMax: number;
  readonly timesNs: Map<TablePlace, number[]>;
}

function identityOf(path: string): string | undefined {
  const stats = orUndefined(() => statSync(path));
  return stats && `${stats.ino} ${stats.size} ${stats.mtimeMs}`;
}

const isExhausted = ({ stall, visits }: ArmedStall): boolean => visits >= stall.skip + stall.count;

export class MachinePlaces implements BreakpointOwner, PlaceStalls {
  readonly #kernel: Kernel;
  readonly #tracker: FunctionTracker | undefined;
  /** By their ids. */
  readonly #executables: Executable[] = [];
  #armed: readonly ArmedStall[] = [];
  #census: Census | undefined;

  constructor(kernel: Kernel, tracker: FunctionTracker | undefined) {
    this.#kernel = kernel;
    this.#tracker = tracker;
  }

  /** Lists the places in the order of their first visits. */
  get census(): PlaceCensus {
    const reasons = this.#executables.flatMap(({ path, table }) =>
      typeof table === 'string' ? [[realPathOf(path), table] as const] : [],
    );
    return {
      places: [...(this.#census?.timesNs ?? [])].map(([{ place }, timesNs]) => ({ place, timesNs })),
      withoutPlaces: Object.fromEntries(reasons),
    };
  }

  /** Records this many visits of each place from now on. */
  beginCensus(visitsMax: number): void {
    this.#census = { visitsMax, timesNs: new Map() };
    this.#plant((table) => [...table.byName.values()].flatMap(({ breakpoints }) => breakpoints));
  }

  arm(stall: PlaceStall): void {
    const armed: ArmedStall = { stall, places: new Set(), visits: 0 };
    this.#armed = [...this.#armed, armed];
    this.#plant((table) => this.#breakpointsOf(armed, table));
  }

  /** The supervisor removes each breakpoint at its next visit. */
  disarmAll(): void {
    this.#armed = [];
  }

  executed(path: string, place: string): ReturnType<BreakpointOwner['executed']> {
    const executable = { path, identity: identityOf(place), coverage: this.#tracker?.executed(path, place) };
    const id = this.#executables.push(executable) - 1;
    const needsPlaces = this.#armed.length > 0 || this.#census !== undefined;
    const table = needsPlaces ? this.#tableOf(executable, place) : undefined;
    const ofCensus = table && this.#census ? [...table.byName.values()].flatMap((each) => each.breakpoints) : [];
    const ofStalls = table ? this.#armed.flatMap((armed) => this.#breakpointsOf(armed, table)) : [];
    const ofCoverage = executable.coverage?.breakpoints(this.#tracker!.skipsDependencies) ?? [];
    return { id, breakpoints: ofCoverage.concat(ofCensus, ofStalls) };
  }

  reached(visit: Visit): VisitDecision {
    const { coverage, table } = this.#executables[visit.executableId]!;
    coverage?.reach(visit.offset);
    if (typeof table !== 'object') return { stays: false };
    // The runtime has preempted a goroutine by itself. Another one may be stalled, and will need this breakpoint.
    if (visit.offset === table.go?.breakpoint.offset) return { stays: true };
    const place = table.byOffset.get(visit.offset);
    if (place === undefined) return { stays: false };
    const isCounting = this.#count(place, visit);
    const stallNs = this.#stallAt(place, visit);
    const stays = isCounting || this.#armed.some(({ places }) => places.has(place));
    return stallNs === undefined ? { stays } : { stays, stallNs, goRuntime: table.go?.runtime };
  }

  /** Returns whether the census wants further visits. */
  #count(place: TablePlace, { monotonicNs }: Visit): boolean {
    if (this.#census === undefined) return false;
    const timesNs = getOrInsert(this.#census.timesNs, place, (): number[] => []);
    if (timesNs.length < this.#census.visitsMax) timesNs.push(this.#kernel.worldTimeOf(monotonicNs));
    return timesNs.length < this.#census.visitsMax;
  }

  /** If several stalls are due at one visit, their times add up. */
  #stallAt(place: TablePlace, { programId, monotonicNs }: Visit): number | undefined {
    const program = this.#kernel.programs.get(programId);
    const nowNs = this.#kernel.worldTimeOf(monotonicNs);
    const remainingNsOf = ({ endNs = Number.POSITIVE_INFINITY }: PlaceStall): number => endNs - nowNs;
    this.#armed = this.#armed.filter(({ stall }) => remainingNsOf(stall) > 0);
    const matching = this.#armed.filter(({ stall, places }) => places.has(place) && stall.appliesTo(program));
    const due = matching.filter((armed) => armed.visits++ >= armed.stall.skip);
    if (due.length === 0) return undefined;
    this.#armed = this.#armed.filter((armed) => !isExhausted(armed));
    for (const { stall } of due) stall.onHit(place.name, nowNs);
    return due.reduce((sum, { stall }) => sum + Math.min(stall.stallNs, remainingNsOf(stall)), 0);
  }

  #breakpointsOf({ stall, places }: ArmedStall, table: PlaceTable): readonly Breakpoint[] {
    const matching = table.matching(stall.place);
    for (const place of matching) places.add(place);
    const own = matching.flatMap(({ breakpoints }) => breakpoints);
    return own.length > 0 && table.go !== undefined ? [...own, table.go.breakpoint] : own;
  }

  /** Adds breakpoints to the executables that have already run. */
  #plant(choose: (table: PlaceTable) => readonly Breakpoint[]): void {
    for (const [id, executable] of this.#executables.entries()) {
      const table = runAs(undefined, () => this.#tableOf(executable, this.#kernel.root.path + executable.path));
      const breakpoints = table === undefined ? [] : choose(table);
      if (breakpoints.length > 0) this.#kernel.addBreakpoints(id, encodeBreakpoints(breakpoints));
    }
  }

  #tableOf(executable: Executable, place: string): PlaceTable | undefined {
    executable.table ??= identityOf(place) === executable.identity ? placeTableAt(place) : 'replaced while it ran';
    return typeof executable.table === 'string' ? undefined : executable.table;
  }
}
