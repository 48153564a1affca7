/**
 * `npm run campaign -- TARGET`: runs a correct target under faults with many seeds. Each seed determines the cluster
 * size, the nemesis interval, and the load. Every run must be valid or show only a known limitation, and the campaign must
 * reach all of the target's coverage points.
 *
 * Exits with 1 if a run was invalid, 2 if a run was unknown or a coverage point was missed, 254 for bad arguments, and
 * 255 if a run threw.
 */
import { availableParallelism } from 'node:os';
import { parseArgs } from 'node:util';
import { exitCodes } from '../../cli/exit.ts';
import { createRegistry } from '../../engine/registry.ts';
import { startRunPool } from '../../engine/runs/run-pool.ts';
import { BadInput } from '../../harness/diagnostics/bad-input.ts';
import { unknownName } from '../../harness/diagnostics/did-you-mean.ts';
import { duration, integer, names } from '../../harness/options/value-types.ts';
import { isKnownLimitation } from '../../harness/parts/guarantees.ts';
import { type Results, reproduceCommand } from '../../harness/results/results.ts';
import { beginsFault, type FaultName } from '../../harness/spec/fault.ts';
import { defaultSpec, type TestSpec } from '../../harness/spec/spec.ts';
import { type Random, randomStream } from '../../harness/support/random.ts';
import type { NodeSystem } from '../../node-contract/system.ts';
import { simRuntime } from '../../runtime/sim/timed/runtime.ts';
import { targets } from '../../targets/reference/index.ts';
import { type CampaignSummary, campaignTables, missedCoveragePoints } from './campaign-tables.ts';
import { measured, writeMeasured } from './measured.ts';
import { Tally } from './tally.ts';

const progressMs = 10_000;

interface Campaign {
  readonly system: NodeSystem;
  readonly runs: number;
  /** The first of `runs` consecutive seeds. */
  readonly seed: number;
  /** Nemesis names. With `['promised']`, each run picks up to three nemeses that the target tolerates. */
  readonly nemesis: readonly string[];
  /** Cluster sizes, from which each run picks one. */
  readonly nodes: readonly number[];
  readonly opTimeoutsMs: readonly number[];
  /** A workload name. With `all`, each run picks one that the target supports. */
  readonly workload: string;
  readonly timeLimitMs: number;
  readonly write: boolean;
}

function readArguments(args: readonly string[]): Campaign {
  const { values, positionals } = parseArgs({
    args: [...args],
    allowPositionals: true,
    options: {
      runs: { type: 'string', default: '1000' },
      seed: { type: 'string', default: '1' },
      nemesis: { type: 'string', default: 'partition,kill,pause,clock' },
      nodes: { type: 'string', default: defaultNodes },
      'op-timeout': { type: 'string', default: defaultOpTimeout },
      workload: { type: 'string' },
      'time-limit': { type: 'string', default: '60' },
      write: { type: 'boolean', default: false },
    },
  });
  const system = targets.get(positionals[0] ?? '');
  if (system === undefined || positionals.length > 1) {
    throw BadInput.invalidValue(
      `expected one target (${[...targets.keys()].join(', ')}), got "${positionals.join(' ')}"`,
    );
  }
  const workload = values.workload ?? system.defaultWorkload;
  if (workload !== 'all' && !workloadsOf(system).includes(workload)) {
    throw BadInput.unknownName(unknownName('workload', workload, ['all', ...workloadsOf(system)]));
  }
  return {
    system,
    workload,
    runs: integer('runs', 1, 1e9).parse(values.runs, '--runs'),
    seed: integer('a seed', 0, 2 ** 31).parse(values.seed, '--seed'),
    nemesis: names.parse(values.nemesis, '--nemesis'),
    nodes: values.nodes.split(',').map((text) => integer('nodes', 1, 99).parse(text, '--nodes')),
    opTimeoutsMs: values['op-timeout'].split(',').map((text) => duration(3600).parse(text, '--op-timeout')),
    timeLimitMs: duration(86_400).parse(values['time-limit'], '--time-limit'),
    write: values.write,
  };
}

const defaultNodes = '3,5,7';
const defaultOpTimeout = '5';

/** Returns the simulator's nemeses under which all of the target's guarantees hold. */
function toleratedNemeses({ guarantees = [] }: NodeSystem): readonly string[] {
  const refuses = simRuntime().refuses;
  // A property that can fail even without faults would exclude every nemesis.
  const guaranteed = guarantees.filter(({ property }) => !isKnownLimitation(guarantees, property, []));
  const isTolerated = (fault: FaultName): boolean =>
    refuses(fault) === undefined &&
    (!beginsFault(fault) || guaranteed.every(({ property }) => !isKnownLimitation(guarantees, property, [fault])));
  // The upgrade nemesis needs a version to upgrade to.
  return [...createRegistry().nemeses.values()]
    .filter(({ name, faults, onRequest }) => name !== 'upgrade' && !onRequest && faults.every(isTolerated))
    .map(({ name }) => name);
}

function randomNemeses(random: Random, tolerated: readonly string[]): readonly string[] {
  const chosen = random.shuffle(tolerated).slice(0, random.between(1, 3));
  return tolerated.filter((name) => chosen.includes(name));
}

const workloadsOf = ({ services }: NodeSystem): readonly string[] =>
  [...createRegistry().workloads.values()].filter(({ service }) => services.includes(service)).map(({ name }) => name);

