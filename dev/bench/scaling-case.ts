/** Checks one history in a new process. Takes the options of `checkFiles` as JSON, and prints a `ScalingResult`. */
import '../../engine/check/check-run.ts';
import type { Validity } from '../../checkers/checker.ts';
import { checkFiles } from '../../engine/check/check-files.ts';
import { cpuSeconds, type ResourceUsage } from './cpu-time.ts';

/** The time and memory exclude start-up, which would hide their growth. */
export interface ScalingResult extends ResourceUsage {
  readonly valid: Validity;
  /** The part of `cpuS` that was spent reading. */
  readonly readS: number;
}

const [startCpuS, startMb] = [cpuSeconds(), process.memoryUsage.rss() / 2 ** 20];
let readS: number | undefined;
const { valid } = await checkFiles({
  ...JSON.parse(process.argv[2]!),
  onProgress({ type }) {
    if (type === 'checking' || type === 'checked') readS ??= cpuSeconds() - startCpuS;
  },
});
const peakMb = process.resourceUsage().maxRSS / 1024 - startMb;
console.log(JSON.stringify({ valid, cpuS: cpuSeconds() - startCpuS, readS: readS!, peakMb } satisfies ScalingResult));
