/** ZooKeeper, with a server on each node. */

import { existsSync } from 'node:fs';
import {
  type ImageSource,
  type NodePlan,
  type Placement,
  recoveryAfter,
} from '../../../harness/systems/server-definition.ts';
import type { TlsFiles } from '../../../harness/systems/tls.ts';
import type { ServiceName } from '../../../node-contract/service.ts';
import type { Guarantee, TuningParameter } from '../../../node-contract/system.ts';
import { defineServer } from '../define-server.ts';
import { durable, guaranteeing, never, type Options, type Terms, withoutMessageDelay } from '../guarantees.ts';
import { imageOfJars, jarsIn } from '../java/jars.ts';
import { javaCommand, javaFiles, javaInstallation } from '../java/java.ts';
import { tunedValue } from '../tuning.ts';
import { clientPort } from './client.ts';
import { digests } from './digest.ts';
import { openLease } from './lease.ts';
import { openLock } from './lock.ts';
import { operations, quorumPorts, serverNumberOf } from './operations.ts';
import { openRegister } from './register.ts';
import { openSet } from './set.ts';
import { areSettled, statusesOf, statusOf } from './status.ts';
import { openTxn } from './txn.ts';

const electionPort = 3888;

const volume = '/data';

const official = 'zookeeper:3.9';

/** Debian's jar folder. ZooKeeper's manifest refers to some of the jars in it. */
const jars = '/usr/share/java';
const neededJars = [
  ...['zookeeper', 'zookeeper-jute', 'slf4j-api', 'slf4j-simple', 'metrics-core', 'snappy-java', 'commons-io'],
  ...['netty-buffer', 'netty-common', 'netty-handler', 'netty-transport', 'netty-transport-native-epoll'],
  ...['netty-codec', 'netty-resolver', 'netty-transport-native-unix-common'],
].map((name) => `${jars}/${name}.jar`);

/** Checkers that require fresh reads. */
const freshReadCheckers = ['linearizable', 'set-full'];
/** Checkers that only require durability and that a server's state never moves backwards. */
const monotonicReadCheckers = ['causal-reverse', 'set', 'lock-ownership', 'recovery', 'convergence'];
/** Checkers of the services whose reads pass through the leader's log. */
const loggedReadCheckers = ['list-append', 'rw-register', 'long-fork', 'lease'];

/** Kills are tolerated, because a dead leader cannot serve stale reads. */
const afterSync: Terms = {
  under: [...withoutMessageDelay, 'kill', 'lose-unfsynced', 'operate'],
  except: 'sync does not consult a quorum, so a deposed leader may still serve reads',
};
const plain = never('a server serves reads from its local state, which may be stale');

function guaranteesWith({ reads }: Options, service?: ServiceName, isBalanced = false): readonly Guarantee[] {
  const fresh = service === 'lock' ? durable : reads === 'plain' ? plain : afterSync;
  return [
    ...guaranteeing(fresh, ...freshReadCheckers),
    // Behind a load balancer, a client may start a new session on a server that is further behind.
    { property: 'causal', ...(isBalanced ? fresh : durable) },
    ...guaranteeing(durable, ...monotonicReadCheckers, ...loggedReadCheckers),
  ];
}

const snapCount: TuningParameter = {
  name: 'snap-count',
  summary: 'the most transactions between two snapshots, each of which starts a new log file',
  default: 100_000,
  min: 2,
  max: 1_000_000,
};

const maxBatchSize: TuningParameter = {
  name: 'max-batch-size',
  summary: 'the most transactions that one sync of the log covers',
  default: 1000,
  min: 1,
  max: 10_000,
};

const snapshotSizePercent: TuningParameter = {
  name: 'snapshot-size-percent',
  summary: "the most log, relative to a snapshot's size, that the leader reads from disk instead of sending a snapshot",
  default: 33,
  min: 0,
  max: 100_000,
};

