/** Runs a scenario beside the nemeses, and injects the faults that it asks for. */
import { scenarioResult } from '../checkers/properties/scenario-result.ts';
import { checkName } from '../harness/diagnostics/definition-checks.ts';
import type { FaultName } from '../harness/fault.ts';
import { anyInOrder, deferred, nothing, once, phase, sequence, until } from '../harness/generators/combinators.ts';
import type { Context, Generator } from '../harness/generators/generator.ts';
import { askAgainAt, faultDraft, inversesOf, undoAll } from '../harness/generators/undo-all.ts';
import { specOptions } from '../harness/options/spec-options.ts';
import { resolveSelectors } from '../harness/schedule/fault-selectors.ts';
import { nodeIdsOf, SpecError, type TestSpec } from '../harness/spec.ts';
import { readInjected, type Scenario, type ScenarioStep, scenarioService } from '../harness/systems/scenario.ts';
import type { Workload } from '../harness/test-parts.ts';
import type { Op } from '../history/op.ts';
import { nsPerMs } from '../history/time-units.ts';
import { customService } from '../node-contract/services/custom-service.ts';
import { runMemory } from './run-memory.ts';

/**
 * Defines a workload that runs an async test once in each run. List it in the config's `workloads`. A failed expectation
 * is a violation. Throws a SpecError if the definition is invalid.
 *
 * @example
 *   const seatSoldOnce = defineScenario('seat-sold-once', async ({ url, sql, eventually }) => {
 *     const buy = () => fetch(url('app', '/seats/1'), { method: 'POST' });
 *     await Promise.allSettled([buy(), buy()]);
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
      wholeRun: (faults, heal) =>
        sequence(phase('faults'), anyInOrder(faultPeriod(spec, faults, heal), nextStep(spec, []))),
      checkers: [scenarioResult],
    }),
  };
}

/** The longest time between two steps, unless the op timeout is longer. */
const stepTimeoutMs = 600_000;

const memory = runMemory((): { latest?: Op; isHealed?: boolean } => ({}));

function watch(context: Context, event: Op): void {
  if (event.process !== 'nemesis') memory(context).latest = event;
  else if (event.f === 'phase' && event.value === 'recovery') memory(context).isHealed = true;
}

/** The nemeses run until the time limit. They stop early once nothing is left that could notice their faults. */
function faultPeriod(spec: TestSpec, faults: readonly Generator[], heal: Generator): Generator {
  const endNs = faults.length === 0 ? 0 : spec.timeLimitMs * nsPerMs;
  const isOver = (context: Context): boolean => {
    const { type, value } = memory(context).latest ?? {};
    const hasEnded = type === 'fail' || type === 'info' || (value === 'passed' && !specOptions(spec).audit);
    return hasEnded || context.time >= endNs;
  };
  const end: Generator = { op: () => [askAgainAt(endNs), end], update: () => end };
  return sequence(until(isOver, anyInOrder(...faults, end)), heal, phase('recovery'));
}

const pending: Generator = { op: () => ['pending', pending], update: () => pending };

/**
 * Starts or resumes the scenario, and then does what it asks for.
 *
 * @param injected the kinds of fault that the scenario has injected since the last heal.
 * @param error the reason why its last request failed.
 */
function nextStep(spec: TestSpec, injected: readonly FaultName[], error: string | null = null): Generator {
  const timeoutMs = spec.timeLimitMs + Math.max(spec.opTimeoutMs, stepTimeoutMs);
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
      until((later) => memory(later).isHealed === true, pending),
      undoAll(inversesOf(injected), nodeIdsOf(spec)),
      step === 'heal' ? nextStep(spec, []) : nothing,
    );
  };
  return sequence(
    until((context) => context.isFree('nemesis'), pending),
    once({ process: 0, f: scenarioService, value: error, timeoutMs }),
    until((context) => memory(context).latest?.type !== 'invoke', pending),
    deferred(respond),
  );
}
