/** The rows of the option table that describe a test. The key of each row is its field in the library. */

import { asTyped } from '../../harness/diagnostics/as-typed.ts';
import { orList } from '../../harness/diagnostics/did-you-mean.ts';
import {
  balancePolicies,
  type OptionField,
  specOptions,
  specOptionTypes,
  workloadsWithReadShare,
} from '../../harness/options/spec-options.ts';
import * as types from '../../harness/options/value-types.ts';
import { pauseBetweenRoundsMs } from '../../harness/parts/recovery-phases.ts';
import { capabilitiesOf } from '../../harness/spec/capabilities.ts';
import { defaultSpec, runtimeNames, type TestSpec } from '../../harness/spec/spec.ts';
import { canStartCold } from '../../harness/systems/server-definition.ts';
import type { TestedSystem } from '../../harness/systems/target-kind.ts';
import { selectors } from '../../nemesis/node-selectors.ts';
import { partitionNames, restarts } from '../../nemesis/options.ts';
import type { OptionDefinition, OptionTable } from './definition.ts';

type Misuse = NonNullable<OptionDefinition['misuse']>;

const needsNemesis =
  (subject: string, ...nemeses: readonly string[]): Misuse =>
  ({ nemesis }) =>
    nemeses.some((name) => nemesis.includes(name))
      ? undefined
      : `applies to ${subject}: add --nemesis ${nemeses.join(' or ')}`;

/** Maelstrom accepts the options of every workload, so a test of a program does too. */
const needsWorkload =
  (subject: string, workloads: readonly string[], alsoAccepted: readonly string[] = []): Misuse =>
  ({ workload, program }) =>
    program !== undefined || [...workloads, ...alsoAccepted].includes(workload)
      ? undefined
      : `applies to ${subject}: add --workload ${workloads.join(' or ')}`;

const needsDocker = ({ runtime }: TestSpec): string | undefined =>
  runtime === 'docker' ? undefined : 'applies to containers: add --runtime docker';

const needsContainers: Misuse = (spec, system) =>
  spec.runtime === 'sim' && system?.kind === 'server' ? undefined : needsDocker(spec);

const transactional = ['list-append', 'rw-register'];
const defaults = defaultSpec('', '', 0);
const programNodesMax = 1000;

const allTestCommands = ['test', 'bin', 'explore', 'scorecard'] as const;

const transactionOption = {
  group: 'Workload',
  commands: allTestCommands,
  misuse: needsWorkload('transactions', transactional),
} as const;

const stackOption = { group: 'Target', commands: ['test', 'explore', 'races'] } as const;

const faultOption = { group: 'Faults', commands: ['test', 'bin', 'explore'] } as const;

export const defaultProgramWorkload = 'lin-kv';

/** The options of Maelstrom that `explore` also takes. */
const programOption = {
  commands: ['bin', 'explore'],
  misuse: ({ program }: TestSpec) => (program === undefined ? 'applies only to a program: add --bin' : undefined),
} as const;

/** An option in `TestSpec.options` has its type in `specOptionTypes`. Any other sets a field of the spec. */
type StoredRow = Omit<OptionDefinition, 'type'>;

