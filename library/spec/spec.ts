/** Makes a TestSpec of the options of a run. `resolveTest` checks the names of workloads, nemeses, and bugs. */
import { existsSync } from 'node:fs';
import type { RunOptions } from '../../cli/program.ts';
import { isThirdParty, nodesOf } from '../../harness/container-system.ts';
import { runtimesFor } from '../../harness/define-target.ts';
import { BadInput } from '../../harness/diagnostics/bad-input.ts';
import { unknownName } from '../../harness/diagnostics/did-you-mean.ts';
import type { TestedSystem } from '../../harness/program-system.ts';
import type { Registry } from '../../harness/resolved-test.ts';
import { withNodeNames } from '../../harness/roles.ts';
import { type RuntimeName, runtimeNames, type TestSpec, usualNemesisIntervalMs } from '../../harness/spec.ts';
import { commandNames } from '../command-names.ts';
import type { LoadedConfig } from '../config/config.ts';
import { fullTargetName } from '../registry.ts';

/** @param config where the user's own parts come from. */
export async function createSpec(
  targetName: string,
  options: RunOptions,
  seed: number,
  registry: Registry,
  config?: LoadedConfig,
): Promise<TestSpec> {
  const target = registry.targets.get(fullTargetName(targetName));
  if (target === undefined) {
    throw new BadInput(unknownName('target or command', targetName, [...registry.targets.keys(), ...commandNames]));
  }
  const isOwn = config?.targets.includes(target) === true;
  const inContainers = isThirdParty(target);
  const usual = inContainers ? (runtimesFor(target)[0] as RuntimeName) : 'sim';
  const runtime = options.runtime === undefined ? usual : readRuntime(options.runtime);
  if (options.paranoid && runtime !== 'sim')
    throw new BadInput('--paranoid needs --runtime sim: other runtimes share no objects');
  if (options.keep && runtime !== 'docker')
    throw new BadInput('--keep needs --runtime docker: elsewhere there is nothing to keep');
  if (isOwn && !inContainers && runtime === 'docker') {
    throw new BadInput(
      `${target.name} is a state machine of ${config.path}, which the image of the nodes does not contain: choose --runtime sim or process`,
    );
  }
  const workload = options.workload ?? target.defaultWorkload;
  const nemesis = await readNemeses(options.nemesis ?? ['none'], target, runtime, registry);
  const aims = aimOptions(options, nemesis);
  const nodes = options.nodes ?? nodesOf(target);
  const { count, perNode } = options.concurrency;
  const hasPart =
    isOwn ||
    config?.workloads.some(({ name }) => name === workload) ||
    config?.nemeses.some(({ name }) => nemesis.includes(name));
  const spec = {
    target: target.name,
    ...(config === undefined || !hasPart ? {} : { config: config.path }),
    workload,
    nemesis,
    runtime,
    nodes,
    concurrency: perNode ? count * nodes : count,
    rate: options.rate,
    timeLimitMs: options.timeLimit,
    opTimeoutMs: options.opTimeout,
    nemesisIntervalMs: options.nemesisInterval ?? usualNemesisIntervalMs(options.timeLimit),
    seed,
    bug: options.bug ?? null,
    options: {
      ...(options.values === undefined ? {} : { values: options.values }),
      ...keyOptions(options, workload),
      ...(options.balance === undefined ? {} : { balance: options.balance }),
      ...aims,
      ...(options.nemesisBudget === undefined ? {} : { 'nemesis-budget': options.nemesisBudget }),
      ...containerOptions(options, runtime),
      ...(options.targetOption === undefined ? {} : { 'target-option': options.targetOption }),
      ...(options.tls ? { tls: 'true' } : {}),
      ...(options.paranoid ? { paranoid: 'true' } : {}),
      ...(options.maxOutage === undefined ? {} : { 'max-outage': String(options.maxOutage / 1000) }),
      ...(options.minOk === undefined ? {} : { 'min-ok': String(options.minOk) }),
      ...(options.maxLatency === undefined ? {} : { 'max-latency': options.maxLatency }),
      ...(options.strict ? { strict: 'true' } : {}),
    },
  };
  // Schedules name them.
  return withNodeNames(spec, target);
}

