/** Finds the strongest evidence that a difference is harmful. */

import { resourcesOf } from '../../application/statements/access.ts';
import type { RaceForm } from '../model/results.ts';
import type { RaceSymptom } from '../model/symptoms.ts';
import { isAboutData, type Outcome, type TableDifference } from '../serial/outcome.ts';
import type { Suspect } from './comparison.ts';
import { revisionTablesOf } from './revision-tables.ts';
import { isNamedLikeBookkeeping, isNamedLikeHistory, isNamedLikeSessions } from './suggestive-names.ts';

const successesOf = ({ replies }: Outcome): number => replies.filter((reply) => reply?.kind === 'ok').length;

const hasRefusal = ({ replies }: Outcome): boolean => replies.some((reply) => reply?.kind === 'refused');

const isContentOfSession = ({ table, inserted }: TableDifference): boolean =>
  isNamedLikeSessions(table) && inserted.actual === inserted.serial;

const hasRepeatedRows = ({ inserted }: TableDifference): boolean =>
  inserted.actual > inserted.serial && inserted.serial > 0;

function isDeletion({ changes }: Outcome, name: string, isHistory: (table: string) => boolean): boolean {
  const ofData = changes.filter(({ table }) => !isHistory(table));
  // A DELETE may only mark its row. A request that consumes a token also deletes one, but does more.
  return name.startsWith('DELETE ') || (ofData.length > 0 && ofData.every(({ after }) => after === undefined));
}

/** Before the difference is confirmed, this lacks the symptoms that need further runs. */
export function symptomOf(form: RaceForm, firstName: string, suspect: Suspect): RaceSymptom {
  const { kind, run, nearest, differences, cause, laterFailure } = suspect;
  if (run.brokenRules !== undefined) return 'broken-rule';
  if (laterFailure !== undefined) return 'later-failure';
  if (kind === 'error') return 'error';
  const revisions = revisionTablesOf(suspect);
  const isHistory = (table: string): boolean => revisions.includes(table) || isNamedLikeHistory(table);
  const deletesTwice = form === 'twice' && isDeletion(run, firstName, isHistory);
  if (!isAboutData(suspect)) return deletesTwice ? 'double-deletion' : 'replies';

  const services = resourcesOf(run.statements.filter(({ protocol }) => protocol === 'http')).writes;
  if (differences.some((each) => hasRepeatedRows(each) && services.includes(each.table))) return 'repeated-effect';
  const ofData = differences.filter(({ table }) => !isHistory(table));
  if (ofData.length === 0 && deletesTwice) return 'double-deletion';
  const missesRefusal = kind === 'state' && hasRefusal(nearest) && successesOf(run) > successesOf(nearest);
  if (ofData.length === 0 && !missesRefusal) return 'history';
  const isBookkeeping = !missesRefusal && ofData.every(isNamedLikeBookkeeping);
  if (isBookkeeping && cause?.pattern !== 'lost-update') return 'bookkeeping';
  const isRepetition = run.interruption !== undefined || form === 'webhook' || form === 'late-webhook';
  if (isRepetition && ofData.some(hasRepeatedRows)) return 'duplicate';
  if (form === 'pause') return 'other-data';
  if (kind === 'crash') return 'half-done';
  // Beside a run of only one request, the further rows are the remains of one that has failed.
  const hasBoth = form === 'job' || !nearest.replies.includes(null);
  if (hasBoth && ofData.some(hasRepeatedRows)) return 'duplicate';
  if (missesRefusal) return 'missed-refusal';
  if (form === 'twice' && ofData.every(isContentOfSession)) return 'session';
  return cause?.pattern === 'lost-update' ? 'lost-update' : 'other-data';
}
