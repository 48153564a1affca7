/**
 * Clients submit small text-processing jobs and read their results, both soon and much later. Some submissions reuse a
 * name. The final reads poll every job that may still be running until it ends.
 */
import { exactlyOnceResult } from '../checkers/properties/exactly-once-result.ts';
import { each, eachThread, observed } from '../harness/generators/combinators.ts';
import type { Context, Generator, OpDraft } from '../harness/generators/generator.ts';
import { freshNumbers, runMemory, stream } from '../harness/generators/run-memory.ts';
import type { Workload } from '../harness/parts/test-parts.ts';
import type { Op } from '../history/op.ts';
import type { Value } from '../history/value.ts';

const functions = ['word-count', 'inverted-index', 'histogram'];
const words = ['a', 'b', 'c', 'd', 'e', 'f'];
const splitsMax = 4;
const wordsMax = 6;

/** The number of recent jobs that most reads choose from. */
const recentMax = 20;

/** The number of latest jobs that the final reads cover, in addition to those not known to have ended. */
const latestMax = 100;

/** The pause before a running job is polled again. */
const retryNs = 200_000_000;

/** The jobs of a run, numbered from 1, and the names of the jobs that probes submitted. */
const jobsOf = runMemory(() => ({ count: 0, ended: new Set<Value>(), probes: [] as Value[] }));

function randomJob(context: Context): Value {
  const random = context.stream(stream);
  const split = (): Value => Array.from({ length: random.below(wordsMax + 1) }, () => random.pick(words));
  return { function: random.pick(functions), splits: Array.from({ length: 1 + random.below(splitsMax) }, split) };
}

function nextOp(context: Context): OpDraft {
  const random = context.stream(stream);
  const jobs = jobsOf(context);
  const choice = jobs.count === 0 ? 0 : random.below(16);
  if (choice < 3) return { f: 'submit', key: ++jobs.count, value: randomJob(context) };
  const candidateCount = choice === 15 ? jobs.count : Math.min(recentMax, jobs.count);
  const key = jobs.count - random.below(candidateCount);
  return choice === 3 ? { f: 'submit', key, value: randomJob(context) } : { f: 'result', key, value: null };
}

const hasEnded = ({ f, type, value }: Op): boolean =>
  f === 'result' && type === 'ok' && (value as { readonly state?: Value }).state !== 'running';

/** Tracks the jobs that are known to have ended. */
function track(context: Context, op: Op): void {
  if (hasEnded(op) && (op.value as { readonly state?: Value }).state !== 'none')
    jobsOf(context).ended.add(op.key as Value);
}

/** Returns one client's share of the jobs for the final reads. */
function shareOf(context: Context, thread: number, concurrency: number): readonly Value[] {
  const { count, ended, probes } = jobsOf(context);
  const all = Array.from({ length: count }, (_, i) => count - i);
  return [...all.filter((key, i) => i < latestMax || !ended.has(key)), ...probes].filter(
    (_, i) => i % concurrency === thread,
  );
}

/** Reads one client's share in order. A job that is still running, or whose read failed, is queued again. */
function finalReads(concurrency: number, keys?: readonly Value[], notBeforeNs = 0): Generator {
  return {
    op(context) {
      if (context.freeCount === 0) return ['pending', this];
      const remainingKeys = keys ?? shareOf(context, context.threads[0] as number, concurrency);
      const [key, ...rest] = remainingKeys;
      if (key === undefined) return null;
      const time = Math.max(notBeforeNs, context.time);
      return [{ f: 'result', key, value: null, time }, finalReads(concurrency, rest, notBeforeNs)];
    },
    update(_context, op) {
      if (keys === undefined || op.f !== 'result' || op.type === 'invoke' || hasEnded(op)) return this;
      return finalReads(concurrency, [...keys, op.key as Value], op.time + retryNs);
    },
  };
}

const nameOfProbe = freshNumbers();
const probeKey = (context: Context): string => `recovery ${nameOfProbe(context)}`;

export const jobsWorkload: Workload = {
  name: 'jobs',
  summary:
    'Submits batch jobs and reads their results. Checks that each job has one permanent result, equal to that of a single machine.',
  service: 'jobs',
  checksAnyOps: true,
  create: ({ spec }) => ({
    generator: observed(track, each(nextOp)),
    needsEveryOp: true,
    probes: [
      {
        f: 'submit',
        generator: each((context) => ({ f: 'submit', key: probeKey(context), value: randomJob(context) })),
      },
      { f: 'result', generator: each((context) => ({ f: 'result', key: probeKey(context), value: null })) },
    ],
    watch(context, { f, type, key }) {
      if (f === 'submit' && type === 'ok' && typeof key === 'string') jobsOf(context).probes.push(key);
    },
    finalReads: eachThread(finalReads(spec.concurrency)),
    checkers: [exactlyOnceResult],
  }),
};
