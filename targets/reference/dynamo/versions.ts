/**
 * Dotted version vectors (Preguiça et al., "Dotted Version Vectors: Logical Clocks for Optimistic Replication", 2010).
 * Each server numbers the writes that it coordinates. A version's clock consists of that number, the _dot_, and a
 * version vector of what the client had seen. Unlike a plain version vector, this can represent concurrent writes
 * through one server.
 *
 * A node's versions of a key are pairwise concurrent, and together they cover a gapless history: a node that has a
 * server's fifth write also has the first four, or versions that supersede them. For that reason nodes always exchange
 * all versions of a key, and vectors can be joined by taking the maximum of each entry.
 */
import type { Json } from '../../../node-contract/message.ts';

/** The latest event of each server. An entry also covers all earlier events. */
export type VersionVector = { readonly [server: string]: number };

/** Identifies a write by its coordinating server and that server's counter. */
export type Dot = readonly [server: string, event: number];

export type Version = {
  readonly value: Json;
  readonly dot: Dot;
  /** The client's context at the time of the write. */
  readonly seen: VersionVector;
  /** The coordinator's wall-clock time. */
  readonly timeMs: number;
};

export const emptyContext: VersionVector = {};
export const noVersions: readonly Version[] = [];

export const isDot = (a: Dot, b: Dot): boolean => a[1] === b[1] && a[0] === b[0];

export const hasSeen = (vector: VersionVector, [server, event]: Dot): boolean => (vector[server] ?? 0) >= event;

/** Returns the context that supersedes all of `versions`. */
export function contextOf(versions: readonly Version[]): VersionVector {
  const context: Record<string, number> = {};
  const include = (server: string, event: number): void => {
    if ((context[server] ?? 0) < event) context[server] = event;
  };
  for (const { dot, seen } of versions) {
    for (const server in seen) include(server, seen[server]!);
    include(...dot);
  }
  return context;
}

/** Returns the highest event of `server` that `versions` cover. */
export function lastEventOf(server: string, versions: readonly Version[]): number {
  let last = 0;
  for (const { dot, seen } of versions) last = Math.max(last, seen[server] ?? 0, dot[0] === server ? dot[1] : 0);
  return last;
}

/**
 * Returns the versions of both sides that are not superseded, in canonical order. Returns `ours` itself if nothing is
 * new.
 */
export function mergeVersions(ours: readonly Version[], theirs: readonly Version[]): readonly Version[] {
  const isNew = ({ dot }: Version): boolean => !ours.some((known) => isDot(known.dot, dot) || hasSeen(known.seen, dot));
  const added = theirs.filter(isNew);
  if (added.length === 0) return ours;
  const kept = ours.filter(({ dot }) => !added.some(({ seen }) => hasSeen(seen, dot)));
  return [...kept, ...added].sort((a, b) => compareDots(a.dot, b.dot));
}

/** Returns the side with the later timestamp, as Cassandra does, without copying it. */
export function latest(ours: readonly Version[], theirs: readonly Version[]): readonly Version[] {
  const [our] = ours;
  const [their] = theirs;
  if (our === undefined || their === undefined) return our === undefined ? theirs : ours;
  return (their.timeMs - our.timeMs || compareDots(their.dot, our.dot)) > 0 ? theirs : ours;
}

const compareDots = (a: Dot, b: Dot): number => (a[0] === b[0] ? a[1] - b[1] : a[0] < b[0] ? -1 : 1);
