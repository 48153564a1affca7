/** Explains work that is repeated or lost: by a job after a fault, or by a second delivery. */

import { CauseDraft } from '../../../application/causes/cause-draft.ts';
import { mainWriteOf } from '../../../application/causes/fault-cause.ts';
import {
  compareRows,
  effectOf,
  hasEffect,
  isWrite,
  Statements,
  touches,
} from '../../../application/causes/statements.ts';
import { overlaps } from '../../../application/statements/access.ts';
import type { ApplicationStep, Cause } from '../../../harness/explanations/application-trace.ts';
import type { JobFault } from '../../model/jobs.ts';
import type { RaceForm } from '../../model/results.ts';
import type { TableDifference } from '../../serial/outcome.ts';
import type { Suspect } from '../comparison.ts';
import type { Run } from '../trials.ts';

type Step = ApplicationStep;

const hourMs = 3_600_000;

const withFixes = (cause: Cause, anchor: string): Cause => ({ ...cause, fixes: `docs/guides/fixes.md#${anchor}` });

/** Returns the writes to the places that differ. A response that never arrived does not show whether one took effect. */
function writesOf(failing: Statements, { differences }: Suspect): readonly Step[] {
  const mayCause = (step: Step, { table, rows }: TableDifference): boolean => {
    const { verb, assigned } = (step.decoded && 'sql' in step.decoded && effectOf(step)) || {};
    const setsColumn = rows.some(({ columns }) =>
      columns.some((column) => assigned?.has(column) || assigned?.has(column.toLowerCase())),
    );
    return overlaps(step.writes!, [table]) && (verb !== 'update' || setsColumn);
  };
  const isPermanent = (step: Step): boolean =>
    step.transaction === undefined || failing.transactionOf(step).at(-1)!.ends === 'commit';
  return failing.all.filter(
    (step) =>
      isWrite(step) &&
      differences.some((each) => mayCause(step, each)) &&
      (step.response === undefined || hasEffect(step)) &&
      isPermanent(step),
  );
}

/** Returns one of `some` together with its repetition among `others`. */
function repetitionAmong(some: readonly Step[], others: readonly Step[]): readonly Step[] {
  for (const key of ['text', 'site'] as const) {
    for (const step of some) {
      const again = others.find((other) => other[key] === step[key]);
      if (again !== undefined) return [step, again];
    }
  }
  return [];
}

/** Whether a second such write changes a differing column again, as an increment does. Setting the same value twice is harmless. */
function accumulates(first: Step, again: Step, differences: readonly TableDifference[]): boolean {
  if (first.decoded?.protocol === 'redis') return first.text === again.text && /^[hz]?(?:incr|decr)/i.test(first.text);
  const [one, other] = [effectOf(first)?.assigned, effectOf(again)?.assigned];
  const columns = differences.flatMap(({ rows }) => rows).flatMap(({ columns }) => columns);
  return (
    compareRows(first, again) !== 'different' &&
    columns.some((name) => one?.has(name) && (one.get(name) === undefined || one.get(name) !== other?.get(name)))
  );
}

/** A broken rule is a finding even if the data equals that of the serial run, which may then break the rule too. */
function failsSerially({ run, nearest, differences }: Suspect): boolean {
  const names = (nearest as Run).brokenRules?.names ?? [];
  return differences.length === 0 && names.some((name) => run.brokenRules?.names.includes(name));
}

