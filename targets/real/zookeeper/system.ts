/** ZooKeeper, with a server on each node. */

import { existsSync } from 'node:fs';
import { addAbortSignal } from 'node:stream';
import { text } from 'node:stream/consumers';
import {
  type ContainerPlan,
  type Endpoint,
  type ImageSource,
  type Placement,
  recoveryAfter,
} from '../../../harness/systems/container-system.ts';
import type { TlsFiles } from '../../../harness/systems/tls.ts';
import type { ServiceName } from '../../../node-contract/service.ts';
import type { Guarantee, TuningParameter } from '../../../node-contract/system.ts';
import { using } from '../connections.ts';
import { defineServer } from '../define-server.ts';
import { openSocket } from '../framed/socket.ts';
import { durable, guaranteeing, never, type Options, type Terms, withoutMessageDelay } from '../guarantees.ts';
import { imageOfJars, jarsIn } from '../java/jars.ts';
import { javaCommand, javaFiles, javaInstallation } from '../java/java.ts';
import { addressOf, clientPort } from './client.ts';
import { openLock } from './lock.ts';
import { openRegister } from './register.ts';
import { Session } from './session.ts';
import { openSet } from './set.ts';

const quorumPort = 2888;
const electionPort = 3888;

const volume = '/data';
const configuration = '/conf/zoo.cfg';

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

/** Kills are tolerated, because a dead leader cannot serve stale reads. */
const afterSync: Terms = {
  under: [...withoutMessageDelay, 'kill', 'lose-unfsynced'],
  except: 'sync does not consult a quorum, so a deposed leader may still serve reads',
};
const plain = never('a server serves reads from its local state, which may be stale');

function guaranteesWith({ reads }: Options, service?: ServiceName, isBalanced = false): readonly Guarantee[] {
  const fresh = service === 'lock' ? durable : reads === 'plain' ? plain : afterSync;
  return [
    ...guaranteeing(fresh, ...freshReadCheckers),
    // Behind a load balancer, a client may start a new session on a server that is further behind.
    { property: 'causal', ...(isBalanced ? fresh : durable) },
    ...guaranteeing(durable, ...monotonicReadCheckers),
  ];
}

const snapCount: TuningParameter = {
  name: 'snap-count',
  summary: 'the most transactions between two snapshots, each of which starts a new log file',
  default: 100_000,
  min: 50,
  max: 1_000_000,
};

const maxBatchSize: TuningParameter = {
  name: 'max-batch-size',
  summary: 'the most transactions that one sync of the log covers',
  default: 1000,
  min: 1,
  max: 10_000,
};

export const zookeeper = defineServer({
  name: 'zookeeper',
  summary: 'ZooKeeper: registers, sets, and locks, replicated by Zab.',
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
  ],
  tuningParameters: [snapCount, maxBatchSize],
  guaranteesWith,
  sizes: [3, 5],
  clientPorts: [clientPort],
  peerPorts: [quorumPort, electionPort],
  // A server that is looking for a leader backs off between its notifications.
  recoveryMs: recoveryAfter({ maxNotificationInterval: 60_000 }),
  plan,
  version: async (endpoint, signal) => (await statusOf(endpoint, signal)).version,
  ready: async (endpoint, signal) => (await statusOf(endpoint, signal)).role !== 'looking',
  async status(endpoint, signal) {
    const { role, zxid } = await statusOf(endpoint, signal);
    return { role, term: Number(zxid >> 32n), primary: role === 'leader' };
  },
  async settled(endpoints, signal) {
    const all = await Promise.all(endpoints.map((endpoint) => statusOf(endpoint, signal)));
    await Promise.all(endpoints.map(catchUp));
    return all.filter(({ role }) => role === 'leader').length === 1;
  },
  clients: { register: openRegister, set: openSet, lock: openLock },
});

/** Resolves when a server has caught up with its leader. Opening the session also proves that there is a quorum. */
const catchUp = (endpoint: Endpoint): Promise<void> =>
  using(Session.open(addressOf(endpoint)), (session) => session.sync('/'));

/** Queries a server with the four-letter command `srvr`. */
async function statusOf(endpoint: Endpoint, signal: AbortSignal) {
  const socket = addAbortSignal(signal, await openSocket(addressOf(endpoint)));
  socket.write('srvr');
  const answer = await text(socket);
  return {
    version: /^Zookeeper version: ([\d.]+)/m.exec(answer)?.[1],
    /** `leader`, `follower`, or `looking` during an election. */
    role: /^Mode: (\w+)/m.exec(answer)?.[1] ?? 'looking',
    /** The id of the last transaction. Its high 32 bits are the leader's epoch. */
    zxid: BigInt(/^Zxid: (\w+)/m.exec(answer)?.[1] ?? 0),
  };
}

const numberOf = (id: string): string => id.slice(1);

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

function plan({ id, members, tls, options, programDir }: Placement): ContainerPlan {
  const transactions = Number(options[snapCount.name] ?? snapCount.default);
  const settings = [
    // The timeouts from the documentation's example and the official image.
    ...['tickTime=2000', 'initLimit=5', 'syncLimit=2'],
    `dataDir=${volume}`,
    `snapCount=${transactions}`,
    `maxBatchSize=${options[maxBatchSize.name] ?? maxBatchSize.default}`,
    // In kilobytes. Frequent snapshots would fill the disk with log files of the default size, 64 MB.
    `preAllocSize=${Math.min(65_536, transactions)}`,
    ...(tls === undefined ? [`clientPort=${clientPort}`] : tlsSettings(tls)),
    // All clients share one address, and the default limit is 60 connections per address.
    'maxClientCnxns=0',
    'admin.enableServer=false',
    ...members.map((member) => `server.${numberOf(member.id)}=${member.address}:${quorumPort}:${electionPort}`),
  ];
  const selected = programDir && jarsIn(programDir, 'zookeeper');
  // The official image has its jars in a folder with the version in its name.
  const classpath = `/conf:${selected ? `${selected}/*` : `$(echo /apache-zookeeper-*/lib)/*:${neededJars.join(':')}`}`;
  const main = `"$@" org.apache.zookeeper.server.quorum.QuorumPeerMain ${configuration}`;
  return {
    image: selected ? imageOfJars({ system: 'zookeeper', jars: selected, official, programDir }) : image(),
    entrypoint: ['sh', '-c', javaCommand(main, { classpath, heapMb: 256, volume })],
    files: { [configuration]: `${settings.join('\n')}\n`, [`${volume}/myid`]: `${numberOf(id)}\n` },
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
