/**
 * Checks each sentence about a role, a delivery, or a time against a separate record of the nodes' steps, for every
 * named bug. The record shares no code with the explanations, and takes roles from the steps instead of `nodeChanges`.
 */

import { afterAll, expect, test } from 'vitest';
import { shrinkFinding, startWorkers } from '../../engine/explore/shrink-finding.ts';
import { createRegistry } from '../../engine/registry.ts';
import { perform } from '../../engine/runs/perform.ts';
import { violationOf } from '../../explore/runs/violation.ts';
import { isNodeFailure } from '../../harness/diagnostics/failures.ts';
import { unrecorded } from '../../harness/run/memory-journal.ts';
import { displayMs, displayTime } from '../../history/display.ts';
import { causalPastOf } from '../../reports/explain/causal-past.ts';
import { eventsBetween } from '../../reports/explain/recent-events.ts';
import { traceOfRun } from '../../reports/explain/run-trace.ts';
import { StepLog } from '../../reports/explain/step-log.ts';
import { violationsOf } from '../../reports/explain/verdict.ts';
import { isThorough } from '../testing/cases.ts';
import { casesIf } from '../testing/outside.ts';
import { revealingTests } from './named-bugs.ts';

const registry = createRegistry();
const checked = { runs: 0, shrunk: 0, sentences: 0 };

/** Runs a test. Each entry of the record has its position `seq`, and the number of history `lines` before it. */
async function recorded(spec, log?: StepLog) {
  const entries = [];
  const last = new Map();
  let lines = 0;
  const add = (entry) => entries[entries.push({ ...entry, seq: entries.length, lines }) - 1];
  const inner = log?.wrapJournal(unrecorded) ?? unrecorded;
  const forwarded = ['sent', 'left', 'ended', 'stored', 'answered'].map((name) => [name, (...a) => log?.[name](...a)]);
  const journal = {
    ...inner,
    record: (op) => {
      add({ op, atNs: op.time });
      lines++;
      inner.record(op);
    },
    nodeChanged: (change) => {
      const { node, role, time: atNs } = change;
      if (role === 'down') last.set(node, add({ node, atNs, role, primary: false, before: last.get(node) }));
      inner.nodeChanged?.(change);
    },
    invariantBroken: (broken) => {
      add({ broken, atNs: broken.time });
      inner.invariantBroken?.(broken);
    },
    trace: {
      ...Object.fromEntries(forwarded),
      stepped: (atNs, node, event, effects, description) => {
        const { role, term, primary } = description;
        const before = last.get(node);
        const isSame = before?.role === role && before.term === term && before.primary === primary;
        if (log || !isSame)
          last.set(node, add({ node, atNs, event, effects: [...effects], role, term, primary, before }));
        log?.stepped(atNs, node, event, effects, description);
      },
    },
  };
  checked.runs++;
  return { ...(await perform(spec, registry, journal)), entries };
}

function expectTrue(sentence, isTrue) {
  checked.sentences++;
  if (!isTrue) expect.fail(`The recorded steps contradict: ${sentence}`);
}

/** A primary may be called by its role only if the role implies that it is one. */
const hasTitle = (step, title, entries) =>
  step?.primary &&
  (title === 'a primary' ||
    (step.role === title && !entries.some((e) => e.role === title && !e.primary && e.seq < step.seq)));

const becomes = (step, title, term, entries) =>
  hasTitle(step, title, entries) &&
  (term === undefined || step.term === Number(term)) &&
  (!step.before?.primary ||
    (title !== 'a primary' && (step.before.term !== step.term || step.before.role !== step.role)));

const stepsDown = (step) => step.before?.primary && !step.primary && step.role !== 'down';
const restarts = (step) => step.before?.role === 'down';