export const zookeeper = defineServer({
  name: 'zookeeper',
  summary: 'ZooKeeper: registers, transactions, sets, locks, and ephemeral znodes, replicated by Zab.',
  sources: [
    'https://zookeeper.apache.org/doc/r3.8.0/zookeeperProgrammers.html#ch_zkGuarantees',
    'https://zookeeper.apache.org/doc/r3.8.0/recipes.html',
    'https://aphyr.com/posts/291-call-me-maybe-zookeeper',
  ],
  defaultWorkload: 'register',
  options: [
    {
      name: 'reads',
      values: ['sync', 'plain'],
      summary: 'Whether a client calls sync before each read, so that its server catches up with the leader.',
    },
    {
      name: 'reconfig',
      values: ['false', 'true'],
      summary: 'Whether the servers accept dynamic reconfiguration, and so rewrite their configuration files.',
      isExplored: true,
    },
  ],
  tuningParameters: [snapCount, maxBatchSize, snapshotSizePercent],
  guaranteesWith,
  sizes: [3, 5],
  clientPorts: [clientPort],
  peerPorts: [...quorumPorts, electionPort],
  // A server that is looking for a leader backs off between its notifications.
  recoveryMs: recoveryAfter({ maxNotificationInterval: 60_000 }),
  plan,
  version: async (endpoint, signal) => (await statusOf(endpoint, signal)).version,
  ready: async (endpoint, signal) => (await statusOf(endpoint, signal)).role !== 'looking',
  async status(endpoint, signal) {
    const { role, zxid } = await statusOf(endpoint, signal);
    return { role, term: Number(zxid >> 32n), primary: role === 'leader' };
  },
  settled: async (endpoints, signal) => areSettled(await statusesOf(endpoints, signal)),
  digests,
  operations,
  clients: { register: openRegister, set: openSet, lock: openLock, txn: openTxn, lease: openLease },
});

/** Returns the TLS settings for peers and for clients. Client TLS requires Netty. */
const tlsSettings = ({ caFile, keyAndCertFile }: TlsFiles): readonly string[] => [
  `secureClientPort=${clientPort}`,
  'serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory',
  'sslQuorum=true',
  ...['ssl', 'ssl.quorum'].flatMap((side) => [
    `${side}.keyStore.location=${keyAndCertFile}`,
    `${side}.keyStore.type=PEM`,
    `${side}.trustStore.location=${caFile}`,
    `${side}.trustStore.type=PEM`,
  ]),
];

function plan({ id, members, tls, options, programDir }: Placement): NodePlan {
  const transactions = tunedValue(snapCount, options);
  const isDynamic = options.reconfig === 'true';
  const configuration = `${isDynamic ? volume : '/conf'}/zoo.cfg`;
  // A reconfiguration needs each server's line to name its plain client port, so it fails with TLS.
  const suffix = isDynamic && tls === undefined ? `;${clientPort}` : '';
  const settings = [
    // The timeouts from the documentation's example and the official image.
    ...['tickTime=2000', 'initLimit=5', 'syncLimit=2'],
    `dataDir=${volume}`,
    `snapCount=${transactions}`,
    `maxBatchSize=${tunedValue(maxBatchSize, options)}`,
    `snapshotSizeFactor=${tunedValue(snapshotSizePercent, options) / 100}`,
    // In kilobytes. Frequent snapshots would fill the disk with log files of the default size, 64 MB.
    `preAllocSize=${Math.min(65_536, transactions)}`,
    ...(tls === undefined ? [`clientPort=${clientPort}`] : tlsSettings(tls)),
    // All clients share one address, and the default limit is 60 connections per address.
    'maxClientCnxns=0',
    'admin.enableServer=false',
    '4lw.commands.whitelist=srvr,hash',
    // The long sessions of the lease workload must outlast a run.
    'maxSessionTimeout=3600000',
    // Otherwise only a superuser may reconfigure.
    ...(isDynamic ? ['reconfigEnabled=true', 'skipACL=yes'] : []),
    ...members.map(
      (member) => `server.${serverNumberOf(member.id)}=${member.address}:${quorumPorts[0]}:${electionPort}${suffix}`,
    ),
  ];
  const text = `${settings.join('\n')}\n`;
  const selected = programDir && jarsIn(programDir, 'zookeeper');
  // The official image has its jars in a folder with the version in its name.
  const classpath = `/conf:${selected ? `${selected}/*` : `$(echo /apache-zookeeper-*/lib)/*:${neededJars.join(':')}`}`;
  const main = `"$@" org.apache.zookeeper.server.quorum.QuorumPeerMain ${configuration}`;
  return {
    image: selected ? imageOfJars({ system: 'zookeeper', jars: selected, official, programDir }) : image(),
    entrypoint: ['sh', '-c', javaCommand(main, { classpath, heapMb: 256, volume })],
    files: { [configuration]: isDynamic ? { text, once: true } : text, [`${volume}/myid`]: `${serverNumberOf(id)}\n` },
    volumes: [volume],
  };
}

function image(): ImageSource {
  const java = javaFiles();
  if (java === undefined || !existsSync(neededJars[0] as string))
    return { programs: [{ name: 'zookeeper', debianPackage: 'zookeeper' }], official };
  const installation = javaInstallation(neededJars[0] as string, 11);
  return { programs: [{ name: 'sh', debianPackage: 'dash' }], files: [...java, ...neededJars], official, installation };
}
