/**
 * Plans a Spark node. A worker node starts an executor. The driver node runs the master, the driver, and HDFS for the
 * output.
 */
import { dirname } from 'node:path';
import type { NodePlan, Placement } from '../../../harness/systems/server-definition.ts';
import { nodePlan } from '../hadoop/node.ts';
import {
  commandOf,
  configuration,
  jarsFor,
  jvmFlags,
  keyStore,
  type Program,
  type Settings,
  volume,
} from '../hadoop/program.ts';
import { dataNodePorts, nameNodePort, properties, siteFiles } from '../hadoop/site.ts';

const ports = { master: 7077, worker: 7078, driver: 7079, blocks: 7080 };

export const peerPorts = [...Object.values(ports), nameNodePort, ...dataNodePorts];
export const workerWebPort = 8081;

export const committer = 'mapreduce.fileoutputcommitter.algorithm.version';

const driverId = 'driver1';
const master = `spark://${driverId}:${ports.master}`;
const executorLog = `${volume}/executor.log`;

/** The defaults are one or two minutes, so most faults would end before Spark reacted to them. */
const timeouts: Settings = {
  'spark.worker.timeout': 8,
  'spark.executor.heartbeatInterval': '2s',
  'spark.storage.blockManagerHeartbeatTimeoutMs': '8s',
  'spark.network.timeoutInterval': '2s',
  'spark.rpc.io.connectionCreationTimeout': '10s',
  'spark.shuffle.io.connectionTimeout': '8s',
  'spark.shuffle.io.connectionCreationTimeout': '4s',
  'spark.shuffle.io.maxRetries': 1,
  'spark.shuffle.io.retryWait': '1s',
};

const clusterSettings: Settings = {
  ...timeouts,
  'spark.master.rest.enabled': false,
  // By default the application ends after ten consecutive executor failures, and workers back off when registering.
  'spark.deploy.maxExecutorRetries': -1,
  'spark.worker.initialRegistrationRetries': 10_000,
  'spark.worker.maxRegistrationRetries': 10_001,
};

const executorFlags = [
  ...['-XX:+UseSerialGC', '-XX:TieredStopAtLevel=1', '-XX:-UsePerfData', `-Djava.io.tmpdir=${volume}`, jvmFlags],
  `-Dlog4j2.configurationFile=${configuration}/executor-log4j2.properties`,
];

const applicationSettings = (options: Placement['options']): Settings => ({
  'spark.master': master,
  'spark.app.name': 'ftest',
  'spark.ui.enabled': false,
  'spark.driver.port': ports.driver,
  'spark.blockManager.port': ports.blocks,
  // zstd needs a native library that an image built from the host's files lacks.
  'spark.shuffle.mapStatus.compression.codec': 'lz4',
  'spark.executor.memory': '512m',
  'spark.executor.extraJavaOptions': executorFlags.join(' '),
  // Tasks take milliseconds, but by default they wait 3 s for the executor that has their input.
  'spark.locality.wait': 0,
  'spark.speculation': options['spark.speculation'],
  // Allows speculation in a stage of two tasks. By default 90% of the tasks must have finished.
  'spark.speculation.quantile': 0.5,
  [`spark.hadoop.${committer}`]: options[committer],
  'spark.ftest.spread': options.spread,
  'spark.ftest.marker': options.marker,
});

/** The JDK packages that Spark accesses by reflection, and that its launch scripts normally open. */
const openedPackages = [
  'java.lang',
  'java.lang.invoke',
  'java.io',
  'java.net',
  'java.nio',
  'java.util',
  'jdk.internal.ref',
  'sun.nio.ch',
];

const encrypted: Settings = {
  'spark.ssl.rpc.enabled': true,
  'spark.ssl.rpc.protocol': 'TLSv1.3',
  'spark.ssl.rpc.keyStore': keyStore.path,
  'spark.ssl.rpc.keyStorePassword': keyStore.password,
  'spark.ssl.rpc.trustStore': keyStore.path,
  'spark.ssl.rpc.trustStorePassword': keyStore.password,
};

const sparkProgram = (
  { tls, programDir, isSimulated }: Placement,
  main: string,
  settings: Settings = {},
  sources: readonly string[] = [],
): Program => ({
  system: 'spark',
  programDir,
  isSimulated,
  heapMb: 768,
  main: [...openedPackages.map((name) => `--add-opens=java.base/${name}=ALL-UNNAMED`), main].join(' '),
  systemProperties: { ...clusterSettings, ...(tls && encrypted), ...settings },
  sources,
  tls,
});

/** Logs warnings, plus the messages that show which attempts ran and were committed. */
const logging = (appender: Settings): string =>
  properties({
    rootLogger: 'WARN,out',
    ...Object.fromEntries(
      ['deploy', 'scheduler.DAGScheduler', 'scheduler.cluster', 'mapred'].flatMap((name, i) => [
        [`logger.${i}.name`, `org.apache.spark.${name}`],
        [`logger.${i}.level`, 'INFO'],
      ]),
    ),
    'appender.out.name': 'out',
    'appender.out.layout.type': 'PatternLayout',
    'appender.out.layout.pattern': '%p %c{1}: %m%n%ex',
    ...appender,
  });

const files = {
  ...siteFiles({
    'fs.defaultFS': `hdfs://${driverId}:${nameNodePort}`,
    'dfs.replication': 1,
    // Spark closes its files without syncing them.
    'dfs.datanode.synconclose': true,
  }),
  'log4j2.properties': logging({ 'appender.out.type': 'Console' }),
  'executor-log4j2.properties': logging({ 'appender.out.type': 'File', 'appender.out.fileName': executorLog }),
};

function programsOf(placement: Placement): Readonly<Record<string, Program>> {
  const { role, options, isSimulated } = placement;
  if (role === 'worker') {
    const flags = `--port ${ports.worker} --webui-port ${workerWebPort} --cores 2 --memory 512m --work-dir ${volume}/work`;
    return { worker: sparkProgram(placement, `org.apache.spark.deploy.worker.Worker ${flags} ${master}`) };
  }
  const sources = [
    'hadoop/Daemons',
    'hadoop/Gateway',
    'hadoop/Records',
    'spark/Job',
    'spark/JobService',
    'spark/Driver',
  ];
  return {
    driver: sparkProgram(placement, 'Driver', applicationSettings(options), sources),
    hdfs: { system: 'hdfs', isSimulated, heapMb: 384, main: 'Store', sources: ['hadoop/Daemons', 'spark/Store'] },
  };
}

export function plan(placement: Placement): NodePlan {
  const { id, role, members, programDir } = placement;
  const programs = programsOf(placement);
  return {
    ...nodePlan({ systems: ['spark', 'hdfs'], programs: Object.values(programs), members, files }),
    processes: Object.fromEntries(
      Object.entries(programs).map(([name, each]) => [name, { command: [commandOf(each)] }]),
    ),
    environment: {
      SPARK_HOME: dirname(jarsFor({ system: 'spark', programDir })),
      SPARK_CONF_DIR: configuration,
      SPARK_SCALA_VERSION: '2.13',
      SPARK_LOCAL_HOSTNAME: id,
    },
    logFiles: role === 'worker' ? [executorLog] : [],
    restart: 'always',
  };
}
