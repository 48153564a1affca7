/**
 * The servers' states, from four-letter commands. Unlike the start of a session, those write nothing.
 *
 * @see https://zookeeper.apache.org/doc/r3.8.0/zookeeperAdmin.html#sc_4lw
 */
import { addAbortSignal } from 'node:stream';
import { text } from 'node:stream/consumers';
import type { Endpoint } from '../../../harness/systems/server-definition.ts';
import { openSocket } from '../framed/socket.ts';
import { addressOf } from './client.ts';

export interface ServerStatus {
  readonly version: string | undefined;
  /** `leader`, `follower`, or `looking` during an election. */
  readonly role: string;
  /** The id of the last transaction. Its high 32 bits are the leader's epoch. */
  readonly zxid: bigint;
  readonly znodeCount: number;
}

export async function runCommand(endpoint: Endpoint, command: string, signal: AbortSignal): Promise<string> {
  const socket = addAbortSignal(signal, await openSocket(addressOf(endpoint)));
  socket.write(command);
  return text(socket);
}

export async function statusOf(endpoint: Endpoint, signal: AbortSignal): Promise<ServerStatus> {
  const answer = await runCommand(endpoint, 'srvr', signal);
  const znodeCount = /^Node count: (\d+)\n/m.exec(answer)?.[1];
  return {
    version: /^Zookeeper version: ([\d.]+)/m.exec(answer)?.[1],
    // The count comes last, so an answer without it is incomplete.
    role: (znodeCount && /^Mode: (\w+)/m.exec(answer)?.[1]) ?? 'looking',
    zxid: BigInt(/^Zxid: (\w+)/m.exec(answer)?.[1] ?? 0),
    znodeCount: Number(znodeCount),
  };
}

export const statusesOf = (endpoints: readonly Endpoint[], signal: AbortSignal): Promise<readonly ServerStatus[]> =>
  Promise.all(endpoints.map((endpoint) => statusOf(endpoint, signal)));

/** Until its first transaction, a leader reports the start of its epoch, and its followers may report an earlier zxid. */
export const isStartOfEpoch = (zxid: bigint): boolean => BigInt.asUintN(32, zxid) === 0n;

/** Whether all servers follow one leader, and have applied what it has. */
export function areSettled(all: readonly ServerStatus[]): boolean {
  const leader = all.find(({ role }) => role === 'leader');
  if (leader === undefined || all.some((each) => each !== leader && each.role !== 'follower')) return false;
  const others = new Set(all.map(({ zxid }) => zxid).filter((zxid) => zxid !== leader.zxid));
  if (!isStartOfEpoch(leader.zxid)) return others.size === 0;
  return (
    [...others].every((zxid) => zxid < leader.zxid) && [...others].filter((zxid) => !isStartOfEpoch(zxid)).length <= 1
  );
}
