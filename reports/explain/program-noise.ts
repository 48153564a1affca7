/** Recognizes the steps of programs that add nothing to a trace. */

import { isSql } from '../../application/sql/short-sql.ts';
import { shownTextOf } from '../../application/statements/shown-text.ts';
import type { ProgramStep } from '../../harness/recording/program-steps.ts';

// biome-ignore lint/suspicious/noControlCharactersInRegex: colour codes start with an escape character
const colourCode = /\x1b\[[\d;:]*[mK]/g;

/** A statement up to its first value, which a log may spell differently. */
const statementStart =
  /\b(?:BEGIN|START TRANSACTION|COMMIT|ROLLBACK)\b|\b(?:SELECT|INSERT INTO|UPDATE|DELETE FROM|WITH|SAVEPOINT) [\w\s"`.,*]{1,60}/;
const complaint = /error|fail|exception|warn|slow|timeout|deadlock|retry/i;

/** Redis clients send these commands on each new connection, and ignore their errors. */
export const handshake = /^(?:hello$|info$|client (?:setinfo|maint_notifications) )/i;

const fileRead = /^(?:read|readlink|scandir|open|access|[lf]?stat) (.*)/;
const programFile = /\/node_modules\/|\/(?:package|tsconfig)\.json$|\.(?:[cm]?[jt]sx?|js\.map)$/;

export function readableStep(step: ProgramStep): ProgramStep {
  const { kind, text } = step;
  return { ...step, text: kind === 'log' ? text.replace(colourCode, '') : shownTextOf(step) };
}

function statementKeyOf({ from, text }: ProgramStep): string | undefined {
  const [start] = statementStart.exec(text.replace(/\s+/g, ' ')) ?? [];
  return start && `${from} ${start.trim()}`;
}

/** Returns the log lines that repeat a statement of the same node. */
function echoesIn(steps: readonly ProgramStep[]): readonly ProgramStep[] {
  const statements = steps.filter(
    ({ kind, text }) => kind === 'request' && (isSql(text) || text.search(statementStart) === 0),
  );
  const sent = new Set(statements.map(statementKeyOf));
  sent.delete(undefined);
  // The quoted name of a column, such as "errorMessage", is not a complaint.
  const isComplaint = ({ text }: ProgramStep): boolean => complaint.test(text.replace(/(?:\.|AS )["`]\w+["`]/g, ''));
  return steps.filter((step) => step.kind === 'log' && sent.has(statementKeyOf(step)) && !isComplaint(step));
}

/** A file that the run changes is data, whatever its name. */
function programReadsIn(steps: readonly ProgramStep[]): readonly ProgramStep[] {
  const calls = steps.filter(({ kind }) => kind === 'file');
  const changed = new Set(calls.flatMap(({ text }) => (fileRead.test(text) ? [] : text.split(/:? /))));
  return calls.filter(({ text, response, isLost }) => {
    const [, path = ''] = fileRead.exec(text) ?? [];
    return programFile.test(path) && !changed.has(path) && !isLost && !/^E(?!NOENT)[A-Z]+$/.test(response?.text ?? '');
  });
}

export const noiseIn = (steps: readonly ProgramStep[]): ReadonlySet<ProgramStep> =>
  new Set([...echoesIn(steps), ...programReadsIn(steps)]);
