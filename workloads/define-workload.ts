/** Workloads of the user's own: what clients ask, and how their history is judged, in code of theirs. */
import type { Checker, Verdict } from '../checkers/checker.ts';
import { linearizable } from '../checkers/linearizable/linearizable.ts';
import type { Model } from '../checkers/models/model.ts';
import { unknownName } from '../harness/diagnostics/did-you-mean.ts';
import { checkFieldTypes } from '../harness/diagnostics/field-types.ts';
import { each } from '../harness/generators/combinators.ts';
import type { Context, Generator, OpDraft } from '../harness/generators/generator.ts';
import type { Random } from '../harness/random.ts';
import type { Workload } from '../harness/resolved-test.ts';
import { SpecError } from '../harness/spec.ts';
import { type Call, callsOf } from '../history/calls.ts';
import type { History } from '../history/history.ts';
import type { Op } from '../history/op.ts';
import type { Value } from '../history/value.ts';
import type { KnownServiceName } from '../protocol/service.ts';
import { services } from '../protocol/services/index.ts';
import { ownService } from '../protocol/services/own-service.ts';
import { finalReads } from './final-reads.ts';
import { runMemory, stream } from './run-memory.ts';

/** An op as a workload asks for it. */
export interface AskedOp {
  readonly f: string;
  /** The object that it is about, where there are several. */
  readonly key?: Value;
  /** Default: null. */
  readonly value?: Value;
}

/** What is known when a client is free. The same seed gives the same numbers: take all chance from `random`. */
export interface Turn {
  readonly random: Random;
  /** How many ops all clients have been given before. */
  readonly count: number;
  /** The client. After an op of which nobody knows whether it happened, another takes its place. */
  readonly process: number;
  /** How this client's last op ended; undefined where it has not done any. */
  readonly last: Op | undefined;
}

export interface WorkloadDefinition {
  readonly name: string;
  readonly summary?: string;
  /**
   * A service of ftest whose ops these are, so that every target that offers it can be asked. Default: the workload has a
   * service for itself, of its name, for which targets have a client.
   */
  readonly service?: KnownServiceName;
  /** Of a service of its own, the names of ops that change nothing: without an answer they have not happened. */
  readonly reads?: readonly string[];
  /** What a client does next while faults happen. */
  op(turn: Turn): AskedOp;
  /** After the heal each client does each of them until it is ok: a system that serves again answers all. */
  readonly probes: readonly AskedOp[];
  /** At last, reads that show what has become of everything, by up to three clients on different nodes. */
  finalReads?(count: number): readonly AskedOp[];
  /** What each object does, which must be linearizable: a model of defineModel, or of createModel. This, or check, or both. */
  readonly model?: Model;
  /** Judges a run: all ops of clients, in the order in which they began. */
  check?(calls: readonly Call[], history: History): Verdict;
}

const known: Readonly<Record<keyof WorkloadDefinition, true>> = {
  name: true,
  summary: true,
  service: true,
  reads: true,
  op: true,
  probes: true,
  finalReads: true,
  model: true,
  check: true,
};

const nameForm = /^[a-z][a-z0-9-]*$/;

