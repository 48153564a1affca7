/** `faultTest`, `scenarioTest`, and `racesTest` for any test runner. */

import { withDefaults } from '../engine/options/table.ts';
import type { RunOptions, RunSpec } from '../engine/runs/run.ts';
import { defineScenario } from '../harness/parts/scenario-workload.ts';
import type { Scenario } from '../harness/scenarios/scenario.ts';
import type { Body } from '../node-contract/message.ts';
import type { Description } from '../node-contract/node.ts';
import type { RacesOptions } from '../races/command/races.ts';
import { describeFailure, describeRaces } from './fault-test.ts';

/** The options of `faultTest`: those of `run`, and the number of runs. */
export interface FaultTest<State, Config, B extends Body, D extends Description> extends RunSpec<State, Config, B, D> {
  /** The number of runs, with consecutive seeds from `seed`. Default: 1. */
  readonly runs?: number;
}

/** The options of `scenarioTest`: those of `faultTest`, without a workload. */
export type ScenarioTest = Omit<FaultTest<unknown, unknown, Body, Description>, 'workload' | 'runs'> & {
  /** The number of runs, with consecutive seeds from `seed`. Default: 20. */
  readonly runs?: number;
};

/** The functions that register tests. */
export interface TestFunctions {
  /** Registers a test that fails unless every run is valid. It stores the first failing run, and shrinks it if it ran in the simulator. */
  faultTest<State, Config, B extends Body, D extends Description>(
    name: string,
    options: FaultTest<State, Config, B, D> | (RunOptions<State, Config, B, D> & { readonly runs?: number }),
  ): void;
  /** Registers a test that runs a scenario once with each seed, and fails as `faultTest` does. */
  scenarioTest(name: string, options: ScenarioTest, scenario: Scenario): void;
  /** Registers a test that fails unless a search for races is valid. */
  racesTest(name: string, options: RacesOptions, scenario?: Scenario): void;
}

interface RunningTest {
  /** Aborts when the runner gives up on the test. */
  readonly signal: AbortSignal;
  /** Fits the scenario of `scenarioTest` to the runner's assertions. */
  readonly adapt?: (scenario: Scenario) => Scenario;
}

export interface TestRunner {
  /** Registers a test that calls `perform`, and fails with the message that this resolves with, if any. */
  register(name: string, timeoutMs: number, perform: (test: RunningTest) => Promise<string | undefined>): void;
  /** Default: `console.warn`. */
  readonly warn?: (text: string) => void;
}

/** The time allowed for a run's start-up, recovery, and checking. */
const graceMs = 120_000;

/** The time allowed for recording the tests, which precedes the time limit of a search for races. */
const recordingMs = 900_000;

/** The longest time that shrinking a failure may take. */
const shrinkForMs = 30_000;

/** Timers fire at once if their delay is longer. */
const timeoutMsMax = 2 ** 31 - 1;

export function testFunctionsFor({ register, warn = (text) => console.warn(text) }: TestRunner): TestFunctions {
  const onWarning = (warning: string): void => warn(`ftest: ${warning}`);

  function registerRuns<State, Config, B extends Body, D extends Description>(
    name: string,
    { runs = 1, timeLimitMs = 60_000 }: { readonly runs?: number; readonly timeLimitMs?: number | undefined },
    optionsFor: (test: RunningTest) => RunOptions<State, Config, B, D>,
  ): void {
    const timeoutMs = Math.min(runs * (graceMs + timeLimitMs) + 2 * shrinkForMs, timeoutMsMax);
    register(name, timeoutMs, (test) =>
      describeFailure({ signal: test.signal, ...optionsFor(test) }, shrinkForMs, onWarning),
    );
  }

  return {
    faultTest: (name, options) => registerRuns(name, options, () => options),
    scenarioTest(name, options, scenario) {
      const workload = defineScenario('scenario', scenario);
      const withRuns = { ...options, runs: options.runs ?? 20 };
      registerRuns(name, withRuns, ({ adapt }) => ({
        ...withRuns,
        workload: { ...workload, scenario: adapt?.(scenario) ?? scenario },
      }));
    },
    racesTest(name, options, scenario) {
      const workload = scenario === undefined ? options.workload : defineScenario('scenario', scenario);
      const { forMs } = withDefaults('races', { forMs: options.forMs });
      register(name, Number(forMs) + recordingMs, ({ signal }) =>
        describeRaces({ signal, ...options, workload }, onWarning),
      );
    },
  };
}
