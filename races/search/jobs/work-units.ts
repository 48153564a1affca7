/** Joins the bursts of background statements into units of work, and finds out what has started each. */

import { groupBy } from '../../../checkers/group-by.ts';
import { type Activity, type Burst, type EnqueuedTask, mayBeginJob } from '../../model/jobs.ts';
import type { Background } from '../../model/trial.ts';

/** One run of a task, one tick of a poller, one run of a command, or the work after one reply. */
export interface WorkUnit extends Burst {
  /** The site of its first statement. */
  readonly entry: string;
  readonly gapMs: number;
  readonly isPeriodic: boolean;
  /** The tasks of well-known queues, one of which it is. */
  readonly tasks: readonly EnqueuedTask[];
}

/** A job that sends nothing for longer than this counts as two. */
const gapMsMax = 10_000;

const entryOf = ({ statements }: Burst): string => statements[0]!.site;

function joined(unit: WorkUnit, burst: Burst): WorkUnit {
  return {
    ...unit,
    endMs: burst.endMs,
    gapMs: Math.max(unit.gapMs, burst.arrivedMs - unit.endMs),
    statements: [...unit.statements, ...burst.statements],
    connections: [...unit.connections, ...burst.connections],
    inboxes: [...unit.inboxes, ...burst.inboxes],
    hasResults: unit.hasResults || burst.hasResults,
  };
}

/** Returns the sites that usually come later in a burst. A slow connection or skipped time can cut a tick in two before one. */
function innerSitesOf(bursts: readonly Burst[]): ReadonlySet<string> {
  const byEntry = groupBy(bursts, entryOf);
  const later = bursts.flatMap(({ statements }) => [...new Set(statements.map(({ site }) => site))].slice(1));
  return new Set(
    [...groupBy(later, String)].flatMap(([site, { length }]) =>
      length > 2 * (1 + (byEntry.get(site)?.length ?? 0)) ? site : [],
    ),
  );
}

class UnitBuilder {
  readonly units: WorkUnit[] = [];
  readonly #tasks: readonly EnqueuedTask[];
  readonly #pollSites: ReadonlySet<string>;
  readonly #innerSites: ReadonlySet<string>;
  readonly #consumers: readonly string[];
  readonly #laterBursts: ReadonlyMap<string, readonly Burst[]>;
  /** The tasks for which a unit is known. If several were pending, the oldest is taken. */
  readonly #begun = new Set<EnqueuedTask>();

  constructor({ bursts, tasks }: Activity, { sites, roles }: Background) {
    this.#tasks = tasks;
    this.#pollSites = new Set(sites);
    this.#innerSites = innerSitesOf(bursts);
    this.#consumers = roles;
    this.#laterBursts = groupBy(
      bursts.filter(({ stop }) => stop > 0),
      entryOf,
    );
  }

  add(burst: Burst): void {
    const all = this.#pendingFor(burst);
    const fetched = burst.fetched.length === 1 ? all.filter(({ name }) => name === burst.fetched[0]) : [];
    const pending = fetched.length > 0 ? fetched : all;
    const index = this.#indexOfStart(burst, pending.length > 0);
    if (index >= 0) {
      this.units[index] = joined(this.units[index]!, burst);
      return;
    }
    const entry = entryOf(burst);
    if (
      this.#innerSites.has(entry) &&
      pending.length === 0 &&
      burst.command === undefined &&
      this.#pollSites.has(entry)
    )
      return;
    const recurs = pending.length === 0 && (this.#laterBursts.get(entry)?.length ?? 0) > 1;
    const isPeriodic = burst.command !== undefined || burst.stop > 0 || this.#pollSites.has(entry) || recurs;
    // An earlier unit may have been any of its tasks, and this one any other.
    const rivals = this.units.flatMap(({ tasks }) => (tasks.some((task) => pending.includes(task)) ? tasks : []));
    this.units.push({
      ...burst,
      entry,
      gapMs: 0,
      isPeriodic,
      tasks: [...new Set([...pending, ...(fetched.length > 0 ? [] : rivals)])],
    });
    if (pending[0] !== undefined) this.#begun.add(pending[0]);
  }

  #pendingFor(burst: Burst): readonly EnqueuedTask[] {
    if (!this.#consumers.includes(burst.role)) return [];
    const isScheduled = (task: EnqueuedTask): boolean =>
      task.atMs > 0 && this.#tasks.some(({ name, stop }) => name === task.name && stop !== task.stop);
    const entry = entryOf(burst);
    const recurs = this.#pollSites.has(entry) || (burst.stop > 0 && this.#laterBursts.get(entry)!.length > 1);
    return this.#tasks
      .filter((task) => task.atMs <= burst.arrivedMs && !this.#begun.has(task))
      .filter((task) => (isScheduled(task) ? burst.stop - task.stop <= 1 : !recurs));
  }

  /** Returns the index of the unit that the burst continues, or -1. */
  #indexOfStart(burst: Burst, mayBeTask: boolean): number {
    const { transaction } = burst.statements[0]!;
    const isNear = ({ node, stop, endMs }: WorkUnit): boolean =>
      node === burst.node && stop === burst.stop && (burst.command !== undefined || burst.arrivedMs - endMs < gapMsMax);
    const isCertain = ({ statements }: WorkUnit): boolean =>
      burst.command !== undefined ||
      (transaction !== undefined &&
        statements.findLast((each) => each.transaction !== undefined)?.transaction === transaction);
    const certain = this.units.findLastIndex((unit) => isNear(unit) && isCertain(unit));
    if (certain >= 0 || mayBeTask) return certain;
    if (this.#pollSites.has(entryOf(burst)))
      return this.#innerSites.has(entryOf(burst)) ? this.units.findLastIndex(isNear) : -1;
    const mayContinue = (unit: WorkUnit): boolean =>
      isNear(unit) &&
      unit.endMs < burst.arrivedMs &&
      !(unit.isPeriodic && unit.entry === entryOf(burst)) &&
      (unit.hasResults || !this.#pollSites.has(unit.entry));
    const onSameConnection = this.units.findLastIndex(
      (unit) => mayContinue(unit) && unit.connections.includes(burst.connections[0]!),
    );
    return onSameConnection >= 0 ? onSameConnection : this.units.findLastIndex(mayContinue);
  }
}

export function unitsOf(activity: Activity, background: Background): readonly WorkUnit[] {
  const builder = new UnitBuilder(activity, background);
  for (const burst of activity.bursts) builder.add(burst);
  return builder.units;
}

/** Returns the task's name if it is certain. `task` stands for one that could not be read. */
export function taskNameOf({ tasks }: WorkUnit): string | undefined {
  const names = new Set(tasks.map(({ name }) => name));
  return names.size === 1 && !names.has('task') ? tasks[0]!.name : undefined;
}

/** Returns a name such as `job mail.send`, `cron sweep`, or `job SELECT messages`. A source line would change with every edit. */
export function nameOfUnit(unit: WorkUnit): string {
  if (unit.command !== undefined) return `cron ${unit.command}`;
  const task = taskNameOf(unit);
  if (task !== undefined) return `job ${task}`;
  const uses = unit.statements
    .filter(mayBeginJob)
    .flatMap(({ site, reads, writes }) =>
      [...writes, ...reads].map((resource) => `${/\w+/.exec(site)?.[0].toUpperCase()} ${resource}`),
    );
  return `job ${uses.find((use) => !use.endsWith('()')) ?? uses[0] ?? 'LOCK'}`;
}