const rows = {
  bin: {
    flags: '--bin <file>',
    type: types.text,
    group: 'Target',
    help: 'the program to run as each node',
    commands: ['bin', 'explore'],
    variants: {
      explore: {
        help: 'explore this Maelstrom program instead of a target',
      },
    },
  },
  config: {
    flags: '--config <file>',
    type: types.text,
    group: 'Target',
    help: 'the config file or cluster file (default: ftest.config.ts, .mts, .js, .mjs, or ftest.cluster.yaml)',
    commands: [
      'test',
      'explore',
      'scorecard',
      'worker',
      'check',
      'shrink',
      'replay',
      'playground',
      'list',
      'doctor',
      'races',
      'record',
    ],
    variants: {
      check: { group: 'History', help: 'the config file with custom workloads and models (default: ftest.config.ts)' },
      shrink: { help: 'the config file that defines the target (default: the one recorded in the run)' },
      replay: { help: 'the config file that defines the target (default: the one recorded in the run)' },
      playground: { help: 'the config file that defines the target (default: the one recorded in the run)' },
    },
  },
  compose: {
    ...stackOption,
    flags: '--compose <files>',
    help: 'test this Docker Compose stack instead of a target: files separated by commas, or a folder',
    commands: ['test', 'explore', 'races', 'init'],
    variants: { init: { help: 'the Compose files of the stack, separated by commas (default: those in this folder)' } },
  },
  service: {
    ...stackOption,
    flags: '--service <names>',
    help: 'the services of the stack that clients call, each as name or name:port',
    commands: ['test', 'explore', 'races', 'init'],
  },
  profile: { ...stackOption, flags: '--profile <names>', help: 'the Compose profiles to enable' },
  variables: {
    ...stackOption,
    commands: ['test', 'explore'],
    flags: '--variables <names>',
    help: 'the variables that the Compose files must get from the shell or .env (default: those that are set)',
  },
  allowNetwork: {
    ...stackOption,
    commands: ['test', 'explore'],
    flags: '--allow-network',
    help: "let the stack's containers connect to outside addresses",
  },
  workload: {
    flags: '--workload <name>',
    type: types.text,
    group: 'Workload',
    help: "the ops that clients perform, and their checkers (default: the target's default)",
    commands: [...allTestCommands, 'check', 'init', 'races'],
    variants: {
      races: { help: "the scenario whose requests are raced (default: all of the target's scenarios)" },
      init: { help: "the workload of the stack's client: register or tasks (default: register)" },
      bin: {
        flags: '-w, --workload <name>',
        help: 'the ops that clients perform, and their checkers',
        default: defaultProgramWorkload,
      },
      explore: { flags: '-w, --workload <name>' },
      scorecard: {
        type: types.oneOf(transactional),
        group: 'Scorecard',
        help: 'the transactional workload: list-append or rw-register',
        default: 'list-append',
      },
      check: { group: 'History', help: 'the workload that produced the history (default: detected from the ops)' },
    },
    isExplored: true,
  },
  test: {
    flags: '--test <command>',
    group: 'Workload',
    help: 'run this shell command as the scenario, against the address in FTEST_URL; its exit code is the verdict',
    commands: ['test', 'explore', 'races', 'shrink', 'replay', 'worker', 'record'],
    variants: {
      record: { help: 'record this shell command, such as a browser suite, which must use the address in FTEST_URL' },
      races: {
        help: "a shell command that runs your tests against the address in FTEST_URL (default: the target's scenarios)",
      },
      shrink: { help: 'the test command, if the run had one; the stored command is never run' },
      replay: { help: 'the test command, if the run or finding has one; the stored command is never run' },
      worker: { help: 'also accept runs that have this test command' },
    },
  },
  bug: {
    flags: '--bug <name>',
    type: types.text,
    group: 'Target',
    help: `enable one of the target's named bugs; see ${asTyped('ftest list bugs')}`,
    commands: ['test', 'explore', 'scorecard'],
  },
  values: {
    flags: '--values <which>',
    group: 'Workload',
    help: 'the values that the register workload writes: distinct (each once) or small (five values)',
    commands: ['test', 'bin', 'explore'],
    isExplored: true,
  },
  keyCount: {
    ...transactionOption,
    flags: '--key-count <n>',
    isExplored: true,
    help: 'the number of active keys (default: 10 for transactions, 4 for kafka, 5 for causal); 1 selects a single register',
    misuse: needsWorkload('transactions', transactional, ['register', 'kafka', 'causal']),
  },
  reads: {
    flags: '--reads <percent>',
    group: 'Workload',
    help: 'the percentage of ops that are reads of registers, or dequeues (default: 50)',
    commands: ['test', 'explore'],
    isExplored: true,
    misuse: needsWorkload('registers and queues', workloadsWithReadShare),
  },
  overwrites: {
    flags: '--overwrites <percent>',
    group: 'Workload',
    help: 'the percentage of writes that replace the value of an old key, as compactions need (default: 0)',
    commands: ['test', 'explore'],
    isExplored: true,
    misuse: needsWorkload('stores of keys', ['key-value']),
  },
  delivery: {
    flags: '--delivery <guarantee>',
    group: 'Workload',
    help: 'how often each accepted task must take effect: exactly-once (default), at-least-once, or at-most-once',
    commands: ['test', 'explore'],
    misuse: needsWorkload('tasks', ['tasks']),
  },
  keyDist: {
    ...transactionOption,
    flags: '--key-dist <name>',
    help: 'the distribution of keys in transactions: exponential, uniform, or zipf',
  },
  keyDistBase: {
    ...transactionOption,
    flags: '--key-dist-base <n>',
    help: 'the base of the exponential key distribution (default: 2)',
  },
  minTxnLength: {
    ...transactionOption,
    flags: '--min-txn-length <n>',
    help: 'the minimum number of micro-ops in a transaction (default: 1)',
  },
  maxTxnLength: {
    ...transactionOption,
    flags: '--max-txn-length <n>',
    isExplored: true,
    help: 'the maximum number of micro-ops in a transaction (default: 4)',
  },
  maxWritesPerKey: {
    ...transactionOption,
    flags: '--max-writes-per-key <n>',
    isExplored: true,
    help: 'the number of writes after which a key is retired (default: 32)',
    variants: {
      bin: { help: 'the number of writes after which a key or log is retired (default: 16)' },
    },
  },
  runtime: {
    flags: '--runtime <name>',
    type: types.oneOf(runtimeNames),
    group: 'Target',
    help: `where the nodes run: ${orList(runtimeNames)} (default: sim for cluster files, state machines, and targets with databases or stand-ins; docker for other servers with an image; otherwise process)`,
    commands: ['test', 'bin', 'explore', 'scorecard', 'worker', 'races', 'replay'],
    variants: {
      replay: { help: 'the runtime for findings of races; process confirms them with real processes' },
      races: { help: 'where the application runs: sim, or process for real processes (default: sim)' },
      bin: {
        help: 'process or sim (default: sim for a .wasm file, otherwise process)',
      },
      explore: {
        help: "where the nodes run (default: sim if the target can run there, otherwise the target's default)",
      },
      worker: { help: 'also accept runs in real time, in this runtime, which starts servers on this machine' },
    },
  },
  nodes: {
    flags: '--nodes <n>',
    type: types.integer('nodes', 1, 99),
    group: 'Target',
    help: "the number of nodes (default: 5, or the target's first size)",
    commands: [...allTestCommands, 'races'],
    variants: {
      races: { help: 'the number of copies of the application; with two, requests also race across copies' },
      bin: {
        flags: '--nodes <names>',
        type: types.programNodes(programNodesMax),
        help: 'the node names, such as n1,n2, or the number of nodes (default: n1 to n5)',
      },
    },
    isExplored: true,
  },
  nodeCount: {
    flags: '--node-count <n>',
    type: types.integer('nodes', 1, programNodesMax),
    group: 'Target',
    help: 'the number of nodes, which are named n0, n1, and so on',
    ...programOption,
  },
  node: {
    flags: '-n, --node <name>',
    type: types.nodeNames,
    group: 'Target',
    help: 'the name of one node; may be repeated',
    commands: ['bin'],
  },
  nodesFile: {
    flags: '--nodes-file <file>',
    type: types.text,
    group: 'Target',
    help: 'a file with the name of one node on each line',
    commands: ['bin'],
  },
  topology: {
    flags: '--topology <name>',
    group: 'Workload',
    help: 'the topology that the broadcast workload suggests: grid, line, total, tree2, tree3, or tree4 (default: grid)',
    ...programOption,
  },
  consistencyModels: {
    flags: '--consistency-models <names>',
    group: 'Workload',
    help: 'the consistency models that transactions must satisfy, separated by commas (default: strict-serializable)',
    ...programOption,
  },
  targetOption: {
    flags: '--target-option <pairs>',
    group: 'Target',
    help: `options and tuning parameters of the target, as name=value pairs separated by commas; see ${asTyped('ftest list targets TARGET')}`,
    commands: ['test', 'explore', 'scorecard', 'races', 'record'],
  },
  programDir: {
    flags: '--program-dir <dir>',
    group: 'Target',
    help: "test the release that is installed in this folder: an installation's root, its bin folder, or a folder of jars",
    commands: ['test', 'explore', 'scorecard', 'worker', 'replay'],
    variants: {
      worker: { help: 'the installation to use for tests that were started with --program-dir' },
      replay: { help: 'repeat the faults against the release in this folder, for example to check a fix' },
    },
  },
  image: {
    flags: '--image <name>',
    group: 'Target',
    help: 'the container image for the nodes; reference targets need node on its PATH',
    commands: ['test', 'explore', 'races'],
    misuse: needsContainers,
  },
  dockerfile: {
    flags: '--dockerfile <file>',
    group: 'Target',
    help: 'build the image from this Dockerfile, with its folder as the build context',
    commands: ['test', 'explore', 'races'],
    misuse: needsContainers,
  },
  imageArchive: {
    flags: '--image-archive <paths>',
    group: 'Target',
    help: 'OCI layouts or archives of docker save, in which the simulator looks for images before it asks Docker',
    commands: ['test', 'explore', 'races'],
    misuse: ({ runtime }, system) =>
      runtime === 'sim' && system?.kind === 'server' ? undefined : 'applies to servers and stacks with --runtime sim',
  },
  tls: {
    flags: '--tls',
    group: 'Target',
    help: 'connect to the servers over TLS, with certificates generated for the run',
    commands: ['test', 'explore', 'scorecard'],
  },
  keep: {
    flags: '--keep',
    type: types.flag,
    group: 'Target',
    help: 'keep the containers and volumes for inspection (docker only)',
    commands: ['test'],
    misuse: (spec) => needsDocker(spec) && 'needs --runtime docker, because other runtimes have no containers to keep',
  },
  bootSeed: {
    flags: '--boot-seed <n>',
    group: 'Target',
    help: 'the seed until the system is ready; runs with the same boot seed start from one checkpoint',
    commands: ['test'],
    misuse: (spec, system) =>
      needsSimulatedServers(spec, system) ??
      (specOptions(spec).coldStart ? 'cannot be combined with --cold-start' : undefined),
  },
  bootPrepare: {
    flags: '--boot-prepare',
    group: 'Target',
    help: "take the checkpoint of --boot-seed after the scenario's prepare",
    commands: ['test'],
    misuse: needsBootSeed,
  },
  bootRequests: {
    flags: '--boot-requests <n>',
    group: 'Target',
    help: "take the checkpoint of --boot-seed after the scenario's first n requests, or at the first fault if that is earlier",
    commands: ['test'],
    misuse: needsBootSeed,
  },
  bootSupervised: {
    flags: '--boot-supervised',
    group: 'Target',
    help: 'run Node.js programs under the supervisor, so that the checkpoint of --boot-seed includes them',
    commands: ['test'],
    misuse: needsBootSeed,
  },
  supervised: {
    flags: '--supervised',
    group: 'Target',
    help: 'run Node.js programs under the supervisor; ftest adds this if one needs an addon, a worker, or a child process',
    commands: ['test', 'bin', 'explore', 'races'],
    misuse: needsSimulatedPrograms,
  },
  yieldAt: {
    flags: '--yield-at <addresses>',
    group: 'Target',
    help: 'instructions at which a looping thread loses its turn; ftest adds this if a loop without system calls does not end',
    commands: ['test', 'bin', 'explore', 'races'],
    misuse: needsSimulatedPrograms,
  },
  floodLimit: {
    flags: '--flood-limit <calls>',
    group: 'Target',
    help: 'end a simulated run once a server that never pauses has made this many excess calls; 0 removes the limit (default: 200000, or 0 with a schedule)',
    commands: ['test', 'explore'],
    misuse: needsSimulatedPrograms,
  },
  gomaxprocs: {
    flags: '--gomaxprocs <n>',
    group: 'Target',
    help: 'the GOMAXPROCS of simulated Go programs that do not set it; a search chooses 1 for most runs, which is faster',
    commands: ['test', 'explore'],
    misuse: needsSimulatedPrograms,
  },
  startTime: {
    flags: '--start-time <date>',
    group: 'Target',
    help: "the start of simulated time, such as 2026-03-31T09:30Z (default: the target's startTime or 2026-01-01, unless an input is newer)",
    commands: ['test', 'bin', 'explore', 'races'],
    misuse: needsSimulatedPrograms,
  },
  warmUpMs: {
    flags: '--warm-up <s>',
    group: 'Target',
    help: 'the time to wait between the start of simulated programs and the load, as for their first election',
    commands: ['test', 'bin'],
    misuse: needsSimulatedPrograms,
  },
  formationMs: {
    flags: '--formation <s>',
    group: 'Target',
    help: 'the time to wait between the set-up of servers and the load, for a cluster that cannot fail over at once',
    commands: ['test'],
    misuse: (_, system) => (system?.kind === 'server' ? undefined : 'needs a target with servers'),
  },
  coldStart: {
    flags: '--cold-start',
    group: 'Target',
    help: "begin the load and the faults without waiting for the nodes' first start; databases are still awaited",
    commands: ['test'],
    misuse: (spec, system) =>
      canStartCold(spec, system)
        ? undefined
        : 'needs a workload, and servers that ftest starts without Compose or a setUp function',
  },
  paranoid: {
    flags: '--paranoid',
    group: 'Target',
    help: 'deep-freeze every message and record, to detect nodes that mutate them (sim only)',
    commands: ['test', 'explore'],
    misuse: ({ runtime }) =>
      capabilitiesOf(runtime).inProcess
        ? undefined
        : 'needs --runtime sim, because nodes share no objects in other runtimes',
  },
  client: {
    flags: '--client <command>',
    group: 'Clients',
    help: "run this shell command as each client instead of the target's own; it reads ops from stdin and writes outcomes to stdout",
    commands: ['test', 'explore', 'shrink', 'replay'],
    variants: {
      shrink: { help: 'the client command, if the run had one; the stored command is never run' },
      replay: { help: 'the client command, if the test has one; the stored command is never run' },
    },
  },
  concurrency: {
    flags: '--concurrency <n>',
    type: types.concurrency,
    group: 'Clients',
    help: 'the number of concurrent clients; 2n means two per node, and stacks and single servers default to 10',
    default: '2n',
    commands: allTestCommands,
    variants: { bin: { default: '1n' } },
    isExplored: true,
  },
  rate: {
    flags: '--rate <ops>',
    type: types.positiveNumber('ops per second', 1e6),
    group: 'Clients',
    help: 'the total number of ops per second',
    default: defaults.rate,
    commands: allTestCommands,
    variants: {
      bin: {
        type: types.numberBetween('ops per second', 0, 1e6),
        help: 'the total number of ops per second; 0 sends none',
        default: 5,
      },
    },
    isExplored: true,
  },
  burstAt: {
    flags: '--burst-at <times>',
    group: 'Clients',
    help: 'at each of these times, such as 5,12.5, let free clients start an op every millisecond for 20 ms',
    commands: ['test', 'explore'],
    misuse: ({ isScenario }) => isScenario && 'does not apply to a scenario, which makes its own load',
  },
  loadUntilMs: {
    flags: '--load-until <s>',
    group: 'Clients',
    help: 'end the load at this time, while the faults go on, so that no later write repairs their damage',
    commands: ['test'],
    misuse: ({ isScenario }) => isScenario && 'does not apply to a scenario, which makes its own load',
  },
  balance: {
    flags: '--balance <policy>',
    group: 'Clients',
    help: `the load-balancing policy by which clients choose a node: ${balancePolicies.join(', ')} (default: own)`,
    commands: ['test', 'explore'],
  },
  timeLimitMs: {
    flags: '--time-limit <s>',
    type: types.duration(86_400),
    group: 'Clients',
    help: 'the duration of the load, such as 30 or 5m; simulated time in sim. For a scenario, the duration of the faults: by default 2 in sim, otherwise 10',
    default: defaults.timeLimitMs,
    commands: allTestCommands,
    variants: {
      bin: { help: 'the duration of the load, such as 30 or 5m' },
      scorecard: { group: 'Scorecard', help: 'the duration of the load in each run', default: 20_000 },
    },
    isExplored: true,
  },
  opTimeoutMs: {
    flags: '--op-timeout <s>',
    type: types.duration(3600),
    group: 'Clients',
    help: 'how long a client waits for a reply (default: 5)',
    commands: allTestCommands,
    variants: {
      bin: { help: 'how long a client waits for a reply (default: 5; for lin-kv, 1 or ten times the latency)' },
    },
    isExplored: true,
  },
  latencyMs: {
    flags: '--latency <ms>',
    group: 'Network',
    help: 'mean latency between nodes, in milliseconds (default: 0)',
    ...programOption,
  },
  latencyDist: {
    flags: '--latency-dist <name>',
    group: 'Network',
    help: 'the latency distribution: constant, uniform, or exponential (default: constant)',
    ...programOption,
  },
  pLoss: {
    flags: '-p, --p-loss <share>',
    group: 'Network',
    help: 'the probability that a message between nodes is lost, from 0 to 1',
    ...programOption,
  },
  nemesis: {
    flags: '--nemesis <names>',
    type: types.names,
    group: 'Faults',
    help: 'the faults to inject, separated by commas; all means partition, packet, kill, pause, and clock; list nemeses shows the others (default: none)',
    commands: allTestCommands,
    variants: {
      scorecard: {
        group: 'Scorecard',
        help: 'the nemeses to compare, one per row (default: none, each standard nemesis, and all of them together)',
      },
    },
    isExplored: true,
  },
  nemesisIntervalMs: {
    flags: '--nemesis-interval <s>',
    type: types.duration(3600),
    group: 'Faults',
    help: 'the mean time between fault changes (default: 10, or a quarter of the time limit if that is less; real clusters then get time to recover between most faults)',
    commands: allTestCommands,
    isExplored: true,
  },
  faultsUntil: {
    flags: '--faults-until <end>',
    group: 'Faults',
    help: "when a scenario's faults end: at the time-limit, or not before it calls eventually or returns; auto means eventually if it calls prepare (default: time-limit if --time-limit is given, otherwise eventually in explore and auto elsewhere)",
    commands: ['test', 'explore'],
  },
  failoverMs: {
    flags: '--failover <s>',
    group: 'Faults',
    help: 'the time that a real cluster needs to fail over; paced faults and the pauses between final reads scale to it',
    commands: ['test', 'explore'],
    variants: { explore: { help: 'the time that a real cluster needs to fail over (default: measured)' } },
  },
  nemesisBudget: {
    flags: '--nemesis-budget <which>',
    group: 'Faults',
    help: 'the limit on disk damage: recoverable (detectable, on a minority of nodes) or none (no limit) (default: recoverable)',
    commands: ['test'],
  },
  diskModel: {
    flags: '--disk-model <name>',
    group: 'Faults',
    help: "what a server's files keep in a power failure: ext4, xfs, or posix (only what POSIX guarantees) (default: ext4)",
    commands: ['test', 'explore'],
    variants: {
      explore: { help: "what a server's files keep in a power failure: ext4, xfs, or posix (default: ext4 and xfs)" },
    },
    misuse: (_, system) =>
      system?.kind === 'server' ? undefined : 'applies only to the files of servers that ftest starts',
  },
  partition: {
    ...faultOption,
    flags: '--partition <shapes>',
    help: `the partition shapes to choose from: ${partitionNames.join(', ')}; services or roles, such as app:db or db; or triggers (default: all shapes except swizzle)`,
    isExplored: true,
    misuse: needsNemesis('partitions', 'partition'),
  },
  direction: {
    ...faultOption,
    flags: '--direction <which>',
    help: 'which messages a partition blocks: both, or asymmetrically those to or from the isolated nodes, or random (default: both)',
    isExplored: true,
    misuse: needsNemesis('partitions', 'partition'),
  },
  between: {
    ...faultOption,
    flags: '--between <services>',
    help: 'the calls that lost-response, reset, and latency affect, such as app:db, or db for all of its calls (default: any)',
    commands: ['test', 'explore'],
    misuse: needsNemesis('calls between services', 'lost-response', 'reset', 'latency'),
  },
  callerTimeoutMs: {
    flags: '--caller-timeout <s>',
    group: 'Faults',
    help: 'how long your services wait for each other; latency and lost-response just exceed it (default: try 0.5, 1, 2, and 5)',
    commands: ['test', 'explore'],
    misuse: needsNemesis('late responses', 'latency', 'lost-response'),
  },
  kill: {
    ...faultOption,
    flags: '--kill <nodes>',
    help: `which nodes to kill: ${selectors.join(', ')}; a service or role, such as db or service=db; or a trigger, such as election, or for servers log:REGEX, status:ROLE, fsync:N, or in the simulator io:TEXT (default: any selector)`,
    isExplored: true,
    misuse: needsNemesis('kills', 'kill'),
  },
  loseUnfsynced: {
    ...faultOption,
    flags: '--lose-unfsynced <nodes>',
    help: 'which nodes lose power, with the same values as --kill',
    isExplored: true,
    misuse: needsNemesis('power failures', 'lose-unfsynced'),
  },
  restart: {
    ...faultOption,
    flags: '--restart <how>',
    help: `how killed nodes restart: ${restarts.join(', ')} (default: ${restarts[0]})`,
    isExplored: true,
    misuse: needsNemesis('kills', 'kill'),
  },
  pause: {
    ...faultOption,
    flags: '--pause <nodes>',
    help: 'which nodes to pause; takes the same values as --kill',
    isExplored: true,
    misuse: needsNemesis('pauses', 'pause'),
  },
  process: {
    ...faultOption,
    flags: '--process <names>',
    help: 'which processes kill-process and pause-process affect (default: any)',
    commands: ['test', 'explore'],
    misuse: needsNemesis('processes of a node', 'kill-process', 'pause-process'),
  },
  operation: {
    ...faultOption,
    flags: '--operation <names>',
    help: "which of the target's own operations the nemesis operation runs, such as compact (default: each in turn)",
    isExplored: true,
    misuse: needsNemesis('operations', 'operation'),
  },
  clock: {
    ...faultOption,
    flags: '--clock <nodes>',
    help: "which nodes' clocks to change; takes the same values as --kill",
    commands: ['test', 'explore'],
    misuse: needsNemesis('clocks', 'clock', 'strobe'),
  },
  upgradeTo: {
    ...faultOption,
    flags: '--upgrade-to <pairs>',
    help: 'the version that the upgrade nemesis installs: bug=NAME, bug=none, image=NAME, program-dir=DIR, bin=FILE, or target options',
    commands: ['test', 'bin', 'explore'],
    misuse: needsNemesis('upgrades', 'upgrade'),
  },
  rollback: {
    ...faultOption,
    flags: '--rollback',
    help: 'also roll upgrades back',
    commands: ['test', 'bin'],
    misuse: needsNemesis('upgrades', 'upgrade'),
  },
  maxOutageMs: {
    flags: '--max-outage <s>',
    group: 'Verdict',
    help: 'fail the run if no op succeeds for longer than this',
    commands: ['test', 'explore', 'bin'],
  },
  minOk: {
    flags: '--min-ok <percent>',
    group: 'Verdict',
    help: 'fail the run if less than this percentage of ops succeeds under load',
    commands: ['test'],
  },
  maxLatency: {
    flags: '--max-latency <limits>',
    group: 'Verdict',
    help: 'fail the run if latency exceeds these limits, such as p99=200ms or p50=10ms,max=2s',
    commands: ['test'],
  },
  availability: {
    flags: '--availability <share>',
    group: 'Verdict',
    help: 'the fraction of ops that must succeed, from 0 to 1, or total',
    ...programOption,
  },
  audit: {
    flags: '--audit <file>',
    group: 'Verdict',
    help: 'a file of SQL queries that must return no rows, each after a comment "-- always: RULE" or "-- eventually: RULE"',
    commands: ['test', 'explore', 'init', 'races'],
    variants: { init: { help: 'the audit of the stack, which is created unless it exists' } },
    misuse: (_, system) =>
      system?.kind === 'server' || system?.kind === 'existing-cluster'
        ? undefined
        : 'applies only to servers, stacks, and existing clusters: remove it',
  },
  settleMs: {
    flags: '--settle <s>',
    group: 'Verdict',
    help: "the pause between rounds of final reads, so that nodes can converge (default: half of the target's recoveryMs, usually 15)",
    commands: ['test', 'bin', 'explore'],
    variants: { bin: { help: 'the idle time before the final reads, so that nodes can converge (default: 10)' } },
    misuse: (spec, system) =>
      spec.program !== undefined ||
      spec.workload === 'tasks' ||
      specOptions(spec).audit !== undefined ||
      system === undefined ||
      pauseBetweenRoundsMs(spec, system) !== undefined
        ? undefined
        : `has no effect, because ftest can tell when ${system.name} has converged: remove it`,
  },
  settleTimeoutMs: {
    flags: '--settle-timeout <s>',
    group: 'Verdict',
    help: "the time that nodes get to converge or to finish their backlog after recovery (default: the target's recoveryMs, usually 30, or twice --settle; 600 for tasks and audits)",
    commands: ['test', 'explore'],
    misuse: ({ program }) => (program === undefined ? undefined : 'does not apply to a program: use --settle'),
  },
  allowStaleReads: {
    flags: '--allow-stale-reads',
    group: 'Verdict',
    help: 'skip the check of linearizability',
    commands: ['test', 'explore'],
  },
  failOnError: {
    flags: '--fail-on-error',
    group: 'Verdict',
    help: "count a scenario's TypeError or the like as a violation, even if no other run has passed",
    commands: ['test', 'explore'],
  },
  strict: {
    flags: '--strict',
    group: 'Verdict',
    help: 'report unknown instead of valid if coverage is incomplete, or if clients threw errors without a fault',
    commands: ['test', 'bin', 'explore', 'merge', 'check', 'races'],
    variants: {
      races: { help: 'also fail on findings in which only the replies differ' },
      explore: { help: 'treat an error that a client throws before any fault as a finding' },
      merge: { help: 'report unknown instead of valid if the combined coverage is incomplete' },
      check: { group: 'Model', help: 'report unknown instead of valid unless an order that proves validity was found' },
    },
  },
  logStderr: {
    flags: '--log-stderr',
    group: 'Output',
    help: "print the nodes' stderr",
    commands: ['bin'],
  },
  logNetSend: {
    flags: '--log-net-send',
    group: 'Output',
    help: 'print each message when it is sent',
    commands: ['bin'],
  },
  logNetRecv: {
    flags: '--log-net-recv',
    group: 'Output',
    help: 'print each message when it is received',
    commands: ['bin'],
  },
} as const satisfies Record<string, OptionDefinition | StoredRow> & Record<OptionField, StoredRow>;

type Completed<Rows> = {
  readonly [Field in keyof Rows]: Field extends OptionField
    ? Rows[Field] & { readonly type: (typeof specOptionTypes)[Field]; readonly goesTo: 'spec.options' }
    : Rows[Field];
};

export const testOptions = Object.fromEntries(
  Object.entries(rows).map(([field, row]): readonly unknown[] => {
    const type = specOptionTypes[field as OptionField];
    return [field, type === undefined ? { ...row, goesTo: 'spec' } : { ...row, type, goesTo: 'spec.options' }];
  }),
) as Completed<typeof rows> satisfies OptionTable;

function needsSimulatedServers({ runtime }: TestSpec, system: TestedSystem | undefined): string | undefined {
  return runtime === 'sim' && system?.kind === 'server' ? undefined : 'needs servers in the simulator';
}

function needsSimulatedPrograms({ runtime }: TestSpec, system: TestedSystem | undefined): string | undefined {
  return runtime === 'sim' && system?.kind !== 'state-machine'
    ? undefined
    : 'needs servers or a program in the simulator';
}

function needsBootSeed(spec: TestSpec): string | undefined {
  return specOptions(spec).bootSeed === undefined ? 'needs --boot-seed' : undefined;
}
