/** `replay --inspect`: one run finds the steps to stop at, and a second one on this thread stops there in a debugger. */
import { close, open, url, waitForDebugger } from 'node:inspector';
import { compileFunction } from 'node:vm';
import { BadInput } from '../../harness/diagnostics/bad-input.ts';
import type { Journal, Runtime } from '../../harness/run/interfaces.ts';
import { unrecorded } from '../../harness/run/memory-journal.ts';
import { displayText, displayTime } from '../../history/display.ts';
import { nsPerMs } from '../../history/time-units.ts';
import { isStep } from '../../reports/explain/causal-past.ts';
import { evidenceExtent } from '../../reports/explain/headline.ts';
import type { LogEntry } from '../../reports/explain/step-log.ts';
import type { TraceEvent } from '../../reports/explain/trace-event.ts';
import { eventsOf, type TracedRun } from '../../reports/explain/trace-events.ts';
import { executePrograms } from '../../runtime/sim/hosting/execute.ts';
import { publicModule } from '../config/config.ts';
import type { Session } from '../progress.ts';
import { FindingExplainer } from '../runs/causes/finding-explainer.ts';
import { performUnwatched, type TestedRun } from '../runs/perform.ts';
import type { Subject } from '../spec/parts.ts';

const describeStop = ({ atNs, lines }: TraceEvent): string =>
  displayText(`${displayTime(atNs)}  ${lines(1).join('  ')}`).replace(/\s/g, ' ');

function stopsIn(run: TracedRun, isValid: boolean, stopAtMs: number | undefined): readonly TraceEvent[] {
  const steps = eventsOf(run).filter(({ step, issue }) => (step ?? issue) !== undefined);
  if (steps.length === 0) throw BadInput.unsupported('the trace of this run has no step in JavaScript to stop at');
  if (stopAtMs === undefined) {
    if (isValid) throw BadInput.invalidValue('this run has no violation to stop before: choose a time with --stop-at');
    return steps.filter(({ weight }) => weight >= 0).slice(-1);
  }
  // Without a step at that time, the next one is used.
  const { atNs } = steps.find((step) => step.atNs >= (stopAtMs - 0.5) * nsPerMs) ?? steps.at(-1)!;
  return steps.filter((step) => displayTime(step.atNs) === displayTime(atNs));
}

/** Pauses, and then calls `step`. The script has a name of its own, because debuggers skip the code in node_modules. */
function pause<Result>(stop: TraceEvent, step?: () => Result): Result {
  const advice = step === undefined ? 'Select your line in the call stack.' : 'Step into the call below.';
  const source = `// ${describeStop(stop)}\n// ${advice}\ndebugger;\nreturn step?.();`;
  return compileFunction(source, ['step'], { filename: 'ftest-stop.js' })(step);
}

/** Returns a runtime that pauses once at each stop. */
function pausing(runtime: Runtime, stops: readonly TraceEvent[], log: readonly LogEntry[]): Runtime {
  const steps = log.filter(isStep);
  // A state machine's step is identified by the number of steps before it.
  const remaining = new Map(stops.toReversed().map((stop) => [stop.issue ?? steps.indexOf(stop.step!), stop]));
  const reach = <Result>(key: string | number, step?: () => Result): Result | undefined => {
    const stop = remaining.get(key);
    return remaining.delete(key) ? pause(stop!, step) : step?.();
  };
  return {
    ...runtime,
    async execute({ test, journal, ...session }) {
      const { system, spec } = test;
      if (system.kind !== 'state-machine') {
        const options = { ftest: spec.config && (await publicModule()), issuing: reach };
        return executePrograms({ ...session, test, journal: { ...journal, programSteps() {} } }, options);
      }
      let count = 0;
      const trace = { stepped: () => void count++, left() {}, ended() {} };
      const step: typeof system.step = (state, event) => reach(count, system.step.bind(system, state, event))!;
      return runtime.execute({
        ...session,
        test: { ...test, system: { ...system, step } },
        journal: { ...journal, trace },
      });
    },
  };
}

export async function performInDebugger(
  { spec, registry }: Pick<Subject, 'spec' | 'registry'>,
  journal: Journal,
  { stopAtMs, port = 9229 }: { readonly stopAtMs: number | undefined; readonly port: number | undefined },
  { signal, emit }: Session,
): Promise<TestedRun> {
  const explainer = new FindingExplainer(spec, {});
  const { results, history } = await performUnwatched(spec, registry, explainer.watching(unrecorded), signal);
  signal.throwIfAborted();
  const run = explainer.traced(results, history);
  const stops = stopsIn(run, evidenceExtent(results, history) === undefined, stopAtMs);
  const runtime = pausing(await registry.runtimes.get(spec.runtime)!(undefined), stops, run.log);
  for (const stop of stops) await emit({ type: 'notice', message: `will stop at ${describeStop(stop)}` });
  const wasOpen = url() !== undefined;
  if (!wasOpen) open(port, '127.0.0.1');
  if (url() === undefined) throw BadInput.invalidValue(`cannot listen on port ${port}: choose another with --port`);
  // A blocked thread cannot handle Ctrl-C, so the default action must end the process.
  const listeners = process.listeners('SIGINT');
  process.removeAllListeners('SIGINT');
  try {
    if (!wasOpen) waitForDebugger();
    return await performUnwatched(
      spec,
      { ...registry, runtimes: new Map([[spec.runtime, async () => runtime]]) },
      journal,
    );
  } finally {
    for (const listener of listeners) process.on('SIGINT', listener);
    if (!wasOpen) close();
  }
}
