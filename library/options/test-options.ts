/** The rows of the option table that describe a test. The key of each row is its field in the library. */

import { capabilitiesOf } from '../../harness/capabilities.ts';
import { asTyped } from '../../harness/diagnostics/as-typed.ts';
import { orList } from '../../harness/diagnostics/did-you-mean.ts';
import { balancePolicies, defaultSpec, nemesisBudgets, runtimeNames, type TestSpec } from '../../harness/spec.ts';
import { selectors } from '../../nemesis/node-selectors.ts';
import { partitionNames, restarts } from '../../nemesis/options.ts';
import type { OptionDefinition, OptionTable } from './definition.ts';
import * as types from './value-types.ts';

type Misuse = NonNullable<OptionDefinition['misuse']>;

const needsNemesis =
  (subject: string, ...nemeses: readonly string[]): Misuse =>
  ({ nemesis }) =>
    nemeses.some((name) => nemesis.includes(name))
      ? undefined
      : `is about ${subject}: add --nemesis ${nemeses.join(' or ')}`;

/** Maelstrom accepts the options of every workload, so a test of a program does too. */
const needsWorkload =
  (subject: string, workloads: readonly string[], alsoAccepted: readonly string[] = []): Misuse =>
  ({ workload, program }) =>
    program !== undefined || [...workloads, ...alsoAccepted].includes(workload)
      ? undefined
      : `is about ${subject}: add --workload ${workloads.join(' or ')}`;

const needsDocker = ({ runtime }: TestSpec): string | undefined =>
  runtime === 'docker' ? undefined : 'is about containers: add --runtime docker';

const transactional = ['list-append', 'rw-register'];
const defaults = defaultSpec('', '', 0);
const programNodesMax = 1000;

const everyTest = ['test', 'bin', 'explore', 'scorecard'] as const;

/** The workloads check the exact ranges. */
const ofTransactions = {
  type: types.integer('a count', 0, 1e9),
  group: 'What to test',
  commands: ['test', 'bin', 'scorecard'],
  goesTo: 'spec.options',
  misuse: needsWorkload('transactions', transactional),
} as const;

const aim = {
  type: types.names,
  group: 'Faults',
  commands: ['test', 'bin', 'explore'],
  goesTo: 'spec.options',
} as const;

