/** Runs a generator against scripted replies, for testing generators without a cluster. */
import type { RequestedNemesis } from '../../checkers/properties/faults.ts';
import type { Op, Process } from '../../history/op.ts';
import { nsPerMs } from '../../history/time-units.ts';
import type { Value } from '../../history/value.ts';
import type { ClusterView, Generator } from '../generators/generator.ts';
import type { Completion } from '../run/interfaces.ts';
import { Interpreter } from '../run/interpreter.ts';

interface Response {
  readonly type: Completion['type'];
  readonly value?: Value;
  readonly error?: Value;
  /** Replaces the simulation's latency for this op. */
  readonly latencyMs?: number;
}

export interface Simulation {
  readonly concurrency?: number;
  readonly nodeIds?: readonly string[];
  readonly seed?: number;
  /** The duration of each op. With 0, an op completes before the next is generated. */
  readonly latencyMs?: number;
  readonly opTimeoutMs?: number;
  /** Overrides for the cluster view. By default, all nodes are running and none is a primary. */
  readonly view?: Partial<ClusterView>;
  readonly nemeses?: readonly RequestedNemesis[];
  /** Returns an op's outcome, or undefined for no reply. Default: `ok` with the op's value. */
  respond?(op: Op): Response | undefined;
  /** Stops the simulation at this time, for infinite generators. */
  readonly untilMs?: number;
}

/** Runs the generator and returns its history. */
export function simulate(generator: Generator, simulation: Simulation = {}): Op[] {
  const { concurrency = 2, nodeIds = ['n1', 'n2', 'n3'], seed = 1, latencyMs = 10, opTimeoutMs = 1000 } = simulation;
  const respond = simulation.respond ?? ((): Response => ({ type: 'ok' }));
  const end = (simulation.untilMs ?? Number.POSITIVE_INFINITY) * nsPerMs;
  const cluster: ClusterView = { nodeIds, stateOf: () => 'running', primaries: () => [], hasConverged: () => true };
  const view: ClusterView = { ...cluster, ...simulation.view };
  const interpreter = new Interpreter({
    generator,
    concurrency,
    nodeIds,
    opTimeoutMs,
    isRead: (f) => f === 'read',
    seed,
    view,
    nemeses: simulation.nemeses,
  });
  const history: Op[] = [];
  const due: { readonly time: number; readonly completion: Completion }[] = [];
  let now = 0;
  while (now < end) {
    const ready = due.filter(({ time }) => time <= now);
    due.splice(0, due.length, ...due.filter(({ time }) => time > now));
    const decision = interpreter.next(
      now,
      ready.map(({ completion }) => completion),
    );
    history.push(...decision.record);
    if (decision.done) break;
    for (const op of decision.invoke) {
      const response = respond(op);
      if (response === undefined) continue;
      const { type, value = op.value, error } = response;
      due.push({
        time: now + (response.latencyMs ?? latencyMs) * nsPerMs,
        completion: { process: op.process, type, value, error, invocation: op.index },
      });
    }
    now = Math.min(decision.wakeAt, ...due.map(({ time }) => time));
  }
  return history;
}

/** Returns the client invocations and all nemesis lines as `[milliseconds, process, f, value]`. */
export function timetable(history: readonly Op[]): [ms: number, process: Process, f: string, value: Value][] {
  return history
    .filter((op) => op.type === 'invoke' || op.process === 'nemesis')
    .map((op) => [Math.floor(op.time / nsPerMs), op.process, op.f, op.value]);
}