function checkHeadline({ results, history, entries }) {
  const { before, evidence, window, checker } = results.headline ?? {};
  if (window !== undefined) {
    const end = entries.find((e) => (checker === 'invariants' ? e.broken : e.op?.time === window.toNs));
    const past = entries.slice(0, end.seq);
    const lastOf = (node) => past.findLast((e) => e.node === node);
    const [, time, clauses] = /^At the violation \((.*?)\), (.*)\.$/.exec(before) ?? [];
    if (before !== undefined) expectTrue(before, time === displayTime(end.atNs));
    for (const clause of clauses?.split('; ') ?? []) expectTrue(clause, isRecent(clause, end, entries));
    const [split, names, title] = /(n\d+(?:,? (?:and )?n\d+)+) \w+ believed they were the (\w+)/.exec(evidence) ?? [];
    for (const node of names?.match(/n\d+/g) ?? []) expectTrue(split, hasTitle(lastOf(node), title, entries));
  }
  for (const { failure } of violationsOf(results).slice(0, 3)) {
    const first = failure.clash?.by ?? (failure.conflict ?? failure.minimal)[0];
    const during = entries.filter(({ lines }) => first < lines && lines <= failure.completion);
    for (const text of eventsBetween(failure, [], results.nodeChanges, history)) {
      const [, time, node, title, term] = /^(.*): (\S+) becomes (.*?)(?: in term (\d+))?$/.exec(text);
      const isIt = (e) => e.node === node && displayTime(e.atNs) === time && becomes(e, title, term, entries);
      expectTrue(text, during.some(isIt));
    }
  }
}

/** Whether a clause about the events before the violation at `end` is true. An unknown clause is false. */
function isRecent(clause, end, entries) {
  const [, node, title, duration] = /^(\S+) had been (.*) for (.*)$/.exec(clause) ?? [];
  // The lines of one instant are nanoseconds apart, which may change the rounding.
  const hasAge = (e, age) => [-1000, 0, 1000].some((ns) => displayMs((end.atNs - e.atNs + ns) / 1e6) === age);
  if (duration !== undefined) {
    let step = entries.findLast((e) => e.node === node && e.seq < end.seq);
    while (hasTitle(step, title, entries) && step.before?.primary) step = step.before;
    return hasTitle(step, title, entries) && hasAge(step, duration);
  }
  const [, subject, verb, age] =
    /^(n\d+|the partition|the fault ".*") (?:had )?(.*?) (?:in that instant|([\d.]+ m?s) earlier)$/.exec(clause) ?? [];
  const then = entries.filter((e) =>
    age ? e.seq < end.seq && hasAge(e, age) : Math.abs(e.atNs - end.atNs) < 1000 && e.lines <= end.lines,
  );
  const steps = then.filter((e) => e.node === subject);
  const faults = then.flatMap(({ op }) => (op?.process === 'nemesis' ? op : []));
  const [, change, named] =
    /^(became|stopped being) (.*)/.exec(verb?.replace('stepped down', 'stopped being leader')) ?? [];
  if (change === 'became') return steps.some((e) => becomes(e, named, undefined, entries));
  if (change !== undefined) return steps.some((e) => stepsDown(e) && hasTitle(e.before, named, entries));
  if (verb === 'finished restarting') return steps.some(restarts);
  if (verb === 'crashed') return steps.some(({ role }) => role === 'down');
  if (verb === 'healed') return faults.some(({ f }) => f === 'heal' || f === 'partition');
  if (verb === 'ended') return faults.length > 0;
  const fault = { resumed: 'resume', 'been paused': 'pause', 'was paused': 'pause' }[verb];
  return faults.some(({ f, value }) => f === fault && value.nodes.includes(subject));
}

