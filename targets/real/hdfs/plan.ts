/** Plans HDFS with two name nodes, a quorum of journal nodes, and automatic failover through ZooKeeper. */
import type { Member, NodePlan, Placement } from '../../../harness/systems/server-definition.ts';
import { nodePlan } from '../hadoop/node.ts';
import { commandOf, configuration, keyStore, type Program, type Settings, volume } from '../hadoop/program.ts';
import { dataNodePorts, exitLog, nameNodePort, properties, siteFiles, xml } from '../hadoop/site.ts';

const ports = {
  nameNodeWeb: 9870,
  controller: 8019,
  journal: 8485,
  journalWeb: 8480,
  zookeeper: 2181,
  quorum: 2888,
  election: 3888,
};

export const peerPorts = [nameNodePort, ...dataNodePorts, ...Object.values(ports)];

const service = 'ftest';

/** The defaults range from 10 s to minutes, so most faults would end before HDFS reacted to them. */
const timeoutMs = 4000;

const timeouts: Settings = {
  'ha.zookeeper.session-timeout.ms': timeoutMs,
  'ha.failover-controller.graceful-fence.rpc-timeout.ms': 1000,
  'ha.failover-controller.graceful-fence.connection.retries': 0,
  'ipc.client.connect.timeout': 1000,
  'ipc.client.connect.max.retries.on.timeouts': 3,
  'dfs.client.socket-timeout': timeoutMs,
  'dfs.client.failover.sleep.max.millis': 1000,
  'dfs.client.retry.window.base': 500,
  'dfs.client.retry.interval-ms.get-last-block-length': 500,
  'dfs.client.block.write.locateFollowingBlock.initial.delay.ms': 50,
  'dfs.client.block.write.locateFollowingBlock.retries': 7,
};

const ofRole = (members: readonly Member[], role: string): readonly Member[] =>
  members.filter((member) => member.role === role);

function settingsOf({ members, options, tls }: Placement): Settings {
  const web = tls ? 'https' : 'http';
  const names = ofRole(members, 'name').map(({ id }) => id);
  const allAt = (port: number): readonly string[] => ofRole(members, 'data').map(({ id }) => `${id}:${port}`);
  const addresses = names.flatMap((id) => [
    [`dfs.namenode.rpc-address.${service}.${id}`, `${id}:${nameNodePort}`],
    [`dfs.namenode.${web}-address.${service}.${id}`, `${id}:${ports.nameNodeWeb}`],
  ]);
  return {
    ...timeouts,
    'fs.defaultFS': `hdfs://${service}`,
    'dfs.nameservices': service,
    [`dfs.ha.namenodes.${service}`]: names.join(','),
    ...Object.fromEntries(addresses),
    [`dfs.client.failover.proxy.provider.${service}`]:
      'org.apache.hadoop.hdfs.server.namenode.ha.ConfiguredFailoverProxyProvider',
    'dfs.namenode.shared.edits.dir': `qjournal://${allAt(ports.journal).join(';')}/${service}`,
    'dfs.journalnode.edits.dir': `${volume}/journal`,
    [`dfs.journalnode.${web}-address`]: `0.0.0.0:${ports.journalWeb}`,
    'dfs.http.policy': `${web.toUpperCase()}_ONLY`,
    'dfs.ha.automatic-failover.enabled': true,
    'ha.zookeeper.quorum': allAt(ports.zookeeper).join(','),
    // Fencing by SSH cannot reach a partitioned node. The journal nodes already allow only one writer.
    'dfs.ha.fencing.methods': 'shell(true)',
    // Three data nodes leave no replacement for a failed one, and by default the write would then fail.
    'dfs.client.block.write.replace-datanode-on-failure.min-replication': 2,
    'dfs.datanode.synconclose': options['dfs.datanode.synconclose'],
    'ftest.flush': options.flush,
    'ftest.reads': options.reads,
  };
}

const storesOf = (side: string): string =>
  xml({
    [`ssl.${side}.keystore.location`]: keyStore.path,
    [`ssl.${side}.keystore.password`]: keyStore.password,
    [`ssl.${side}.truststore.location`]: keyStore.path,
    [`ssl.${side}.truststore.password`]: keyStore.password,
  });

const filesOf = (placement: Placement, extra: Settings = {}): Readonly<Record<string, string>> => ({
  ...siteFiles({ ...settingsOf(placement), ...extra }),
  ...(placement.tls && { 'ssl-server.xml': storesOf('server'), 'ssl-client.xml': storesOf('client') }),
});

const programOf = (
  { tls, programDir, isSimulated }: Placement,
  main: string,
  ...sources: readonly string[]
): Program => ({
  system: 'hdfs',
  programDir,
  isSimulated,
  heapMb: 384,
  main,
  tls,
  sources: ['hadoop/Daemons', 'hadoop/Gateway', ...sources],
});

export const plan = (placement: Placement): NodePlan =>
  placement.role === 'name' ? nameHost(placement) : dataHost(placement);

/**
 * The message with which a name node deliberately exits when a majority of journal nodes reject it or do not respond.
 */
const lostJournals = 'failed for required journal';

/** Wraps a bash command so that it restarts after losing its journals. Any other exit counts as a crash of the node. */
export const restartAfterLostJournals = (command: string, log = exitLog): string => `while :; do
: > ${log}
(${command})
code=$?
[[ $(< ${log}) == *'${lostJournals}'* ]] || exit $code
echo 'the name node lost its journals and is restarting'
done`;

function nameHost(placement: Placement): NodePlan {
  const { id, members } = placement;
  const program = programOf(placement, `NameHost ${id === ofRole(members, 'name')[0]?.id}`, 'hdfs/NameHost');
  return {
    ...nodePlan({ systems: ['hdfs'], programs: [program], members, files: filesOf(placement) }),
    command: [restartAfterLostJournals(commandOf(program))],
    restart: 'always',
  };
}

function dataHost(placement: Placement): NodePlan {
  const { id, members } = placement;
  const servers = ofRole(members, 'data').map((member) => member.id);
  const zookeeper: Settings = {
    tickTime: 1000,
    initLimit: 10,
    syncLimit: 4,
    dataDir: volume,
    clientPort: ports.zookeeper,
    'admin.enableServer': false,
    ...Object.fromEntries(servers.map((each, i) => [`server.${i + 1}`, `${each}:${ports.quorum}:${ports.election}`])),
  };
  const sources = ['hadoop/Records', 'hdfs/Appender', 'hdfs/FileService', 'hdfs/DataHost'];
  const program = programOf(placement, `DataHost ${configuration}/zoo.cfg`, ...sources);
  // Data nodes only: a failover controller waits for an entire failover in one RPC.
  const rpcTimeout = { 'ipc.client.rpc-timeout.ms': timeoutMs };
  const files = { ...filesOf(placement, rpcTimeout), 'zoo.cfg': properties(zookeeper) };
  const node = nodePlan({ systems: ['hdfs'], programs: [program], members, files });
  return {
    ...node,
    files: { ...node.files, [`${volume}/myid`]: `${servers.indexOf(id) + 1}\n` },
    command: [commandOf(program)],
    restart: 'always',
  };
}
