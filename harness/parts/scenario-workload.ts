/** Runs a scenario beside the nemeses, and injects the faults that it asks for. */

import type { Op } from '../../history/op.ts';
import { nsPerMs } from '../../history/time-units.ts';
import { customService } from '../../node-contract/services/custom-service.ts';
import { SpecError } from '../diagnostics/bad-input.ts';
import { checkName } from '../diagnostics/definition-checks.ts';
import {
  anyInOrder,
  deferred,
  ignoringEvents,
  nothing,
  once,
  phase,
  sequence,
  until,
} from '../generators/combinators.ts';
import type { Context, Generator } from '../generators/generator.ts';
import { runMemory } from '../generators/run-memory.ts';
import { startingAt } from '../generators/starting-at.ts';
import { askAgainAt, faultDraft, inversesOf, undoAll } from '../generators/undo-all.ts';
import { specOptions } from '../options/spec-options.ts';
import { FaultPeriod } from '../scenarios/fault-period.ts';
import { outlastsTimeLimit, type Scenario, type ScenarioStep } from '../scenarios/scenario.ts';
import { scenarioResult } from '../scenarios/scenario-result.ts';
import { resolveSelectors } from '../schedule/fault-selectors.ts';
import { readInjected } from '../schedule/fault-syntax.ts';
import { capabilitiesOf } from '../spec/capabilities.ts';
import { type FaultName, isFaultOp } from '../spec/fault.ts';
import { isDriven, nodeIdsOf, scenarioService, type TestSpec } from '../spec/spec.ts';
import type { Workload } from './test-parts.ts';

/**
 * Defines a workload that runs an async test once in each run. List it in the config's `workloads`. A failed expectation
 * is a violation. Throws a SpecError if the definition is invalid.
 *
 * @example
 *   const seatSoldOnce = defineScenario('seat-sold-once', async ({ url, sql, attempt, eventually }) => {
 *     const buy = () => fetch(url('app', '/seats/1'), { method: 'POST' });
 *     await Promise.all([attempt(buy), attempt(buy)]);
 *     await eventually(async () => assert.ok((await sql('db', 'SELECT * FROM tickets')).length <= 1));
 *   });
 */
export function defineScenario(name: string, scenario: Scenario): Workload {
  checkName('scenario', name);
  if (typeof scenario !== 'function')
    throw SpecError.invalidDefinition(`the scenario ${name} must have a function as its second argument`);
  return {
    name,
    summary: 'A scenario.',
    service: scenarioService,
    ownService: customService(scenarioService, []),
    keepsToNode: true,
    onRequest: true,
    scenario,
    create: ({ spec }) => ({
      generator: nothing,
      probes: [],
      watch,
      wholeRun: (faults, heal) => underFaults({ spec, faults, heal }, mayPrepare(scenario, spec)),
      checkers: [scenarioResult(nodeIdsOf(spec), specOptions(spec).failOnError === true)],
    }),
  };
}

/** The longest time between two steps, unless the op timeout is longer. */
const stepTimeoutMs = 600_000;

interface Nemeses {
  readonly spec: TestSpec;
  readonly faults: readonly Generator[];
  readonly heal: Generator;
}

/** The events since the fault period last began. */
interface Progress {
  hasFault?: boolean;
  hasCalledPrepare?: boolean;
  hasCalledEventually?: boolean;
  isHealed?: boolean;
}

interface Memory {
  readonly period: FaultPeriod;
  progress: Progress;
  /** The scenario's latest invocation or completion. */
  latest?: Op;
  /** The time at which the scenario started. */
  startedNs?: number;
}

const memory = runMemory((): Memory => ({ period: new FaultPeriod(), progress: {} }));

function watch(context: Context, event: Op): void {
  const state = memory(context);
  if (state.period.record(event)) state.progress = {};
  const { progress } = state;
  if (event.process === 'nemesis') {
    progress.hasFault ||= isFaultOp(event);
    progress.isHealed ||= event.f === 'phase' && event.value === 'recovery';
    return;
  }
  state.latest = event;
  state.startedNs ??= event.time;
  progress.hasCalledPrepare ||= event.value === 'prepare';
  progress.hasCalledEventually ||= event.value === 'heal';
}

/**
 * Whether the scenario may begin with `prepare`. A fault that is due at time 0 must then wait for it, whereas otherwise it
 * must precede the first request. In virtual time that wait costs only nanoseconds, so a scenario that passes its context on
 * gets it too. If the answer is wrong, the fault is healed before `prepare`, and injected again after it.
 */
