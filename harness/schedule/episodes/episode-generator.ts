/**
 * Performs the episodes of a schedule, one after another. They replace the steady load.
 *
 * The clock of an episode stands still while a fault is being injected, so an entry after `start n1` counts from the moment at which
 * n1 is ready. Each episode ends with a `settle` op. If that shows diverged replicas, or the system does not recover, the load ends.
 */

import { notRecovered } from '../../../checkers/properties/episodes.ts';
import type { Op } from '../../../history/op.ts';
import { nsPerMs, nsPerS } from '../../../history/time-units.ts';
import type { Context, Emission, Generator, OpDraft } from '../../generators/generator.ts';
import { phase } from '../../generators/ops.ts';
import type { Settle } from '../../generators/settling.ts';
import { askAgainAt, faultDraft } from '../../generators/undo-all.ts';
import { isFaultOp } from '../../spec/fault.ts';
import { drawOp, type OpSource } from './draw-op.ts';
import { namesLeader, onAnyNode, resolvedFault, triggeredFault, victimOf } from './episode-faults.ts';
import {
  type BurstEntry,
  type EndEntry,
  type Episode,
  type EpisodeEntry,
  type FaultEntry,
  victim,
} from './episode-syntax.ts';

/** A replica may need a further write to catch up, so a check does not wait longer without one. */
const settleMsMax = 5000;

/** A fault for the leader waits this long for one, and then hits any node that has clients. */
const leaderWait = { ns: nsPerS, retryNs: 20 * nsPerMs };

/** A burst ends if it is this far behind, because its clients are busy. Its remaining ops would disturb a later silence. */
const burstLagNsMax = 100 * nsPerMs;

/** The pauses between probes grow with the outage. */
const probePause = { nsMin: 20 * nsPerMs, shareOfOutage: 1 / 4 };

export interface EpisodeSetting extends OpSource {
  readonly episodes: readonly Episode[];
  /** The time after which a system that has not recovered ends the load. */
  readonly recoveryMs: number;
}

interface Position {
  readonly setting: EpisodeSetting;
  /** The index of the current episode. */
  readonly index: number;
  /** The rest of the workload, restricted to the client threads. */
  readonly clients: Generator;
  /** The time from which the entries count. */
  readonly startNs: number;
  /** The time since which the nemesis has been busy, if it is. */
  readonly busySinceNs?: number | undefined;
}

export const episodeGenerator = (setting: EpisodeSetting, clients: Generator): Generator =>
  episodeAt({ setting, index: 0, clients, startNs: 0 });

function episodeAt(position: Position): Generator {
  const entries = position.setting.episodes[position.index];
  if (entries === undefined) return afterEpisodes;
  const hasEnd = entries.some((entry) => 'end' in entry);
  const end: EndEntry = { at: Math.max(0, ...entries.map(lastNsOf)), end: 'end' };
  return new RunningEpisode({ ...position, entries: hasEnd ? entries : [...entries, end] });
}

const afterEpisodes: Generator = { op: () => null, update: () => afterEpisodes };

/** Returns the time of a burst's last op, or the end of a wait for a trigger. */
function lastNsOf(entry: EpisodeEntry): number {
  if ('burst' in entry) return entry.at + Math.round((entry.burst.count - 1) * entry.burst.everyMs * nsPerMs);
  return entry.at + ('fault' in entry ? Math.round((entry.withinMs ?? 0) * nsPerMs) : 0);
}

interface EpisodeState extends Position {
  /** The entries that are not done. */
  readonly entries: Episode;
  readonly victimNode?: string | undefined;
}

class RunningEpisode implements Generator {
  readonly #state: EpisodeState;

  constructor(state: EpisodeState) {
    this.#state = state;
  }

  op(context: Context): Emission {
    const { entries, startNs } = this.#state;
    if (!context.isFree('nemesis')) return ['pending', this];
    let nextNs = Number.POSITIVE_INFINITY;
    for (const entry of entries) {
      const lagNs = context.time - startNs - entry.at;
      if (lagNs < 0) nextNs = Math.min(nextNs, startNs + entry.at);
      const emission = lagNs < 0 ? undefined : this.#perform(entry, lagNs, context);
      if (emission !== undefined) return emission;
    }
    return [askAgainAt(nextNs), this];
  }

