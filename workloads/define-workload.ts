/** Custom workloads. */

import type { Checker, Verdict } from '../checkers/checker.ts';
import { linearizable } from '../checkers/linearizable/linearizable.ts';
import type { Model } from '../checkers/models/model.ts';
import { SpecError } from '../harness/diagnostics/bad-input.ts';
import {
  checkFieldNames,
  checkFieldTypes,
  checkName,
  errorsOf,
  type Fields,
} from '../harness/diagnostics/definition-checks.ts';
import { unknownName } from '../harness/diagnostics/did-you-mean.ts';
import { attributedTo } from '../harness/diagnostics/failures.ts';
import { each } from '../harness/generators/combinators.ts';
import type { Context, Generator, OpDraft } from '../harness/generators/generator.ts';
import { runMemory, stream } from '../harness/generators/run-memory.ts';
import type { Workload } from '../harness/parts/test-parts.ts';
import { definitionWithBothNames } from '../harness/spec/former-names.ts';
import { replaceableParts } from '../harness/spec/replaceable-parts.ts';
import type { Random } from '../harness/support/random.ts';
import { type Call, callsOf } from '../history/calls.ts';
import type { History } from '../history/history.ts';
import type { Op } from '../history/op.ts';
import type { Value } from '../history/value.ts';
import type { KnownServiceName } from '../node-contract/service.ts';
import { customService } from '../node-contract/services/custom-service.ts';
import { services } from '../node-contract/services/index.ts';
import { finalReads } from './final-reads.ts';

/** An op that a custom workload generates. */
export interface AskedOp {
  /** The op's name, such as `read`. */
  readonly f: string;
  /** The object that the op acts on, if there are several. */
  readonly key?: Value;
  /** The op's argument. Default: null. */
  readonly value?: Value;
}

/** The state of the run when a custom workload generates a client's next op. */
export interface Turn {
  /** A seeded generator. Use it for all random choices, so that the run can be replayed. */
  readonly random: Random;
  /** The number of ops generated so far, across all clients. */
  readonly count: number;
  /**
   * The client's process number. After an op with an unknown outcome (`info`), the client continues with a new number.
   */
  readonly process: number;
  /** The completion of this process's previous op, or undefined if this is its first. */
  readonly last: Op | undefined;
}

/** The argument of `defineWorkload`. It must have a `model`, a `check`, or both. */
export interface WorkloadDefinition {
  /** The name that `--workload` selects. It consists of a-z, 0-9, and -, and starts with a letter. */
  readonly name: string;
  /** A description for `ftest list workloads`. Default: empty. */
  readonly summary?: string;
  /**
   * The built-in service that the ops belong to, so that the workload runs on every target that offers it. By default,
   * the workload defines a new service with its own name, which targets must implement.
   */
  readonly service?: KnownServiceName;
  /** For a new service, the names of its read-only ops. Their timeouts are recorded as `fail`. Default: none. */
  readonly reads?: readonly string[];
  /** Returns a client's next op during the load. */
  op(turn: Turn): AskedOp;
  /** The ops that every client retries after the heal until they succeed. A recovered system must serve all of them. */
  readonly probes: readonly AskedOp[];
  /**
   * Returns the reads that reveal the final state, given the number of ops generated. Up to three clients on different
   * nodes each perform all of them.
   */
  finalReads?(count: number): readonly AskedOp[];
  /** A model from `defineModel` or `createModel`. The history of each key must be linearizable with respect to it. */
  readonly model?: Model;
  /**
   * A custom checker. `calls` contains all client ops in order of invocation. The `reason` of a violation becomes the
   * headline, and the calls in its `ops` are shown as the counterexample.
   */
  check?(calls: readonly Call[], history: History): Verdict;
}

const knownFields: Fields<WorkloadDefinition> = {
  name: true,
  summary: true,
  service: true,
  reads: 'an array',
  op: true,
  probes: true,
  finalReads: 'a function',
  model: true,
  check: 'a function',
};

/**
 * Defines a custom workload: the ops that clients send, and how their history is checked.
 *
 * @example
 *   const readMostly = defineWorkload({
 *     name: 'read-mostly',
 *     service: 'register',
 *     op: ({ random, count }) => (random.chance(1, 10) ? { f: 'write', key: 0, value: count } : { f: 'read', key: 0 }),
 *     probes: [{ f: 'read', key: 0 }],
 *     model: createModel('cas-register', {})!,
 *   });
 *
 * @throws SpecError if the definition is invalid.
 */