/** The serial run is the experiment: it has the same fault, but after the job. */
export function causeOfJobFault(suspect: Suspect, fault: JobFault): Cause | undefined {
  const { run, places, differences, nearest } = suspect;
  const failing = new Statements(run.steps);
  const held = failing.steps.find(({ kind }) => kind === 'hold');
  const [event, resumption] = failing.steps.filter(({ kind }) => kind === 'crash' || kind === 'fault');
  if (held === undefined || event === undefined || failsSerially(suspect)) return undefined;
  const writes = writesOf(failing, suspect);
  const ofOthers = writes.filter(({ request, atMs }) => request === undefined && atMs >= event.atMs);
  const [own, again] = repetitionAmong(
    writes.filter(({ request }) => request === 0),
    ofOthers,
  );
  const tables = differences.map(({ table }) => table);
  const done = failing.before(held).findLast((step) => step.request === 0 && isWrite(step) && failing.commitOf(step));
  const pending = held.isResponse || (fault === 'pause' && again) ? [] : [mainWriteOf(held, failing, tables), held];
  const draft = new CauseDraft(failing, [event, resumption, own ?? done, again ?? ofOthers[0], ...pending], {
    names: ['the job'],
    places,
    ...(fault !== 'pause' && { interruption: event }),
  });
  const control = nearest.replies[0] === null ? 'before the job begins' : 'after the job has ended';
  const evidence =
    fault === 'reset'
      ? 'Confirmed: the difference disappears without the reset.'
      : `Confirmed: the difference disappears if the same ${fault} comes ${control}.`;
  const finish = (summary: string): Cause => draft.finish({ isConfirmed: true, summary, evidence });
  const ofTable = differences.filter(({ table }) => again && touches(again, [table]));
  const fewer = ofTable.some(({ inserted }) => inserted.actual < inserted.serial);
  const more = ofTable.some(({ inserted }) => inserted.actual > inserted.serial);
  const isRepeated = again !== undefined && !fewer && (more || accumulates(own!, again, ofTable));
  if (isRepeated && fault === 'pause')
    return withFixes(
      finish(
        `During the pause ${draft.refer(event)}, ${again.node} makes a write ${draft.refer(again)} that the paused job makes too ${draft.refer(own)}.`,
      ),
      'expired-lease',
    );
  if (isRepeated)
    return withFixes(
      finish(
        `The job makes a write ${draft.refer(own)} before the ${fault} ${draft.refer(event)}, and its next attempt makes it again ${draft.refer(again)}.`,
      ),
      'repeated-job',
    );
  const isAbandoned =
    !held.isResponse &&
    fault !== 'pause' &&
    !run.statements
      .slice(run.statements.findLastIndex(({ isOfJob }) => isOfJob) + 1)
      .some(({ site }) => site === pending[0]!.site);
  const hours = Math.floor(run.interruption!.waitedMs / hourMs);
  if (isAbandoned)
    return withFixes(
      finish(
        `The ${fault} ${draft.refer(event)} stops the job before ${draft.refer(...pending)} takes effect, and nothing sends that statement in the next ${hours} hours.`,
      ),
      'lost-job',
    );
  const hasMore = differences.some(({ inserted }) => inserted.actual > inserted.serial);
  const anchor = fault === 'pause' ? 'expired-lease' : hasMore ? 'repeated-job' : 'lost-job';
  return withFixes(
    finish(`The difference appears if the ${fault} ${draft.refer(event)} interrupts the job here.`),
    anchor,
  );
}

/** The serial run is the experiment: it lacks only the second delivery, or the second copy's run of the job. */
export function causeOfRepetition(suspect: Suspect, form: RaceForm): Cause | undefined {
  const isJob = form === 'twice';
  const failing = new Statements(suspect.run.steps);
  const start = isJob
    ? failing.all.find(({ request }) => request === 1)
    : failing.steps.findLast(({ kind }) => kind === 'request');
  if (start === undefined || failsSerially(suspect)) return undefined;
  const writes = writesOf(failing, suspect);
  const [earlier, later] = [
    writes.filter(({ atMs }) => atMs < start.atMs),
    writes.filter(({ atMs }) => atMs >= start.atMs),
  ];
  const [first, again = later[0]] = form === 'late-webhook' ? [] : repetitionAmong(earlier, later);
  const between = earlier.findLast(({ request }) => request === 1);
  const draft = new CauseDraft(failing, [first, between, start, again], {
    places: suspect.places,
    names: isJob
      ? ['job 1', 'job 2']
      : form === 'webhook'
        ? ['delivery 1', 'delivery 2']
        : ['delivery 2', 'the request'],
  });
  const subject = `second ${isJob ? "copy's run" : 'delivery'}`;
  const effect =
    again === undefined ? '' : ` ${draft.refer(again)}${first ? `, as the first did ${draft.refer(first)}` : ''}`;
  const cause = draft.finish({
    isConfirmed: true,
    summary: `The ${subject} ${draft.refer(start)} takes effect${effect}.`,
    evidence: `Confirmed: the difference disappears without the ${subject}.`,
  });
  return withFixes(cause, isJob ? 'job-on-two-workers' : 'repeated-webhook');
}