export const testOptions = {
  bin: {
    flags: '--bin <file>',
    type: types.text,
    group: 'What to test',
    help: 'the program that is a node',
    commands: ['bin'],
    goesTo: 'spec',
  },
  config: {
    flags: '--config <file>',
    type: types.text,
    group: 'What to test',
    help: 'a file with targets, workloads, and nemeses of your own (default: ftest.config.ts, .mts, .js, or .mjs, if here)',
    commands: ['test', 'explore', 'scorecard', 'worker', 'check', 'shrink', 'replay', 'playground', 'list', 'doctor'],
    variants: {
      check: { group: 'What it is', help: 'a file with workloads and models of your own (default: as for a run)' },
      shrink: { help: 'the file that the target comes from (default: the one the run names)' },
      replay: { help: 'the file that the target comes from (default: the one the run names)' },
      playground: { help: 'the file that the target comes from (default: the one the run names)' },
    },
    goesTo: 'spec',
  },
  workload: {
    flags: '--workload <name>',
    type: types.text,
    group: 'What to test',
    help: 'what clients do (default: the one the target names)',
    commands: [...everyTest, 'check'],
    variants: {
      bin: { flags: '-w, --workload <name>', help: 'what clients do', default: 'lin-kv' },
      scorecard: {
        type: types.oneOf(transactional),
        group: 'Scorecard',
        help: 'transactions on lists or on registers',
        default: 'list-append',
      },
      check: { group: 'What it is', help: 'what was done (default: found by the ops; a run knows its own)' },
    },
    goesTo: 'spec',
    isExplored: true,
  },
  bug: {
    flags: '--bug <name>',
    type: types.text,
    group: 'What to test',
    help: `enable one of the target's built-in bugs; ${asTyped('ftest list bugs')} lists them`,
    commands: ['test', 'explore', 'scorecard'],
    goesTo: 'spec',
  },
  values: {
    flags: '--values <which>',
    type: types.oneOf(['small', 'distinct']),
    group: 'What to test',
    help: 'values that the register workload writes: small or distinct',
    commands: ['test', 'bin', 'explore'],
    goesTo: 'spec.options',
    isExplored: true,
  },
  keyCount: {
    ...ofTransactions,
    flags: '--key-count <n>',
    help: 'keys in use at a time: of transactions (default: 10), logs (4), causal (5), or 1 register',
    misuse: needsWorkload('transactions', transactional, ['register', 'kafka', 'causal']),
  },
  reads: {
    flags: '--reads <percent>',
    type: types.numberBetween('a percentage', 0, 100),
    group: 'What to test',
    help: 'of the ops on registers, how many are reads (default: 50)',
    commands: ['test', 'explore'],
    goesTo: 'spec.options',
    isExplored: true,
    misuse: needsWorkload('registers', ['register']),
  },
  keyDist: {
    ...ofTransactions,
    flags: '--key-dist <name>',
    type: types.oneOf(['exponential', 'uniform', 'zipf']),
    help: 'how likely each key is: exponential, uniform, or zipf',
  },
  keyDistBase: {
    ...ofTransactions,
    flags: '--key-dist-base <n>',
    help: 'with exponential keys, how much more likely each key is than the previous one (default: 2)',
  },
  minTxnLength: {
    ...ofTransactions,
    flags: '--min-txn-length <n>',
    help: 'micro-ops in a transaction, at least (default: 1)',
  },
  maxTxnLength: {
    ...ofTransactions,
    flags: '--max-txn-length <n>',
    help: 'micro-ops in a transaction, at most (default: 4)',
  },
  maxWritesPerKey: {
    ...ofTransactions,
    flags: '--max-writes-per-key <n>',
    help: 'writes to a key before a fresh one takes its place (default: 32)',
    variants: {
      bin: { help: 'writes to a key, or messages to a log, before a fresh one takes its place (default: 16)' },
    },
  },
  runtime: {
    flags: '--runtime <name>',
    type: types.oneOf(runtimeNames),
    group: 'What to test',
    help: `where the nodes run: ${orList(runtimeNames)} (default: sim; for services docker, or process where no image is named)`,
    commands: ['test', 'scorecard'],
    goesTo: 'spec',
  },
  nodes: {
    flags: '--nodes <n>',
    type: types.integer('nodes', 1, 99),
    group: 'What to test',
    help: 'nodes in the cluster (default: 5, or what the target names first)',
    commands: everyTest,
    variants: {
      bin: {
        flags: '--nodes <names>',
        type: types.programNodes(programNodesMax),
        help: 'their names, such as n1,n2; or how many (default: n1 to n5)',
      },
    },
    goesTo: 'spec',
    isExplored: true,
  },
  nodeCount: {
    flags: '--node-count <n>',
    type: types.integer('nodes', 1, programNodesMax),
    group: 'What to test',
    help: 'nodes, which are called n0, n1, …',
    commands: ['bin'],
    goesTo: 'spec',
  },
  node: {
    flags: '-n, --node <name>',
    type: types.nodeNames,
    group: 'What to test',
    help: 'the name of one node; may be repeated',
    commands: ['bin'],
    goesTo: 'spec',
  },
  nodesFile: {
    flags: '--nodes-file <file>',
    type: types.text,
    group: 'What to test',
    help: 'a file with the name of one node on each line',
    commands: ['bin'],
    goesTo: 'spec',
  },
  topology: {
    flags: '--topology <name>',
    type: types.text,
    group: 'What to test',
    help: 'the neighbours that broadcast suggests: grid, line, total, tree2, tree3, or tree4 (default: grid)',
    commands: ['bin'],
    goesTo: 'spec.options',
  },
  consistencyModels: {
    flags: '--consistency-models <names>',
    type: {
      ...types.joined,
      // Maelstrom's users write an EDN vector of keywords.
      parse: (given, label, previous?: string) =>
        types.joined.parse(given.replaceAll(/[\s:[\]]/g, ''), label, previous),
    },
    group: 'What to test',
    help: 'what transactions must be, separated by commas (default: strict-serializable)',
    commands: ['bin'],
    goesTo: 'spec.options',
  },
  targetOption: {
    flags: '--target-option <choices>',
    type: types.joined,
    group: 'What to test',
    help: `thresholds and choices of the target: name=value, separated by commas; ${asTyped('ftest list targets')} shows all`,
    commands: ['test', 'explore', 'scorecard'],
    goesTo: 'spec.options',
  },
  image: {
    flags: '--image <name>',
    type: types.text,
    group: 'What to test',
    help: "the image of the nodes' containers; ftest puts the program of its own nodes into it",
    commands: ['test'],
    goesTo: 'spec.options',
    misuse: needsDocker,
  },
  dockerfile: {
    flags: '--dockerfile <file>',
    type: types.text,
    group: 'What to test',
    help: 'build that image of this file first; its folder is the context',
    commands: ['test'],
    goesTo: 'spec.options',
    misuse: needsDocker,
  },
  tls: {
    flags: '--tls',
    type: types.flag,
    group: 'What to test',
    help: 'speak TLS to a real system, with certificates that are made for the run',
    commands: ['test', 'scorecard'],
    goesTo: 'spec.options',
  },
  keep: {
    flags: '--keep',
    type: types.flag,
    group: 'What to test',
    help: 'keep containers and volumes, and say how to look inside; docker only',
    commands: ['test'],
    goesTo: 'spec',
    misuse: (spec) => needsDocker(spec) && 'needs --runtime docker: elsewhere there is nothing to keep',
  },
  paranoid: {
    flags: '--paranoid',
    type: types.flag,
    group: 'What to test',
    help: 'deep-freeze every message and record, to catch targets that change them; sim only',
    commands: ['test', 'explore'],
    goesTo: 'spec.options',
    misuse: ({ runtime }) =>
      capabilitiesOf(runtime).inProcess ? undefined : 'needs --runtime sim: other runtimes share no objects',
  },
  concurrency: {
    flags: '--concurrency <n>',
    type: types.concurrency,
    group: 'Load',
    help: 'clients at once; 2n means two per node',
    default: '2n',
    commands: everyTest,
    variants: { bin: { default: '1n' } },
    goesTo: 'spec',
    isExplored: true,
  },
  rate: {
    flags: '--rate <ops>',
    type: types.positiveNumber('ops per second', 1e6),
    group: 'Load',
    help: 'ops per second of all clients together',
    default: defaults.rate,
    commands: everyTest,
    variants: {
      bin: {
        type: types.numberBetween('ops per second', 0, 1e6),
        help: 'ops per second of all clients together; 0 for none',
        default: 5,
      },
    },
    goesTo: 'spec',
    isExplored: true,
  },
  balance: {
    flags: '--balance <policy>',
    type: types.oneOf(balancePolicies),
    group: 'Load',
    help: `which node a client asks under load: ${balancePolicies.join(', ')}; the last is a real HAProxy in front of a real system (default: own)`,
    commands: ['test'],
    goesTo: 'spec.options',
  },
  timeLimitMs: {
    flags: '--time-limit <s>',
    type: types.duration(86_400),
    group: 'Load',
    help: 'seconds of load; simulated seconds in sim',
    default: defaults.timeLimitMs,
    commands: everyTest,
    variants: {
      bin: { help: 'seconds of load' },
      scorecard: { group: 'Scorecard', help: 'seconds of load in each run; simulated seconds in sim', default: 20_000 },
    },
    goesTo: 'spec',
    isExplored: true,
  },
  opTimeoutMs: {
    flags: '--op-timeout <s>',
    type: types.duration(3600),
    group: 'Load',
    help: 'seconds to wait for the answer to an op (default: 5)',
    commands: everyTest,
    variants: {
      bin: { help: 'seconds to wait for the answer to an op (default: 5; of lin-kv 1, or ten times the latency)' },
    },
    goesTo: 'spec',
    isExplored: true,
  },
  latencyMs: {
    flags: '--latency <ms>',
    type: { ...types.numberBetween('milliseconds', 0, 60_000), name: 'milliseconds' },
    group: 'Network',
    help: 'mean latency between nodes, in milliseconds (default: 0)',
    commands: ['bin'],
    goesTo: 'spec.options',
  },
  latencyDist: {
    flags: '--latency-dist <name>',
    type: types.oneOf(['constant', 'uniform', 'exponential']),
    group: 'Network',
    help: 'how latencies are distributed: constant, uniform, or exponential (default: constant)',
    commands: ['bin'],
    goesTo: 'spec.options',
  },
  pLoss: {
    flags: '-p, --p-loss <share>',
    type: types.numberBetween('a chance', 0, 1),
    group: 'Network',
    help: 'the chance that a message between nodes is lost, from 0 to 1',
    commands: ['bin'],
    goesTo: 'spec.options',
  },
  nemesis: {
    flags: '--nemesis <names>',
    type: types.names,
    group: 'Faults',
    help: 'which faults, separated by commas; all means partition, packet, kill, pause, and clock (default: none)',
    commands: everyTest,
    variants: {
      scorecard: {
        group: 'Scorecard',
        help: 'a row for each (default: none, each usual one that the runtime can do, and all these together)',
      },
    },
    goesTo: 'spec',
    isExplored: true,
  },
  nemesisIntervalMs: {
    flags: '--nemesis-interval <s>',
    type: types.duration(3600),
    group: 'Faults',
    help: 'average seconds from one change of faults to the next (default: 10, or a quarter of the time limit if less)',
    commands: everyTest,
    goesTo: 'spec',
    isExplored: true,
  },
  nemesisBudget: {
    flags: '--nemesis-budget <which>',
    type: types.oneOf(nemesisBudgets),
    group: 'Faults',
    help: 'damage to disks: recoverable, what nodes can notice, and on a minority; or none, any (default: recoverable)',
    commands: ['test'],
    goesTo: 'spec.options',
  },
  partition: {
    ...aim,
    flags: '--partition <shapes>',
    help: `shapes to draw partitions from (default: all but swizzle): ${partitionNames.join(', ')}; or moments`,
    isExplored: true,
    misuse: needsNemesis('partitions', 'partition'),
  },
  direction: {
    ...aim,
    flags: '--direction <which>',
    type: types.oneOf(['to', 'from', 'both', 'random']),
    help: 'which way partitions cut: to, from, both, or random (default: both)',
    isExplored: true,
    misuse: needsNemesis('partitions', 'partition'),
  },
  kill: {
    ...aim,
    flags: '--kill <aims>',
    help: `which nodes are killed (default: any of these): ${selectors.join(', ')}; or a moment that the target names, such as election`,
    isExplored: true,
    misuse: needsNemesis('kills', 'kill'),
  },
  restart: {
    ...aim,
    flags: '--restart <how>',
    help: `how killed nodes come back: ${restarts.join(', ')} (default: ${restarts[0]})`,
    isExplored: true,
    misuse: needsNemesis('kills', 'kill'),
  },
  pause: {
    ...aim,
    flags: '--pause <aims>',
    help: 'which nodes to pause, with the choices of --kill',
    isExplored: true,
    misuse: needsNemesis('pauses', 'pause'),
  },
  process: {
    ...aim,
    flags: '--process <names>',
    help: 'which process kill-process and pause-process hit, where nodes have several (default: any)',
    commands: ['test'],
    misuse: needsNemesis('processes of a node', 'kill-process', 'pause-process'),
  },
  clock: {
    ...aim,
    flags: '--clock <aims>',
    help: "which nodes' clocks to change, with the choices of --kill",
    commands: ['test'],
    misuse: needsNemesis('clocks', 'clock', 'strobe'),
  },
  upgradeTo: {
    ...aim,
    flags: '--upgrade-to <choices>',
    type: types.joined,
    help: 'what the nemesis upgrade restarts nodes with: bug=NAME or bug=none, image=NAME, or choices as for --target-option',
    commands: ['test', 'bin'],
    misuse: needsNemesis('upgrades', 'upgrade'),
  },
  rollback: {
    ...aim,
    flags: '--rollback',
    type: types.flag,
    help: 'upgrades are also taken back',
    commands: ['test', 'bin'],
    misuse: needsNemesis('upgrades', 'upgrade'),
  },
  schedule: {
    flags: '--schedule <file>',
    type: types.text,
    group: 'Faults',
    help: 'a test and its faults, each at its time; options given here win over those in the file',
    commands: ['test', 'bin'],
    goesTo: 'command',
  },
  maxOutageMs: {
    flags: '--max-outage <s>',
    type: types.duration(86_400),
    group: 'Verdict',
    help: 'invalid if no op succeeds for longer than this, in seconds (default: only reported)',
    commands: ['test', 'bin'],
    goesTo: 'spec.options',
  },
  minOk: {
    flags: '--min-ok <percent>',
    type: types.percent,
    group: 'Verdict',
    help: 'invalid if fewer ops than this succeed under load, in percent (default: only reported)',
    commands: ['test'],
    goesTo: 'spec.options',
  },
  maxLatency: {
    flags: '--max-latency <limits>',
    type: types.latencyLimits,
    group: 'Verdict',
    help: 'invalid if ops take longer, such as p99=200ms or p50=10ms,max=2s (default: only reported)',
    commands: ['test'],
    goesTo: 'spec.options',
  },
  availability: {
    flags: '--availability <share>',
    type: types.availability,
    group: 'Verdict',
    help: 'the share of ops that must be ok, from 0 to 1, or total',
    commands: ['bin'],
    goesTo: 'spec.options',
  },
  settleMs: {
    flags: '--settle <s>',
    type: types.duration(3600),
    group: 'Verdict',
    help: 'seconds without ops before the final reads, so that nodes can converge (default: 10)',
    commands: ['bin'],
    goesTo: 'spec.options',
  },
  strict: {
    flags: '--strict',
    type: types.flag,
    group: 'Verdict',
    help: 'answer unknown instead of valid if the summary lists something as untested',
    commands: ['test', 'bin', 'merge', 'check'],
    variants: {
      merge: { help: 'answer unknown instead of valid if something stayed untested in all runs' },
      check: { group: 'Output', help: 'answer unknown instead of valid unless an order explains the history' },
    },
    goesTo: 'spec.options',
  },
  logStderr: {
    flags: '--log-stderr',
    type: types.flag,
    group: 'Output',
    help: 'show what nodes write to stderr',
    commands: ['bin'],
    goesTo: 'spec.options',
  },
  logNetSend: {
    flags: '--log-net-send',
    type: types.flag,
    group: 'Output',
    help: 'show each message when it is sent',
    commands: ['bin'],
    goesTo: 'spec.options',
  },
  logNetRecv: {
    flags: '--log-net-recv',
    type: types.flag,
    group: 'Output',
    help: 'show each message when it is received',
    commands: ['bin'],
    goesTo: 'spec.options',
  },
} as const satisfies OptionTable;