  /** Returns undefined if an entry that is due has nothing to do, and lets the later ones pass. */
  #perform(entry: EpisodeEntry, lagNs: number, context: Context): Emission | undefined {
    if ('end' in entry) return this.#end(entry);
    if ('burst' in entry) return lagNs > burstLagNsMax ? undefined : this.#send(entry, context);
    if (entry.trigger === undefined) return this.#inject(entry, lagNs, context);
    if (lagNs >= (entry.withinMs ?? Number.POSITIVE_INFINITY) * nsPerMs) return undefined;
    const fault = triggeredFault(entry, context, this.#state.victimNode);
    return fault && [faultDraft(fault), this.#without(entry)];
  }

  #send(entry: BurstEntry, context: Context): Emission | undefined {
    const { setting, clients, entries, victimNode } = this.#state;
    const { at, burst } = entry;
    const nodeOf = (name: string | undefined): string | undefined => (name === victim ? (victimNode ?? name) : name);
    const wanted = { ...burst, to: nodeOf(burst.to), avoiding: nodeOf(burst.avoiding) };
    const drawn = drawOp(clients, context, wanted, setting);
    if (drawn === undefined) return undefined;
    const [op, rest] = drawn;
    if (burst.count === 1) return [op, this.#without(entry, { clients: rest })];
    const remainder = { at: at + Math.round(burst.everyMs * nsPerMs), burst: { ...burst, count: burst.count - 1 } };
    return [op, this.#with({ clients: rest, entries: entries.with(entries.indexOf(entry), remainder) })];
  }

  #inject(entry: FaultEntry, lagNs: number, context: Context): Emission {
    const { startNs, victimNode } = this.#state;
    const lacksLeader = namesLeader(entry.fault) && context.view.primaries().length === 0;
    if (lacksLeader && lagNs < leaderWait.ns) return [askAgainAt(context.time + leaderWait.retryNs), this];
    const fault = resolvedFault(lacksLeader ? onAnyNode(entry.fault, context) : entry.fault, context, victimNode);
    if (fault === undefined) return this.#without(entry).op(context);
    return [faultDraft(fault), this.#without(entry, { startNs: startNs + lagNs })];
  }

  #end({ end }: EndEntry): Emission {
    return [settleDraft(this.#state.index + 1, end === 'check' ? settleMsMax : 0), this];
  }

  update(context: Context, event: Op): Generator {
    const { setting, index, clients, startNs, busySinceNs, victimNode } = this.#state;
    if (event.process !== 'nemesis') return this.#with({ clients: clients.update(context, event) });
    if (event.f === 'phase') return this;
    if (busySinceNs === undefined) return this.#with({ busySinceNs: context.time });
    if (isFaultOp(event)) {
      const resumed = { startNs: startNs + context.time - busySinceNs, busySinceNs: undefined };
      return this.#with({ ...resumed, victimNode: victimNode ?? victimOf(event.value) });
    }
    const settle = event.value as unknown as Settle;
    const next = { setting, index: index + 1, clients, startNs: context.time };
    return settle.withinMs === 0 ? episodeAt(next) : afterCheck(next, settle, context.time);
  }

  #with(changes: Partial<EpisodeState>): RunningEpisode {
    return new RunningEpisode({ ...this.#state, ...changes });
  }

  #without(entry: EpisodeEntry, changes: Partial<EpisodeState> = {}): RunningEpisode {
    return this.#with({ ...changes, entries: this.#state.entries.filter((each) => each !== entry) });
  }
}

const settleDraft = (episode: number, withinMs: number): OpDraft => ({
  process: 'nemesis',
  f: 'settle',
  value: { f: 'settle', withinMs, episode },
});

/**
 * @param next The next episode. Its start is the end of the first check, from which the recovery time counts.
 */
function afterCheck(next: Position, { outcome }: Settle, nowNs: number): Generator {
  if (outcome === 'diverged') return afterEpisodes;
  if (outcome === 'settled') return episodeAt({ ...next, startNs: nowNs });
  return untilServed(next, { kind: 'reads', probeNs: nowNs, isCheckedAgain: outcome === 'unsettled' });
}

interface Probing {
  readonly kind: 'reads' | 'writes';
  /** The earliest time of the next op. */
  readonly probeNs: number;
  /** Whether a further check follows the write. A later episode could otherwise repair a replica that is stuck. */
  readonly isCheckedAgain: boolean;
}

/** Sends single ops until a write succeeds. A read must succeed first, if the workload has any, because a write could repair the damage. */
function untilServed(next: Position, probing: Probing): Generator {
  const { setting, clients, startNs } = next;
  const { isRead, recoveryMs } = setting;
  const { kind, probeNs, isCheckedAgain } = probing;
  return {
    op(context) {
      const outageNs = context.time - startNs;
      if (outageNs > recoveryMs * nsPerMs) return phase(notRecovered).op(context);
      if (context.time < probeNs) return [askAgainAt(probeNs), this];
      const laterNs = context.time + Math.max(probePause.nsMin, Math.round(probePause.shareOfOutage * outageNs));
      // Some systems serve no read until they have committed a write.
      const read = kind === 'reads' && outageNs < settleMsMax * nsPerMs && drawOp(clients, context, { kind }, setting);
      const drawn = read || drawOp(clients, context, { kind: 'writes' }, setting);
      if (drawn === undefined) return [askAgainAt(laterNs), this];
      return [drawn[0], untilServed({ ...next, clients: drawn[1] }, { ...probing, probeNs: laterNs })];
    },
    update(context, event) {
      const updated = { ...next, clients: clients.update(context, event) };
      if (event.type !== 'ok') return untilServed(updated, probing);
      if (isRead(event.f))
        return untilServed(updated, { ...probing, kind: 'writes', probeNs: kind === 'reads' ? context.time : probeNs });
      if (isCheckedAgain) return furtherCheck(updated, false);
      // One of the schedule's timed faults may be in progress.
      const busySinceNs = context.isFree('nemesis') ? undefined : context.time;
      return episodeAt({ ...updated, startNs: context.time, busySinceNs });
    },
  };
}

/** Repeats the check of the episode that precedes `next`. */
function furtherCheck(next: Position, isRequested: boolean): Generator {
  return {
    op(context) {
      if (isRequested || !context.isFree('nemesis')) return ['pending', this];
      return [settleDraft(next.index, settleMsMax), furtherCheck(next, true)];
    },
    update(context, event) {
      if (event.process !== 'nemesis')
        return furtherCheck({ ...next, clients: next.clients.update(context, event) }, isRequested);
      const settle = event.f === 'settle' ? (event.value as unknown as Settle) : undefined;
      // Only the completion has an outcome.
      return settle?.outcome === undefined ? this : afterCheck(next, settle, context.time);
    },
  };
}
