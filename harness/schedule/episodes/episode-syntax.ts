/**
 * Parses and formats the entries of an episode. Their times count from the start of the episode.
 *
 *     at 0 s send 8 writes every 2 ms
 *     at 0.05 s pause leader
 *     at 2 s send 4 ops to victim
 *     at 2.1 s resume victim
 *     at 2.1 s kill victim skip 3 within 200 ms on io:fsync
 *     at 2.3 s start all
 *     at 2.3 s check
 */

import { nsPerMs } from '../../../history/time-units.ts';
import { unknownName } from '../../diagnostics/did-you-mean.ts';
import { nodeIdsOf, type TestSpec } from '../../spec/spec.ts';
import { bareName } from '../../systems/roles.ts';
import {
  readEntries,
  readTimedFault,
  ScheduleSyntaxError,
  secondsOf,
  type TimedFault,
  writeTimedFault,
} from '../fault-syntax.ts';

/** Stands for the node that the episode's first crash, stop, pause, or isolation has hit. */
export const victim = 'victim';

/** Some of the workload's ops, in quick succession. */
export interface Burst {
  readonly count: number;
  readonly kind: 'ops' | 'reads' | 'writes';
  readonly everyMs: number;
  /** The name of an op that it leaves out. */
  readonly without?: string | undefined;
  /** Only the clients of this node take part. */
  readonly to?: string | undefined;
  /** The clients of this node take no part. */
  readonly avoiding?: string | undefined;
}

export interface BurstEntry {
  readonly at: number;
  readonly burst: Burst;
}

export interface FaultEntry extends TimedFault {
  /** How long it waits for its trigger. Default: until the episode ends. */
  readonly withinMs?: number | undefined;
}

/** `check` waits for the recovery, and compares the replicas. After `end`, the next episode begins at once. */
export interface EndEntry {
  readonly at: number;
  readonly end: 'check' | 'end';
}

export type EpisodeEntry = BurstEntry | FaultEntry | EndEntry;

/** The entries in the order of their times. */
export type Episode = readonly EpisodeEntry[];

export const isFaultEntry = (entry: EpisodeEntry): entry is FaultEntry => 'fault' in entry;

const opsMax = 100_000;

const duration = String.raw`(\d{1,8}(?:\.\d+)?) ?(m?s)`;
const ownEntry = new RegExp(String.raw`^(?:at )?${duration} (send\b.*|check|end)$`);
const burstGrammar = new RegExp(
  String.raw`^send (\d+) (op|read|write)s?(?: every ${duration})?(?: without (\S+))?(?: (to|avoiding) (\S+))?$`,
);
const triggerClauses = new RegExp(String.raw`(?: skip (\d+))?(?: within ${duration})?(?= on (\w+):)`);

const msOf = (amount: string, unit: string | undefined): number => Number(amount) * (unit === 's' ? 1000 : 1);

/** Throws `ScheduleSyntaxError` on a syntax error. */
export function readEpisodeEntry(text: string, spec: TestSpec): EpisodeEntry {
  const [, time, unit, action] = ownEntry.exec(text.trim().replace(/\s+/g, ' ')) ?? [];
  if (time === undefined) return readFaultEntry(text, spec);
  const at = Math.round(msOf(time, unit) * nsPerMs);
  if (action === 'check' || action === 'end') return { at, end: action };
  return { at, burst: readBurst(action!, text.indexOf('send'), spec) };
}

function readBurst(text: string, offset: number, spec: TestSpec): Burst {
  const [, count, kind, every = '1', unit, without, preposition, node] = burstGrammar.exec(text) ?? [];
  if (count === undefined)
    throw new ScheduleSyntaxError(offset, `expected a burst, such as send 8 ops every 2 ms to n1, got "${text}"`);
  if (Number(count) < 1 || Number(count) > opsMax)
    throw new ScheduleSyntaxError(offset, `expected 1 to ${opsMax} ops, got ${count}`);
  const names = [...nodeIdsOf(spec), victim];
  if (node !== undefined && !names.includes(bareName(node)))
    throw new ScheduleSyntaxError(offset + text.length - node.length, unknownName('node', node, names));
  return {
    count: Number(count),
    kind: `${kind}s` as Burst['kind'],
    everyMs: msOf(every, unit),
    ...(without && { without }),
    ...(preposition && { [preposition]: bareName(node!) }),
  };
}

function readFaultEntry(text: string, spec: TestSpec): FaultEntry {
  const [, skip, within, unit, triggerKind] = triggerClauses.exec(text) ?? [];
  if (skip !== undefined && triggerKind !== 'io')
    throw new ScheduleSyntaxError(text.indexOf('skip'), 'skip needs a trigger that begins with io:');
  return {
    ...readTimedFault(text.replace(triggerClauses, ''), nodeIdsOf(spec), spec.roles, [victim]),
    ...(skip && { skip: Number(skip) }),
    ...(within && { withinMs: msOf(within, unit) }),
  };
}

export function writeEpisodeEntry(entry: EpisodeEntry, spec: TestSpec): string {
  const time = `at ${secondsOf(entry.at)} s`;
  if ('end' in entry) return `${time} ${entry.end}`;
  if ('burst' in entry) return `${time} ${writeBurst(entry.burst)}`;
  const { at, fault, skip, withinMs, trigger } = entry;
  const clauses = [skip && `skip ${skip}`, withinMs && `within ${withinMs} ms`, `on ${trigger}`];
  return wordsOf([writeTimedFault({ at, fault }, nodeIdsOf(spec)), ...(trigger === undefined ? [] : clauses)]);
}

const writeBurst = ({ count, kind, everyMs, without, to, avoiding }: Burst): string =>
  wordsOf([
    `send ${count} ${count === 1 ? kind.slice(0, -1) : kind}`,
    everyMs !== 1 && `every ${everyMs} ms`,
    without && `without ${without}`,
    to && `to ${to}`,
    avoiding && `avoiding ${avoiding}`,
  ]);

const wordsOf = (clauses: readonly unknown[]): string => clauses.filter(Boolean).join(' ');

/** Throws a `SpecError` that quotes the first invalid entry. */
export const episodesOf = (spec: TestSpec): readonly Episode[] =>
  (spec.schedule?.episodes ?? []).map((texts) => readEntries(texts, (text) => readEpisodeEntry(text, spec)));

export const episodeFaultsOf = (spec: TestSpec): readonly FaultEntry[] => episodesOf(spec).flat().filter(isFaultEntry);

export const withEpisodes = (spec: TestSpec, episodes: readonly Episode[]): TestSpec => ({
  ...spec,
  schedule: {
    ...(spec.schedule ?? { file: 'schedule.yaml', options: [], faults: [] }),
    episodes: episodes.map((entries) => entries.map((entry) => writeEpisodeEntry(entry, spec))),
  },
});
