/**
 * `npm run bench -- commands [WORD…]`: compares whole ftest commands with their peers, in CPU time and peak memory.
 * It needs Bash and GNU time.
 * Words select the rows whose job or peer contains one of them. docs/contributing/benchmarks.md lists the environment variables.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { markdownTable } from '../docs/markdown.ts';
import { median, type ResourceUsage } from './cpu-time.ts';
import { jsonLines, plumeText, register } from './history-files.ts';

interface Comparison {
  readonly job: string;
  readonly peer: string;
  /** The environment variables that name the peer and its data. */
  readonly requiredVariables: readonly string[];
  readonly rounds: number;
  /** Returns ftest's command and the peer's. Inputs go into `folder`. */
  commands(folder: string): readonly [MeasuredCommand, MeasuredCommand];
}

const { env, execPath: node } = process;
const ftest = [node, join(import.meta.dirname, '../../cli/main.cjs')];

function writeInput(folder: string, name: string, text: string): string {
  writeFileSync(join(folder, name), text);
  return join(folder, name);
}

let sessionsFile = env.FTEST_BENCH_SESSIONS;

const isolationComparison = (level: string, model: string): Comparison => ({
  job: `100,000 transactions, ${level.replace('-', ' ')}`,
  peer: 'AWDIT',
  requiredVariables: ['FTEST_BENCH_AWDIT'],
  rounds: 5,
  commands(folder) {
    sessionsFile ??= writeInput(folder, 'sessions.txt', plumeText(100_000));
    return [
      { words: [...ftest, 'check', sessionsFile, '--model', `strong-session-${model}`] },
      { words: [env.FTEST_BENCH_AWDIT!, 'check', '-i', level, sessionsFile] },
    ];
  },
});

const comparisons: readonly Comparison[] = [
  {
    job: "Porcupine's etcd logs",
    peer: 'Porcupine',
    requiredVariables: ['FTEST_BENCH_PORCUPINE', 'FTEST_BENCH_PORCUPINE_SOURCE'],
    rounds: 7,
    commands() {
      const cwd = env.FTEST_BENCH_PORCUPINE_SOURCE;
      return [
        { words: [...ftest, 'check', 'test_data/jepsen', '--observe-failed-cas'], cwd, exitCode: 1 },
        { words: [env.FTEST_BENCH_PORCUPINE!, '-test.run', 'TestEtcdJepsen'], cwd },
      ];
    },
  },
  isolationComparison('read-committed', 'monotonic-atomic-view'),
  isolationComparison('read-atomic', 'read-atomic'),
  isolationComparison('causal', 'causal'),
  {
    job: 'a tiny history',
    peer: 'node -e 0',
    requiredVariables: [],
    rounds: 41,
    commands: (folder) => [
      { words: [...ftest, 'check', writeInput(folder, 'tiny.jsonl', jsonLines(register(3)))] },
      { words: [node, '-e', '0'] },
    ],
  },
];

const usageText = ({ cpuS, peakMb }: ResourceUsage): string => `${cpuS.toFixed(3)} s, ${Math.round(peakMb)} MB`;

async function compare({ job, peer, rounds, commands }: Comparison, folder: string): Promise<string[]> {
  const pair = commands(folder);
  // The first run writes the code cache.
  await measure(pair[0]);
  const [ftestUsage, peerUsage] = (await measureInTurn(pair, rounds)) as [ResourceUsage, ResourceUsage];
  const [time, memory] = [ftestUsage.cpuS / peerUsage.cpuS, ftestUsage.peakMb / peerUsage.peakMb];
  return [job, peer, usageText(ftestUsage), usageText(peerUsage), time.toFixed(2), memory.toFixed(2)];
}

export async function benchCommands(words: readonly string[]): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), 'ftest-bench-'));
  const rows = [['job', 'peer', 'ftest takes', 'the peer takes', 'time ratio', 'memory ratio']];
  try {
    for (const comparison of comparisons) {
      const { job, peer, requiredVariables } = comparison;
      if (words.length > 0 && !words.some((word) => `${job} ${peer}`.includes(word))) continue;
      const missing = requiredVariables.find((name) => !env[name]);
      console.error(missing === undefined ? `Measuring ${job}` : `Skipping ${job}, because ${missing} is not set`);
      if (missing === undefined) rows.push(await compare(comparison, folder));
    }
  } finally {
    rmSync(folder, { recursive: true });
  }
  console.log(markdownTable(rows));
}

interface MeasuredCommand {
  readonly words: readonly string[];
  readonly cwd?: string | undefined;
  /** The expected exit code. Default: 0. */
  readonly exitCode?: number;
}

/** Bash reports CPU time to the millisecond, and GNU time the peak memory. Both include threads and child processes. */
const timed = 'TIMEFORMAT="%3U %3S"; time command time --quiet --format "\n%M" "$@" >/dev/null';

/** Node 20 parses extra certificates at every start, which takes three times as long as the start itself. */
const cleanEnv = { NODE_EXTRA_CA_CERTS: undefined, NODE_OPTIONS: undefined, LC_NUMERIC: 'C' };

/** Runs the command once. Throws if it ends with another exit code, because it has then done other work. */
async function measure({ words, cwd, exitCode = 0 }: MeasuredCommand): Promise<ResourceUsage> {
  const result = await execa('bash', ['-c', timed, 'bash', ...words], {
    env: cleanEnv,
    reject: false,
    ...(cwd && { cwd }),
  });
  if (result.exitCode !== exitCode) {
    throw new Error(`${words.join(' ')} exited with ${result.exitCode} instead of ${exitCode}: ${result.stderr}`);
  }
  const [kilobytes, userS, systemS] = result.stderr.split(/\s+/).slice(-3).map(Number);
  return { cpuS: userS! + systemS!, peakMb: kilobytes! / 1024 };
}

/** Runs the commands in turn, so that a change in the machine's speed affects all of them. Returns each one's medians. */
async function measureInTurn(commands: readonly MeasuredCommand[], rounds: number): Promise<ResourceUsage[]> {
  const samples = commands.map((): ResourceUsage[] => []);
  for (let round = 0; round < rounds; round++) {
    for (const [i, command] of commands.entries()) samples[i]!.push(await measure(command));
  }
  return samples.map((all) => ({
    cpuS: median(all.map(({ cpuS }) => cpuS)),
    peakMb: median(all.map(({ peakMb }) => peakMb)),
  }));
}