/** Derives a run's settings from its seed. */
function randomSpec(campaign: Campaign, seed: number): TestSpec {
  const { system, workload, timeLimitMs } = campaign;
  const random = randomStream(seed, 'campaign');
  const nodes = random.pick(campaign.nodes);
  const nemesisIntervalMs = random.between(500, 10_000);
  const rate = random.between(20, 200);
  const options: TestSpec['options'] = random.chance(1, 4) ? { values: 'small' } : {};
  const chosen = workload === 'all' ? random.pick(workloadsOf(system)) : workload;
  const defaults = defaultSpec(system.name, chosen, seed, nodes);
  const opTimeoutMs = random.pick(campaign.opTimeoutsMs);
  const usesTolerated = campaign.nemesis[0] === 'promised';
  const nemesis = usesTolerated ? randomNemeses(random, toleratedNemeses(system)) : campaign.nemesis;
  return { ...defaults, nemesis, nemesisIntervalMs, opTimeoutMs, rate, timeLimitMs, options };
}

function reasons({ checkers }: Results): string {
  return Object.entries(checkers)
    .filter(([, verdict]) => verdict.valid !== true)
    .map(([name, { valid, reason }]) => `${name} is ${valid === false ? 'false' : 'unknown'}: ${reason}`)
    .join('; ');
}

async function runAll(campaign: Campaign): Promise<Tally> {
  const tally = new Tally();
  const size = Math.min(availableParallelism(), campaign.runs);
  const pool = startRunPool(size);
  const report = (spec: TestSpec, what: string): void => console.log(`${what}\n  ${reproduceCommand(spec)}`);
  let next = campaign.seed;
  const runSeeds = async (): Promise<void> => {
    while (next < campaign.seed + campaign.runs) {
      const spec = randomSpec(campaign, next++);
      try {
        const results = await pool.run(spec);
        tally.add(results);
        if (results.valid !== true && results.expected !== 'limit') report(spec, reasons(results));
      } catch (error) {
        if (error instanceof Error && error.name === 'SpecError') throw BadInput.invalidValue(error.message);
        tally.addError();
        report(spec, `run failed: ${error instanceof Error ? error.message : error}`);
      }
    }
  };
  const progress = setInterval(() => {
    const { runs, invalid, unknown, errors } = tally;
    console.error(`${runs} of ${campaign.runs} runs, ${invalid} invalid, ${unknown} unknown, ${errors} errors`);
  }, progressMs);
  try {
    await Promise.all(Array.from({ length: size }, runSeeds));
  } finally {
    clearInterval(progress);
    await pool.close();
  }
  return tally;
}

/** Returns the command that repeats the campaign. */
function commandOf({ system, runs, seed, nemesis, workload, timeLimitMs, nodes, opTimeoutsMs }: Campaign): string {
  const what = workload === system.defaultWorkload ? '' : ` --workload ${workload}`;
  const time = timeLimitMs === 60_000 ? '' : ` --time-limit ${timeLimitMs / 1000}`;
  const opTimeouts = opTimeoutsMs.map((ms) => ms / 1000).join(',');
  const others = [
    nodes.join(',') === defaultNodes ? '' : ` --nodes ${nodes.join(',')}`,
    opTimeouts === defaultOpTimeout ? '' : ` --op-timeout ${opTimeouts}`,
  ].join('');
  return `npm run campaign -- ${system.name} --runs ${runs} --seed ${seed} --nemesis ${nemesis.join(',')}${what}${time}${others}`;
}

/** Replaces the stored results of the target's previous campaign. */
function write(campaign: Campaign, tally: Tally): void {
  const target = campaign.system.name;
  const summary: CampaignSummary = {
    target,
    command: commandOf(campaign),
    date: new Date().toISOString().slice(0, 10),
    runs: tally.runs,
    invalid: tally.invalid,
    unknown: tally.unknown,
    simulatedHours: Number((tally.simulatedMs / 3_600_000).toFixed(1)),
    ops: tally.ops.invoke,
  };
  const names = [...targets.keys()];
  const others = measured().campaigns.filter((each) => each.target !== target);
  const campaigns = [...others, summary].sort((a, b) => names.indexOf(a.target) - names.indexOf(b.target));
  writeMeasured({ campaigns });
}

function exitCode(tally: Tally, missedPoints: readonly string[]): number {
  if (tally.invalid > 0) return exitCodes.invalid;
  if (tally.errors > 0) return exitCodes.harnessFailed;
  return tally.unknown > 0 || missedPoints.length > 0 ? exitCodes.unknown : exitCodes.valid;
}

async function main(): Promise<number> {
  const campaign = readArguments(process.argv.slice(2));
  const tally = await runAll(campaign);
  console.log(campaignTables(campaign.system, tally));
  const missedPoints = missedCoveragePoints(campaign.system, tally);
  for (const name of missedPoints) console.log(`coverage point not reached: ${name}`);
  if (campaign.write) write(campaign, tally);
  return exitCode(tally, missedPoints);
}

/** Also accepts the TypeErrors that `parseArgs` throws for bad arguments. */
const isBadInput = (error: unknown): error is Error =>
  error instanceof BadInput ||
  (error instanceof Error && 'code' in error && String(error.code).startsWith('ERR_PARSE_ARGS'));

try {
  process.exitCode = await main();
} catch (error) {
  if (!isBadInput(error)) throw error;
  console.error(error.message);
  process.exitCode = exitCodes.badInput;
}
