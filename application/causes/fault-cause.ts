/** Explains a failure that depends on a fault. */

import type { ApplicationStep, Cause } from '../../harness/explanations/application-trace.ts';
import { capitalize } from '../../history/display.ts';
import { CauseDraft } from './cause-draft.ts';
import {
  areIdentical,
  areRelated,
  hasFailed,
  haveSameSender,
  isCommit,
  isWrite,
  ranked,
  type Statements,
  startOf,
  tablesOf,
  touches,
} from './statements.ts';

type Step = ApplicationStep;

/** A crash between two statements that make writes permanent. */
export interface Interruption {
  readonly failing: Statements;
  readonly crash: Step;
  readonly done: Step;
  /** A statement that the server never got. It may belong to another run. */
  readonly missing: Step;
  /** Whether both are known to belong to one request. */
  readonly isOneRequest: boolean;
  /** Whether the only later request is a retry, whose generated values may differ. */
  readonly isRetried?: boolean;
  /** Whether the failure disappears if the crash comes before `done`, and if it follows the last write. */
  readonly passesIfEarlier: boolean;
  readonly passesIfLater: boolean;
  /** The tables in the failed check. */
  readonly tables: readonly string[];
  /** Its columns that differ, if they are known. */
  readonly places?: readonly string[];
}

/** Returns the write that stands for a commit's transaction. */
export function mainWriteOf(step: Step, run: Statements, tables: readonly string[]): Step {
  const writes = isCommit(step) ? run.transactionOf(step).filter(isWrite) : [];
  return ranked(writes, (each) => Number(touches(each, tables)))[0] ?? step;
}

/** @param names The names of the requests. */
export function causeOfInterruption(interruption: Interruption, names?: readonly string[]): Cause {
  const { failing, crash, done, missing, isOneRequest, isRetried, passesIfEarlier, passesIfLater, tables } =
    interruption;
  const first = mainWriteOf(done, failing, tables);
  const second = failing.steps.includes(missing) ? mainWriteOf(missing, failing, tables) : missing;
  const later = failing
    .after(crash)
    .filter(
      (each) =>
        each !== missing && startOf(each) > crash.atMs && (each.request !== undefined || done.request === undefined),
    );
  const repeated = later.find((each) => areIdentical(each, first)) ?? later.find(({ site }) => site === first.site);
  const found = later.find((each) => each.reads?.[0] === first.writes?.[0]);
  const draft = new CauseDraft(failing, [first, done, crash, second, missing, repeated ?? found], {
    names,
    places: interruption.places ?? [],
    interruption: crash,
  });
  const [before, after] = [draft.refer(first, done), draft.refer(second, missing)];
  // If a retry makes both writes, nothing is left half done.
  const isRepeatOf = (write: Step, step: Step): boolean =>
    (isRetried ? step.site === write.site : areIdentical(step, write)) && failing.commitOf(step) !== undefined;
  const isRedone = [first, second].every((write) => later.some((step) => isRepeatOf(write, step)));
  const isProved = passesIfEarlier && passesIfLater && isOneRequest && !isRedone;
  const transaction = (first.transaction ?? second.transaction) === undefined ? 'transaction' : 'shared transaction';
  const again = isRedone
    ? ` ${capitalize(draft.senderOf(repeated!))} then makes the first write again ${draft.refer(repeated)}.`
    : '';
  const end = isOneRequest ? "the request's last write" : after;
  return draft.finish({
    isConfirmed: passesIfEarlier,
    ...(isProved && { pattern: 'writes-without-transaction' }),
    summary: isProved
      ? `Two writes without a ${transaction}: ${before} takes effect, but ${after} does not, because ${crash.node} is killed.`
      : `${done.to} gets ${before}, but ${crash.node} is killed before ${after} takes effect.${again}`,
    evidence: passesIfEarlier
      ? `Confirmed: the failure disappears if the crash comes before ${draft.refer(done)}${passesIfLater && !isRedone ? `, or after ${end}` : ''}.`
      : 'No experiment confirmed that the failure depends on this place of the crash.',
  });
}

const followersMax = 3;

/** A value that is shortened or masked may stand for several. */
const incompleteValue = /…|\*\*\*|\(\d+ bytes\)|\(binary\)/;

/**
 * Shows what an application did about a statement that a fault has hit.
 *
 * @param isLast Whether the run has no later fault. The experiment left those out too.
 */
export function causeOfFault(
  failing: Statements,
  fault: Step,
  hit: Step,
  isLast: boolean,
  tables: readonly string[],
): Cause {
  const write = mainWriteOf(hit, failing, tables);
  const later = failing.after(hit);
  const repeated = later.find((each) => areIdentical(each, write)) ?? later.find(({ site }) => site === write.site);
  const earlier = failing.before(write).findLast((each) => haveSameSender(each, hit) && isWrite(each));
  const followers = later.filter(
    (each) => areRelated(each, hit) && (isWrite(each) || (hasFailed(each) && tablesOf(each).length > 0)),
  );
  const reply = failing.steps.find(({ kind, request }) => kind === 'reply' && request === hit.request);
  const [follower, ...others] = followers.slice(0, hit.request === undefined ? 1 : followersMax);
  const draft = new CauseDraft(failing, [fault, hit, write, follower, repeated, reply, earlier, ...others]);
  const outcome =
    hit.response === undefined
      ? `${draft.senderOf(hit)} gets no response to ${draft.refer(hit)}`
      : `${hit.to} executes ${draft.refer(hit)}, but ${draft.senderOf(hit)} never gets the response`;
  const again =
    repeated?.text === write.text && !incompleteValue.test(write.text)
      ? ` ${draft.refer(repeated)} is the same statement as ${draft.refer(write)}.`
      : '';
  return draft.finish({
    isConfirmed: true,
    summary: `With the fault ${draft.refer(fault)}, ${outcome}.${again}`,
    evidence: `Confirmed: the failure disappears without ${draft.refer(fault)}${isLast ? '' : ' and the later faults, but remains if only the later ones are left out'}.`,
  });
}
