/** Makes a TestSpec of the options of a run of a program. `resolveTest` checks the names of workloads and nemeses. */
import { accessSync, constants, existsSync, readFileSync, statSync } from 'node:fs';
import { basename, delimiter, join } from 'node:path';
import type { ProgramOptions } from '../../cli/program-options.ts';
import { BadInput } from '../../harness/diagnostics/bad-input.ts';
import { programSystem } from '../../harness/program-system.ts';
import type { Registry } from '../../harness/resolved-test.ts';
import { programDefaults, type TestSpec, usualNemesisIntervalMs } from '../../harness/spec.ts';
import { aimOptions, readNemeses } from './spec.ts';

export async function createProgramSpec(
  options: ProgramOptions,
  args: readonly string[],
  seed: number,
  registry: Registry,
): Promise<TestSpec> {
  const { bin, workload = 'lin-kv' } = options;
  checkProgram(bin);
  const later = /(?:^|,)bin=([^,]+)/.exec(options.upgradeTo ?? '')?.[1];
  if (later !== undefined) checkProgram(later);
  const { nodes, nodeNames } = nodesOf(options);
  const target = basename(bin);
  const program = { bin, args };
  const system = programSystem({ target, workload }, program, []);
  const nemesis = await readNemeses(options.nemesis ?? ['none'], system, 'process', registry);
  const ownOptions = { ...programOptionsOf(options), ...aimOptions(options, nemesis) };
  const usual = programDefaults({ target, workload, seed, nodes, options: ownOptions });
  const { count, perNode } = options.concurrency;
  return {
    ...usual,
    program,
    nemesis,
    ...(nodeNames === undefined ? {} : { nodeNames }),
    concurrency: perNode ? count * nodes : count,
    rate: options.rate,
    timeLimitMs: options.timeLimit,
    opTimeoutMs: options.opTimeout ?? usual.opTimeoutMs,
    nemesisIntervalMs: options.nemesisInterval ?? usualNemesisIntervalMs(options.timeLimit),
    options: ownOptions,
  };
}

function checkProgram(bin: string): void {
  const places = bin.includes('/')
    ? [bin]
    : [bin, ...(process.env.PATH ?? '').split(delimiter).map((folder) => join(folder, bin))];
  const path = places.find((place) => existsSync(place));
  if (path === undefined) throw new BadInput(`--bin expects a program, and there is no ${bin}`);
  if (statSync(path).isDirectory()) throw new BadInput(`--bin expects a program, and ${bin} is a folder`);
  try {
    accessSync(path, constants.X_OK);
  } catch {
    throw new BadInput(
      `${bin} may not be executed: run chmod +x ${bin}, or name what runs it, as in --bin python3 -- ${bin}`,
    );
  }
}

/** As in Maelstrom, `--node-count` wins and begins at n0. The other options add up. */
function nodesOf({ nodes, node = [], nodesFile, nodeCount }: ProgramOptions): Pick<TestSpec, 'nodes' | 'nodeNames'> {
  if (nodeCount !== undefined) {
    return { nodes: nodeCount, nodeNames: Array.from({ length: nodeCount }, (_, i) => `n${i}`) };
  }
  const names = [...namesInFile(nodesFile), ...(typeof nodes === 'object' ? nodes : []), ...node];
  if (names.length === 0) return { nodes: typeof nodes === 'number' ? nodes : 5 };
  if (typeof nodes === 'number') {
    throw new BadInput(`--nodes ${nodes} is a number of nodes, so it cannot be combined with --node or --nodes-file`);
  }
  const wrong = names.find((name) => !/^[A-Za-z0-9_.:-]+$/.test(name) || name.startsWith('c'));
  if (wrong !== undefined) {
    throw new BadInput(
      `expected node names such as n1, made of letters and digits and without a c in front, which marks a client; got ${JSON.stringify(wrong)}`,
    );
  }
  const repeated = names.find((name, i) => names.indexOf(name) < i);
  if (repeated !== undefined) throw new BadInput(`the node ${repeated} is named twice`);
  return { nodes: names.length, nodeNames: names };
}

function namesInFile(path: string | undefined): readonly string[] {
  if (path === undefined) return [];
  let text: string;
  try {
    text = readFileSync(path, 'utf8');
  } catch (error) {
    throw new BadInput(`--nodes-file cannot read ${path}: ${(error as Error).message}`);
  }
  const names = text.split(/\s+/).filter((name) => name !== '');
  if (names.length === 0) throw new BadInput(`--nodes-file expects one node name on each line, but ${path} is empty`);
  return names;
}

/** By the names that they have on the command line. What does not concern the workload is of no consequence. */
function programOptionsOf(options: ProgramOptions): Record<string, string> {
  const given = {
    topology: options.topology,
    'consistency-models': options.consistencyModels?.replaceAll(/[\s:[\]]/g, ''),
    availability: options.availability,
    latency: options.latency,
    'latency-dist': options.latencyDist,
    'p-loss': options.pLoss,
    values: options.values,
    'key-count': options.keyCount,
    'key-dist': options.keyDist,
    'min-txn-length': options.minTxnLength,
    'max-txn-length': options.maxTxnLength,
    'max-writes-per-key': options.maxWritesPerKey,
    'max-outage': options.maxOutage === undefined ? undefined : options.maxOutage / 1000,
    settle: options.settle === undefined ? undefined : options.settle / 1000,
    strict: options.strict,
    'log-stderr': options.logStderr,
    'log-net-send': options.logNetSend,
    'log-net-recv': options.logNetRecv,
  };
  return Object.fromEntries(
    Object.entries(given).flatMap(([name, value]) => (value === undefined ? [] : [[name, String(value)]])),
  );
}