function mayPrepare(scenario: Scenario, { runtime }: TestSpec): boolean {
  const source = scenario.toString();
  const listsItsNeeds = /^[^(=]*\(\s*\{[^.}]*\}/.test(source);
  return /\bprepare\b/.test(source) || (!listsItsNeeds && capabilitiesOf(runtime).virtualTime);
}

/** Runs the scenario beside the nemeses, until it ends or calls `prepare`. */
function underFaults(nemeses: Nemeses, waitsForStart: boolean): Generator {
  const faults = deferred((context) => faultPeriod(nemeses, memory(context).period));
  return sequence(
    phase('faults'),
    anyInOrder(waitsForStart ? sequence(untilStarted, faults) : faults, nextStep(nemeses.spec, [])),
    deferred((context) => (memory(context).progress.hasCalledPrepare ? preparation(nemeses) : nothing)),
  );
}

/** Runs `prepare`. The nemeses then start from their beginning. */
const preparation = (nemeses: Nemeses): Generator =>
  sequence(
    phase('prepare'),
    resume(nemeses.spec),
    deferred((context) => (memory(context).latest?.value === 'prepared' ? underFaults(nemeses, false) : nothing)),
  );

/** Runs the nemeses, and heals their faults. They stop early once nothing is left that could notice a fault. */
function faultPeriod({ spec, faults, heal }: Nemeses, { startNs, followsPrepare }: FaultPeriod): Generator {
  const { audit, faultsUntil } = specOptions(spec);
  // A search adds faults to a run that had none, so both must take the same course.
  const isSkipped = faults.length === 0 && faultsUntil !== 'eventually';
  const limitNs = startNs + spec.timeLimitMs * nsPerMs;
  const endsAtLimit = !outlastsTimeLimit(spec, followsPrepare);
  const isOver = (context: Context): boolean => {
    const { latest, progress } = memory(context);
    const hasPassed = latest?.value === 'passed';
    const hasFailed = latest?.type === 'fail' || latest?.type === 'info';
    if (isSkipped || hasFailed || (hasPassed && !audit) || progress.hasCalledPrepare) return true;
    return context.time >= limitNs && (endsAtLimit || hasPassed || progress.hasCalledEventually === true);
  };
  return sequence(
    until(isOver, anyInOrder(startingAt(startNs, anyInOrder(...faults)), waitUntil(limitNs), pending)),
    deferred((context) => (needsHeal(context) ? sequence(heal, phase('recovery')) : nothing)),
  );
}

function needsHeal(context: Context): boolean {
  const { isHealed, hasFault = false, hasCalledPrepare } = memory(context).progress;
  return !isHealed && (hasFault || !hasCalledPrepare);
}

const pending = ignoringEvents((_, self) => ['pending', self]);

const waitUntil = (timeNs: number): Generator =>
  ignoringEvents((context, self) => (context.time < timeNs ? [askAgainAt(timeNs), self] : null));

/** Waits for the interpreter's turn after the scenario's start, by which time a first call of `prepare` is known. */
const untilStarted = ignoringEvents((context, self) => {
  const { startedNs } = memory(context);
  if (startedNs === undefined) return ['pending', self];
  return context.time > startedNs ? null : [askAgainAt(startedNs + 1), self];
});

/**
 * Starts or resumes the scenario, and waits for its next step.
 *
 * @param error the reason why its last request failed.
 */
function resume(spec: TestSpec, error: string | null = null): Generator {
  const timeoutMs = spec.timeLimitMs + Math.max(spec.opTimeoutMs, stepTimeoutMs);
  return sequence(
    until((context) => context.isFree('nemesis'), pending),
    once({ process: 0, f: scenarioService, value: error, timeoutMs }),
    until((context) => memory(context).latest?.type !== 'invoke', pending),
  );
}

/**
 * Resumes the scenario, and then does what it asks for.
 *
 * @param injected the kinds of fault that the scenario has injected since the last heal.
 */
function nextStep(spec: TestSpec, injected: readonly FaultName[], error: string | null = null): Generator {
  const respond = (context: Context): Generator => {
    const { type, value } = memory(context).latest as Op;
    const step = type === 'ok' ? (value as ScenarioStep) : undefined;
    if (typeof step === 'object') {
      const fault = resolveSelectors(readInjected(step.inject, spec), context.view);
      if (fault === undefined) return nextStep(spec, injected, `no node matches "${step.inject}"`);
      const draft = { ...faultDraft(fault), value: { ...fault, byScenario: true } };
      return sequence(once(draft), nextStep(spec, [...injected, fault.f]));
    }
    return sequence(
      until((later) => !needsHeal(later), pending),
      // A driver may leave a copy down to save its restart.
      isDriven(spec) ? nothing : undoAll(inversesOf(injected), nodeIdsOf(spec)),
      step === 'heal' ? nextStep(spec, []) : nothing,
    );
  };
  return sequence(resume(spec, error), deferred(respond));
}