export function defineWorkload(definition: WorkloadDefinition): Workload {
  const { name, summary = '', service = name, reads = [], probes, model, check } = definition;
  checkName('workload', name);
  checkFieldNames(`the workload ${name}`, definition, knownFields);
  const definitionError = errorsOf(`the workload ${name}`);
  if (definition.service !== undefined && !services.has(service)) {
    throw SpecError.invalidDefinition(
      `the workload ${name} has an ${unknownName('service', service, services.keys())} (omit service to define a new one)`,
    );
  }
  if (definition.service === undefined && services.has(name) && !replaceableParts.includes(name)) {
    throw definitionError(`has the name of a built-in service: add service: '${name}', or rename the workload`);
  }
  if (typeof definition.op !== 'function')
    throw definitionError("must have an op function that returns a client's next op");
  if (!Array.isArray(probes) || probes.length === 0) {
    throw definitionError("must have probes, a list of ops that a healthy system serves, such as [{ f: 'read' }]");
  }
  if (model === undefined && check === undefined)
    throw definitionError('must have a model or a check function to verify its history');
  checkFieldTypes(definition, knownFields, definitionError);
  if (model !== undefined && typeof model?.compile !== 'function') {
    throw definitionError('has an invalid model: create it with defineModel or createModel');
  }
  const draftOf = (op: AskedOp): OpDraft => {
    if (typeof op?.f === 'string') return { ...op, value: op.value ?? null };
    throw definitionError(
      `has an invalid op: expected an object such as { f: 'read', key: 1 }, got ${JSON.stringify(op)}`,
    );
  };
  for (const probe of probes) draftOf(probe);
  const memory = runMemory(() => ({ count: 0 }));
  const opOf = attributedTo(`op of the workload ${name}`, (turn: Turn) => definition.op(turn));
  const readsAfter = attributedTo(`finalReads of the workload ${name}`, (count: number) =>
    definition.finalReads!(count),
  );
  return {
    name,
    summary,
    service,
    ...(definition.service === undefined ? { ownService: customService(name, reads) } : {}),
    // A custom check may depend on the final reads.
    ...(check === undefined ? definitionWithBothNames({ checksAnyOps: true } as const) : {}),
    create: ({ spec }) => ({
      generator: customOps({ next: (turn) => draftOf(opOf(turn)), memory }, 0, []),
      needsEveryOp: true,
      probes: probes.map((probe) => {
        const { f } = draftOf(probe);
        // A custom read may return everything that the run wrote.
        return { f, generator: each(() => draftOf(probe)), isScan: f === 'read' || reads.includes(f) };
      }),
      ...(definition.finalReads === undefined
        ? {}
        : { finalReads: customFinalReads(spec, (context) => readsAfter(memory(context).count).map(draftOf)) }),
      checkers: checkersOf(definition),
    }),
  };
}

function checkersOf({ name, model, check }: WorkloadDefinition): readonly Checker[] {
  return [
    ...(model === undefined ? [] : [linearizable({ model })]),
    ...(check === undefined ? [] : [{ name, check: (history: History) => checkedVerdict(name, check, history) }]),
  ].map((checker) => ({ ...checker, check: attributedTo(`the workload ${name}`, checker.check) }));
}

/** Runs a custom check and rejects a result that is not a verdict. */
function checkedVerdict(name: string, check: NonNullable<WorkloadDefinition['check']>, history: History): Verdict {
  const verdict: unknown = attributedTo(`check of the workload ${name}`, check)(callsOf(history), history);
  const valid = (verdict as Partial<Verdict> | undefined)?.valid;
  if (typeof valid === 'boolean' || valid === 'unknown') return verdict as Verdict;
  throw new TypeError(
    `the check function of ${name} must return { valid: true, false, or 'unknown', reason }, got ${verdict}`,
  );
}

interface CustomOpSource {
  readonly next: (turn: Turn) => OpDraft;
  readonly memory: (context: Context) => { count: number };
}

/** @param last the latest completion of each thread, by its position in `context.threads` */
function customOps(options: CustomOpSource, count: number, last: readonly (Op | undefined)[]): Generator {
  return {
    op(context) {
      const { free } = context;
      if (free.length === 0) return ['pending', this];
      const random = context.stream(stream);
      const thread = free.length === 1 ? free[0]! : random.pick(free);
      const process = context.process(thread) as number;
      const previous = last[context.threads.indexOf(thread)];
      const draft = options.next({
        random,
        count,
        process,
        last: previous?.process === process ? previous : undefined,
      });
      const memory = options.memory(context);
      memory.count = Math.max(memory.count, count + 1);
      return [{ ...draft, process }, customOps(options, count + 1, last)];
    },
    update(context, event) {
      const thread = event.type === 'invoke' ? undefined : context.thread(event.process);
      if (thread === undefined) return this;
      const next = last.slice();
      next[context.threads.indexOf(thread)] = event;
      return customOps(options, count, next);
    },
  };
}

/** Gives every reader the same list, which is computed once when the first reader starts. */
function customFinalReads(
  spec: Parameters<typeof finalReads>[0],
  list: (context: Context) => readonly OpDraft[],
): Generator {
  const memory = runMemory((): { reads?: readonly OpDraft[] } => ({}));
  const readsOf = (context: Context): readonly OpDraft[] => (memory(context).reads ??= list(context));
  return finalReads(spec, {
    range: (context) => [0, readsOf(context).length],
    read: (number, context) => readsOf(context)[number]!,
  });
}