/** Throws a SpecError, one sentence, for what could not be carried out. */
export function defineWorkload(definition: WorkloadDefinition): Workload {
  const { name, summary = '', service = name, reads = [], probes, model, check } = definition;
  if (typeof name !== 'string' || !nameForm.test(name)) {
    throw new SpecError(
      `a workload's name must be of a-z, 0-9, and -, and begin with a letter, not ${JSON.stringify(name)}`,
    );
  }
  const wrong = (what: string): SpecError => new SpecError(`the workload ${name} ${what}`);
  const unknown = Object.keys(definition).find((field) => !(field in known));
  if (unknown !== undefined) {
    throw new SpecError(unknownName(`field of the workload ${name}`, unknown, Object.keys(known)));
  }
  if (definition.service !== undefined && !services.has(service)) {
    throw new SpecError(
      `the workload ${name}: ${unknownName('service', service, services.keys())}; leave it out for one of its own`,
    );
  }
  if (definition.service === undefined && services.has(name)) {
    throw wrong(`cannot have a service of its own, as ftest has one of that name: add service: '${name}'`);
  }
  if (typeof definition.op !== 'function') throw wrong('must have a function op, which says what a client does next');
  if (!Array.isArray(probes) || probes.length === 0) {
    throw wrong("must have probes: ops that a system which serves answers, such as [{ f: 'read' }]");
  }
  if (model === undefined && check === undefined) throw wrong('must have a model or a check: nothing would judge it');
  checkFieldTypes(definition, { 'a function': ['check', 'finalReads'], 'an array': ['reads'] }, wrong);
  if (model !== undefined && typeof model?.compile !== 'function') {
    throw wrong('must have a model that defineModel or createModel gives');
  }
  const draftOf = (op: AskedOp): OpDraft => {
    if (typeof op?.f === 'string') return { ...op, value: op.value ?? null };
    throw wrong(`must give ops such as { f: 'read', key: 1 }, and gave ${JSON.stringify(op)}`);
  };
  for (const probe of probes) draftOf(probe);
  const memory = runMemory(() => ({ count: 0 }));
  return {
    name,
    summary,
    service,
    ...(definition.service === undefined ? { ownService: ownService(name, reads) } : {}),
    // A check may rest on the final reads.
    ...(check === undefined ? { judgesAnyOps: true } : {}),
    create: ({ spec }) => ({
      generator: turns({ next: (turn) => draftOf(definition.op(turn)), memory }, 0, []),
      probes: probes.map((probe) => {
        const { f } = draftOf(probe);
        // A custom read may return everything that the run wrote.
        return { f, generator: each(() => draftOf(probe)), isScan: f === 'read' || reads.includes(f) };
      }),
      ...(definition.finalReads === undefined
        ? {}
        : { finalReads: lastReads(spec, (context) => definition.finalReads!(memory(context).count).map(draftOf)) }),
      checkers: checkersOf(definition),
    }),
  };
}

function checkersOf({ name, model, check }: WorkloadDefinition): readonly Checker[] {
  return [
    ...(model === undefined ? [] : [linearizable({ model })]),
    ...(check === undefined ? [] : [{ name, check: (history: History) => checkedVerdict(name, check, history) }]),
  ];
}

/** What is no verdict must not pass for one. */
function checkedVerdict(name: string, check: NonNullable<WorkloadDefinition['check']>, history: History): Verdict {
  const verdict: unknown = check(callsOf(history), history);
  const valid = (verdict as Partial<Verdict> | undefined)?.valid;
  if (typeof valid === 'boolean' || valid === 'unknown') return verdict as Verdict;
  throw new TypeError(`check of ${name} must return { valid: true, false, or 'unknown', reason }, and gave ${verdict}`);
}

interface Turns {
  readonly next: (turn: Turn) => OpDraft;
  readonly memory: (context: Context) => { count: number };
}

/** @param last by position of the thread in reach, its last completion */
function turns(options: Turns, count: number, last: readonly (Op | undefined)[]): Generator {
  return {
    op(context) {
      const { free } = context;
      if (free.length === 0) return ['pending', this];
      const random = context.stream(stream);
      const thread = free.length === 1 ? free[0]! : random.pick(free);
      const process = context.process(thread) as number;
      const before = last[context.threads.indexOf(thread)];
      const draft = options.next({ random, count, process, last: before?.process === process ? before : undefined });
      const memory = options.memory(context);
      memory.count = Math.max(memory.count, count + 1);
      return [{ ...draft, process }, turns(options, count + 1, last)];
    },
    update(context, event) {
      const thread = event.type === 'invoke' ? undefined : context.thread(event.process);
      if (thread === undefined) return this;
      const next = last.slice();
      next[context.threads.indexOf(thread)] = event;
      return turns(options, count, next);
    },
  };
}

/** The same list for each reader: it is made once, when the first begins. */
function lastReads(spec: Parameters<typeof finalReads>[0], list: (context: Context) => readonly OpDraft[]): Generator {
  const memory = runMemory((): { reads?: readonly OpDraft[] } => ({}));
  const readsOf = (context: Context): readonly OpDraft[] => (memory(context).reads ??= list(context));
  return finalReads(spec, {
    range: (context) => [0, readsOf(context).length],
    read: (number, context) => readsOf(context)[number]!,
  });
}
