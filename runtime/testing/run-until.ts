/**
 * Runs a real-time test until a condition holds instead of for a fixed time, so that it is both reliable on a busy
 * machine and fast on an idle one.
 */

import { countFaults } from '../../checkers/properties/faults.ts';
import type { Generator } from '../../harness/generators/generator.ts';
import type { Nemesis } from '../../harness/parts/test-parts.ts';
import type { Results } from '../../harness/results/results.ts';
import type { Journal, Runtime } from '../../harness/run/interfaces.ts';
import { resolveTest } from '../../harness/run/resolved-test.ts';
import { runTest } from '../../harness/run/run.ts';
import { defaultSpec, type RuntimeName, type TestSpec } from '../../harness/spec/spec.ts';
import type { AnySystem } from '../../harness/systems/server-definition.ts';
import { indexTargets } from '../../harness/systems/target-kind.ts';
import { History } from '../../history/history.ts';
import type { Op } from '../../history/op.ts';
import { nemeses } from '../../nemesis/index.ts';
import { services } from '../../node-contract/services/index.ts';
import { workloads } from '../../workloads/index.ts';

/** A journal of the run so far, for use in conditions. */
export class Seen implements Journal {
  readonly ops: Op[] = [];
  /** The log lines of all nodes, as `<node>: <text>`. */
  readonly logs: string[] = [];
  /** Maintained incrementally, because conditions are evaluated before each op. */
  readonly #okByF = new Map<string, number>();
  readonly #ofNemesis: Op[] = [];
  #faults: Readonly<Record<string, number>> = {};

  record(op: Op): void {
    this.ops.push(op);
    if (op.type === 'ok') this.#okByF.set(op.f, this.ok(op.f) + 1);
    if (op.process !== 'nemesis') return;
    this.#ofNemesis.push(op);
    this.#faults = countFaults(History.from(this.#ofNemesis));
  }

  log(node: string, _time: number, text: string): void {
    this.logs.push(`${node}: ${text}`);
  }

  flush(): void {}

  /** Whether each of these faults has taken effect at least once. */
  faults(...names: readonly string[]): boolean {
    return names.every((name) => (this.#faults[name] ?? 0) > 0);
  }

  /** Returns the number of successful client ops, optionally only those named `f`. */
  ok(f?: string): number {
    if (f !== undefined) return this.#okByF.get(f) ?? 0;
    return [...this.#okByF.values()].reduce((sum, count) => sum + count, 0);
  }

  /** Whether enough reads, writes, and cas ops have succeeded for a verdict on a register. */
  get served(): boolean {
    return ['read', 'write', 'cas'].every((f) => this.ok(f) > 2);
  }
}

export interface RealRun {
  readonly runtime: () => Promise<Runtime>;
  readonly spec: Partial<TestSpec> & { readonly runtime: RuntimeName };
  /** A custom nemesis, in addition to the built-in ones. */
  readonly nemesis?: Nemesis;
  /** The load and the faults end once this returns true. Default: after the first op. */
  readonly until?: (seen: Seen) => boolean;
  readonly signal?: AbortSignal;
}

/** A time limit far beyond what any test needs. */
const boundMs = 240_000;

/** Runs a test and returns its results and its journal. */
export async function runUntil(system: AnySystem, run: RealRun): Promise<Results & { readonly seen: Seen }> {
  const { runtime, spec, nemesis, until = ({ ops }) => ops.length > 0, signal } = run;
  const seen = new Seen();
  const isOver = (): boolean => until(seen);
  const lastingNemeses = [...nemeses.values(), ...(nemesis === undefined ? [] : [nemesis])].map(
    (each): Nemesis => ({
      ...each,
      create(setting) {
        const { generator, heal } = each.create(setting);
        return { generator: lasting(generator, isOver), heal };
      },
    }),
  );
  const lastingWorkloads = [...workloads.values()].map((each) => ({
    ...each,
    create(setting: Parameters<typeof each.create>[0]) {
      const parts = each.create(setting);
      return { ...parts, generator: lasting(parts.generator, isOver) };
    },
  }));
  const byName = <Item extends { readonly name: string }>(items: readonly Item[]): ReadonlyMap<string, Item> =>
    new Map(items.map((item) => [item.name, item]));
  const test = resolveTest(
    {
      ...defaultSpec(system.name, system.defaultWorkload, 7, spec.nodes ?? 3),
      timeLimitMs: boundMs,
      // Ops are most of the cost of a run that waits for its faults.
      rate: 40,
      opTimeoutMs: 2000,
      nemesisIntervalMs: 1000,
      ...(nemesis === undefined ? {} : { nemesis: [nemesis.name] }),
      ...spec,
    },
    {
      targets: indexTargets([system]),
      services,
      workloads: byName(lastingWorkloads),
      nemeses: byName(lastingNemeses),
      runtimes: new Map([[spec.runtime, runtime]]),
    },
  );
  const { results } = await runTest(test, await runtime(), seen, signal);
  return { ...results, seen };
}

/** Wraps a generator so that it ends once `isOver` returns true. */
function lasting(generator: Generator, isOver: () => boolean): Generator {
  return {
    op(context) {
      const emission = isOver() ? null : generator.op(context);
      return emission === null ? null : ([emission[0], lasting(emission[1], isOver)] as typeof emission);
    },
    update: (context, event) => lasting(generator.update(context, event), isOver),
  };
}

/** Returns a nemesis generator that sleeps until `matches` returns true, and fails the run if it never does. */
export function when(matches: () => boolean): Generator {
  const bound = performance.now() + boundMs;
  const waiting: Generator = {
    op() {
      if (matches()) return null;
      if (performance.now() > bound) throw new Error(`timed out waiting for ${matches}`);
      return [{ type: 'sleep', f: 'sleep', value: 50, process: 'nemesis' }, waiting];
    },
    update: () => waiting,
  };
  return waiting;
}
