/** The load that a real-time run reached, and whether its machine was overloaded. */
import type { Verdict } from '../../checkers/checker.ts';
import { lineOfHeal } from '../../checkers/properties/phases.ts';
import type { History } from '../../history/history.ts';
import type { TestSpec } from '../spec/spec.ts';
import type { Execution } from './execution.ts';

/** The load of a run in real time. */
export interface Load {
  /** The value of `--rate`, in ops per second. */
  readonly requestedRate: number;
  /** The ops per second that clients invoked before the heal. */
  readonly reachedRate: number;
  /** The fraction of the run, from 0 to 1, in which the machine had no CPU time to spare. */
  readonly cpuSaturation: number;
  /**
   * The fraction of the run, from 0 to 1, in which ftest's own process was kept waiting for a CPU. Absent in runs stored by
   * older versions of ftest.
   */
  readonly cpuStarvation?: number;
}

/** The checkers whose verdict depends on how fast the nodes are. */
export const timingCheckers: ReadonlySet<string> = new Set(['recovery', 'availability', 'thresholds']);

/** Whether other work may have slowed the nodes. It may also be the nodes' own work, or have a lower priority. */
export const isSaturated = (load: Load | undefined): boolean => load !== undefined && load.cpuSaturation >= 0.5;

const isOverloaded = (load: Load | undefined): load is Required<Load> => (load?.cpuStarvation ?? 0) >= 0.5;

export function loadOf(
  { rate, timeLimitMs, isScenario }: TestSpec,
  history: History,
  execution: Execution,
): Load | undefined {
  const { cpuSaturation, cpuStarvation = 0 } = execution;
  if (cpuSaturation === undefined || isScenario) return undefined;
  const healLine = lineOfHeal(history);
  const invoked = history.clientInvocations().filter((line) => line < healLine).length;
  const loadMs = healLine < history.length ? Math.min(timeLimitMs, history.time(healLine) / 1e6) : timeLimitMs;
  return {
    requestedRate: rate,
    reachedRate: Number(((invoked * 1000) / Math.max(1, loadMs)).toFixed(1)),
    cpuSaturation: Number(cpuSaturation.toFixed(2)),
    cpuStarvation: Number(cpuStarvation.toFixed(2)),
  };
}

const describeStarvation = ({ cpuStarvation }: Required<Load>): string =>
  `ftest was kept waiting for a CPU during ${Math.round(100 * cpuStarvation)}% of the run`;

export const describeLoad = (load: Load): string =>
  `${load.reachedRate} of ${load.requestedRate} ops/s${isOverloaded(load) ? `; ${describeStarvation(load)}` : ''}`;

/** The verdicts stay invalid, because a system that spins overloads the machine by itself. */
export function overloadWarnings(
  verdicts: Readonly<Record<string, Verdict>>,
  load: Load | undefined,
): readonly string[] {
  const failed = [...timingCheckers].find((name) => verdicts[name]?.valid === false);
  if (failed === undefined || !isOverloaded(load)) return [];
  return [
    `The machine was overloaded: ${describeStarvation(load)}. The ${failed} check depends on speed, so repeat the run on an idle machine.`,
  ];
}
