/** Measures a command from start to exit. Needs Bash and GNU time. */
import { execa } from 'execa';
import { median, type ResourceUsage } from './cpu-time.ts';

export interface MeasuredCommand {
  readonly words: readonly string[];
  readonly cwd?: string | undefined;
  /** The expected exit code. Default: 0. */
  readonly exitCode?: number;
}

/** Bash reports CPU time to the millisecond, and GNU time the peak memory. Both include threads and child processes. */
const timed = 'TIMEFORMAT="%3U %3S"; time command time --quiet --format "\n%M" "$@" >/dev/null';

/** Node 20 parses extra certificates at every start, which takes three times as long as the start itself. */
const env = { NODE_EXTRA_CA_CERTS: undefined, NODE_OPTIONS: undefined, LC_NUMERIC: 'C' };

/** Runs the command once. Throws if it ends with another exit code, because it has then done other work. */
export async function measure({ words, cwd, exitCode = 0 }: MeasuredCommand): Promise<ResourceUsage> {
  const result = await execa('bash', ['-c', timed, 'bash', ...words], { env, reject: false, ...(cwd && { cwd }) });
  if (result.exitCode !== exitCode) {
    throw new Error(`${words.join(' ')} exited with ${result.exitCode} instead of ${exitCode}: ${result.stderr}`);
  }
  const [kilobytes, userS, systemS] = result.stderr.split(/\s+/).slice(-3).map(Number);
  return { cpuS: userS! + systemS!, peakMb: kilobytes! / 1024 };
}

/** Runs the commands in turn, so that a change in the machine's speed affects all of them. Returns each one's medians. */
export async function measureInTurn(commands: readonly MeasuredCommand[], rounds: number): Promise<ResourceUsage[]> {
  const samples = commands.map((): ResourceUsage[] => []);
  for (let round = 0; round < rounds; round++) {
    for (const [i, command] of commands.entries()) samples[i]!.push(await measure(command));
  }
  return samples.map((all) => ({
    cpuS: median(all.map(({ cpuS }) => cpuS)),
    peakMb: median(all.map(({ peakMb }) => peakMb)),
  }));
}