function checkTrace({ results, history, entries }, log, spec) {
  const past = causalPastOf(results, history, log.entries);
  const nodeIds = Array.from({ length: spec.nodes }, (_, i) => `n${i + 1}`);
  const text = traceOfRun({ history, log: log.entries, past, nodeIds }, 300, 50).lines.join('\n');
  const isEnd = (e) => (Number.isInteger(past.end) ? e.op?.index === past.end : e.broken);
  const shown = Number.isFinite(past.end) ? entries.slice(0, entries.findIndex(isEnd) + 1) : entries;
  const steps = new Map();
  const arrivals = new Map();
  const sends = new Map();
  const push = (map, key, item) =>
    map
      .set(key, map.get(key) ?? [])
      .get(key)
      .push(item);
  for (const e of shown) {
    if (e.node) push(steps, `${displayTime(e.atNs)} ${e.node}`, e);
    if (e.event?.message) push(arrivals, e.event.message.body, e);
    for (const { type, to, body } of e.effects ?? []) if (type === 'send') push(sends, body, `${e.node} ${to}`);
  }
  const heal = entries.find(({ op }) => op?.f === 'phase' && op.value === 'heal')?.seq;

  /** Whether the remarks on the sends in `details` agree with the arrivals of a step's messages. */
  const agrees = (step, details) => {
    const claims = new Map();
    for (const [, type, to, remarks = ''] of details.matchAll(
      /send (\S+) to (n\d+(?:,? (?:and )?n\d+)*)(?: \((.*?)\))?/g,
    )) {
      for (const node of to.match(/n\d+/g)) {
        const own = remarks.split('; ').filter((r) => r && (r.match(/n\d+/g)?.includes(node) ?? true));
        for (const remark of own.length > 0 ? own : ['']) push(claims, `${type} ${node}`, remark);
      }
    }
    return [...claims].every(([key, remarks]) => {
      const sent = step.effects.filter((e) => e.type === 'send' && `${e.body.type} ${e.to}` === key);
      // The record cannot tell apart several sends of one object.
      if (sent.some(({ to, body }) => sends.get(body).filter((link) => link === `${step.node} ${to}`).length > 1))
        return true;
      const fates = sent.map(({ to, body }) =>
        arrivals.get(body)?.find((e) => e.node === to && e.event.message.src === step.node),
      );
      const [missing, late] = [false, true].map((isLate) => remarks.filter((r) => r && r.includes('until') === isLate));
      const lost = fates.filter((fate) => fate === undefined).length;
      // A remark without a count covers all messages to the node, unless the step lists them in several places.
      const isSplit = details.split(`send ${key.split(' ')[0]} to`).length > 2;
      const claimed = missing.reduce((sum, r) => sum + (Number.parseInt(r, 10) || sent.length), 0);
      return (
        sent.length > 0 &&
        (isSplit ? missing.length > 0 === lost > 0 : claimed === lost) &&
        late.every((r) => fates.some((fate) => fate && r.endsWith(displayTime(fate.atNs)))) &&
        (late.length > 0 || !fates.some((fate) => step.seq < heal && heal < fate?.seq))
      );
    });
  };

  for (const event of text.split(/\n(?= *\d+\.\d{3} s {2})/).filter(Boolean)) {
    const [, time, sentence, details] = /^ *([\d.]+ s) {2}(.*)([\s\S]*)/.exec(event);
    const then = steps.get(`${time} ${/^(?:Term \d+ begins on )?(n\d+)/.exec(sentence)?.[1]}`) ?? [];
    const when = (pattern, isTrue) => {
      const match = pattern.exec(sentence);
      if (match)
        expectTrue(
          event,
          then.some((step) => isTrue(step, ...match.slice(1))),
        );
    };
    when(/^n\d+ becomes (.*?)(?: in term (\d+))?\.$/, (step, title, term) => becomes(step, title, term, entries));
    when(/^n\d+ starts as (.*)\.$/, (step, title) => !step.before && hasTitle(step, title, entries));
    when(/^n\d+ stops being/, stepsDown);
    when(/^n\d+ restarts/, restarts);
    when(/^n\d+ crashes/, ({ role }) => role === 'down');
    when(/^Term (\d+) begins/, (step, term) => step.term === Number(term));
    when(/^n\d+ starts with/, (step) => step.event?.type === 'start' && agrees(step, details));
    when(/^n\d+'s "(.*)" timer/, (step, name) => step.event?.name === name && agrees(step, details));
    when(/^n\d+ receives (\S+) from (?:process \d+ \()?(\w+)(?:.*sent at ([\d.]+ s))?/, (step, type, src, sentAt) => {
      const { message } = step.event ?? {};
      if (message?.body.type !== type || message.src !== src || !agrees(step, details)) return false;
      return (
        !sentAt || steps.get(`${sentAt} ${src}`)?.some((e) => e.effects?.some(({ body }) => body === message.body))
      );
    });
    for (const [reply, id, client, remark] of details.matchAll(
      /reply \S+ \{.*?in_reply_to: (\d+).*? to (c\d+)( \(not received\))?/g,
    )) {
      const request = shown.find(
        ({ event }) => event?.message?.src === client && event.message.body.msg_id === Number(id),
      );
      const { op } = shown.find((e) => e.seq > request.seq && `c${e.op?.process + 1}` === client) ?? {};
      const isAnswered =
        op !== undefined && op.type !== 'invoke' && !['timeout', 'connection-reset'].includes(op.error);
      const replies = shown.flatMap(
        (e) => e.effects?.filter(({ to, body }) => to === client && body.in_reply_to === Number(id)) ?? [],
      );
      // The history does not distinguish a reply that reports a timeout from the client's own timeout.
      if (op?.error === 'timeout' && replies.some(({ body }) => body.code === 0)) continue;
      // A reply may be accepted before an invariant is broken, and its history line may follow that.
      if (replies.length === 1 || !remark) expectTrue(`${time} ${reply}`, remark ? !isAnswered : isAnswered || !op);
    }
  }
}

async function checkAll(spec) {
  const log = new StepLog();
  const run = await recorded(spec, log);
  checkHeadline(run);
  checkTrace(run, log, spec);
}

/** Returns the first invalid one of a few runs, shrunk by a fixed number of attempts. */
async function shrunkRun(base) {
  for (let seed = 1; seed <= 4; seed++) {
    const spec = { ...base, seed };
    const violation = violationOf((await perform(spec, registry, unrecorded)).results);
    if (violation === undefined) continue;
    const [workers, limit] = [startWorkers(1, registry), new AbortController()];
    let attempts = 0;
    const run = (question) => {
      if (++attempts === 60) limit.abort();
      return workers.run(question);
    };
    checked.shrunk++;
    return (await shrinkFinding({ spec, violation }, { ...workers, run }, registry, 1e9, limit.signal)).spec;
  }
  return undefined;
}

const findings = revealingTests();
/** In these targets a primary has no role of its own. */
const roleless = ['two-phase-commit', 'log-broker'].map((name) => findings.find(({ spec }) => spec.target === name));
casesIf(isThorough, 'the explanations of every named bug', () => []);
const sample = (isThorough ? findings : roleless).map(({ spec }) => spec);

test.each(sample)('the explanations of $target with $bug agree with the steps', async (spec) => {
  // Nodes that throw leave no results to explain.
  const unlessThrown = (error) => {
    if (!isNodeFailure(error)) throw error;
  };
  if (isThorough) checkHeadline(await recorded(spec));
  const short = { ...spec, timeLimitMs: 1500, nemesisIntervalMs: 200, rate: 40 };
  const anyOrder = { ...short, nemesis: ['any-order'], timeLimitMs: 500, opTimeoutMs: 300 };
  for (const each of [short, anyOrder]) {
    await checkAll(each).catch(unlessThrown);
    if (each === short && !isThorough) continue;
    await shrunkRun(each)
      .then((small) => small && checkAll(small))
      .catch(unlessThrown);
  }
});

afterAll(() => {
  expect(checked.sentences).toBeGreaterThan(checked.runs);
  if (isThorough) console.log(checked);
});