/** Options of one nemesis, or of several, each with what it is about. */
const aimed = {
  partition: ['partitions', ['partition']],
  direction: ['partitions', ['partition']],
  kill: ['kills', ['kill']],
  restart: ['kills', ['kill']],
  pause: ['pauses', ['pause']],
  process: ['processes of a node', ['kill-process', 'pause-process']],
  clock: ['clocks', ['clock', 'strobe']],
  'upgrade-to': ['upgrades', ['upgrade']],
  rollback: ['upgrades', ['upgrade']],
} as const;

/** Whom and when faults hit. The nemeses check what the options name. */
export function aimOptions(
  { upgradeTo, ...others }: Pick<RunOptions, 'upgradeTo' | Exclude<keyof typeof aimed, 'upgrade-to'>>,
  nemesis: readonly string[],
): Record<string, string> {
  const options = { ...others, 'upgrade-to': upgradeTo };
  const given = Object.entries(aimed).flatMap(([option, [what, nemeses]]) => {
    const value = options[option as keyof typeof aimed];
    if (value === undefined) return [];
    if (nemeses.some((name) => nemesis.includes(name))) return [[option, [value].flat().join(',')] as const];
    throw new BadInput(`--${option} is about ${what}: add --nemesis ${nemeses.join(' or ')}`);
  });
  return Object.fromEntries(given);
}

/** The images of containers. */
function containerOptions(options: RunOptions, runtime: RuntimeName): Record<string, string> {
  const { image, dockerfile } = options;
  if (image !== undefined && dockerfile !== undefined) {
    throw new BadInput('--image and --dockerfile both say what containers are made of: leave one out');
  }
  const given = { image, dockerfile };
  const known = Object.entries(given).filter((entry): entry is [string, string] => entry[1] !== undefined);
  const [first] = known;
  if (first !== undefined && runtime !== 'docker') {
    throw new BadInput(`--${first[0]} is about containers: add --runtime docker`);
  }
  if (dockerfile !== undefined && !existsSync(dockerfile)) {
    throw new BadInput(`--dockerfile expects a Dockerfile, and there is no file ${dockerfile}`);
  }
  return Object.fromEntries(known);
}

const ofTransactions = ['list-append', 'rw-register'];

/** Options of registers, and of transactions by Elle's names; the workloads check them. */
function keyOptions(options: RunOptions, workload: string): Record<string, string> {
  const given = {
    'key-count': options.keyCount,
    'key-dist': options.keyDist,
    'min-txn-length': options.minTxnLength,
    'max-txn-length': options.maxTxnLength,
    'max-writes-per-key': options.maxWritesPerKey,
  };
  const known = Object.entries(given).filter((entry): entry is [string, string] => entry[1] !== undefined);
  if (options.reads !== undefined && workload !== 'register') {
    throw new BadInput('--reads is about registers: add --workload register');
  }
  if (['register', 'kafka', 'causal'].includes(workload) && known.every(([name]) => name === 'key-count')) {
    return { ...Object.fromEntries(known), ...(options.reads === undefined ? {} : { reads: options.reads }) };
  }
  if (known.length > 0 && !ofTransactions.includes(workload)) {
    throw new BadInput(`--${known[0]![0]} is about transactions: add --workload ${ofTransactions.join(' or ')}`);
  }
  return Object.fromEntries(known);
}

function readRuntime(name: string): RuntimeName {
  const runtime = runtimeNames.find((known) => known === name);
  if (runtime === undefined) throw new BadInput(unknownName('runtime', name, runtimeNames));
  return runtime;
}

/** `none` is no nemesis; `all` is every usual one whose faults the runtime can carry out. */
export async function readNemeses(
  names: readonly string[],
  target: TestedSystem,
  runtime: RuntimeName,
  registry: Registry,
): Promise<readonly string[]> {
  for (const alone of ['none', 'all']) {
    if (names.includes(alone) && names.length > 1) {
      throw new BadInput(`--nemesis ${names.join(',')} contradicts itself: ${alone} stands alone`);
    }
  }
  if (names[0] === 'none') return [];
  if (names[0] !== 'all') return names;
  const host = await registry.runtimes.get(runtime)?.();
  return [...registry.nemeses.values()]
    .filter(({ usual, faults }) => usual && faults.every((fault) => host?.refuses(fault, target) === undefined))
    .map(({ name }) => name);
}
