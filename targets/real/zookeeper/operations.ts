/**
 * The changes that an operator makes to a live ensemble through its client port. None of them weakens a guarantee.
 *
 * @see https://zookeeper.apache.org/doc/r3.8.0/zookeeperQuotas.html
 * @see https://zookeeper.apache.org/doc/r3.8.0/zookeeperReconfig.html
 */
import { randomInt } from 'node:crypto';
import type { Endpoint, SystemOperation } from '../../../harness/systems/server-definition.ts';
import { usingUntil } from '../connections.ts';
import { addressOf } from './client.ts';
import { isRefused, Session } from './session.ts';

/** A server starts with the first port, and `reconfigure` switches between the two. */
export const quorumPorts = [2888, 2889] as const;

export const serverNumberOf = (id: string): string => id.slice(1);

const inSession =
  (work: (session: Session, endpoint: Endpoint) => Promise<void>): SystemOperation['run'] =>
  (endpoint, signal) =>
    usingUntil(signal, Session.open(addressOf(endpoint)), async (session) => {
      await work(session, endpoint);
      // A reconfiguration may have closed the connection.
      await session.end().catch(() => {});
    });

export const operations: readonly SystemOperation[] = [
  {
    name: 'set-acl',
    summary: "Gives one of the workload's znodes another ACL that still allows everything.",
    run: inSession(async (session) => session.setAcl(await randomZnode(session), `127.0.0.${randomInt(1, 9)}`)),
  },
  {
    name: 'set-quota',
    summary: "Sets a soft quota on one of the workload's znodes, or removes it.",
    run: inSession(toggleQuota),
  },
  {
    name: 'reconfigure',
    summary: "Changes the server's quorum port, which makes a leader hand over. Needs the option reconfig=true.",
    nodesMin: 2,
    run: inSession(switchQuorumPort),
  },
];

async function randomZnode(session: Session): Promise<string> {
  const names = (await session.children('/')).filter((name) => name !== 'zookeeper');
  if (names.length === 0) throw new Error('the workload has not created a znode yet');
  return `/${names[randomInt(names.length)]}`;
}

/** Writes the znodes of the commands `setquota` and `delquota`. */
async function toggleQuota(session: Session): Promise<void> {
  const quota = `/zookeeper/quota${await randomZnode(session)}`;
  const [limits, usage] = [`${quota}/zookeeper_limits`, `${quota}/zookeeper_stats`];
  if (await isRefused('nodeExists', session.create(quota))) {
    for (const path of [limits, usage, quota]) await isRefused('noNode', session.delete(path));
    return;
  }
  await session.create(limits, { data: 'count=1000000,bytes=-1' });
  await session.create(usage, { data: 'count=0,bytes=0' });
}

async function switchQuorumPort(session: Session, { node }: Endpoint): Promise<void> {
  const { data } = await session.get('/zookeeper/config');
  const line = data.split('\n').find((each) => each.startsWith(`server.${serverNumberOf(node)}=`));
  if (line === undefined) throw new Error(`the configuration does not list ${node}`);
  const [from, to] = line.includes(`:${quorumPorts[0]}:`) ? quorumPorts : quorumPorts.toReversed();
  await session.reconfigure(line.replace(`:${from}:`, `:${to}:`));
}
