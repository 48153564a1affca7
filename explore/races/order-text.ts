/** Describes how the requests of a finding were interleaved. Each sentence states only what the run's steps show. */

import { overlaps } from '../../harness/races/access.ts';
import type { RaceFinding, RaceStep } from '../../harness/races/results.ts';
import { shortened } from '../../harness/recording/program-steps.ts';
import { shortRequest } from '../../harness/sql/short-sql.ts';
import { displayList } from '../../history/display.ts';

const statementLength = 90;
const responseLengthMax = 70;
const tablesMax = 4;

const at = ({ source }: RaceStep): string => (source === undefined ? '' : ` (${source})`);

const quote = (step: RaceStep): string => `\`${shortRequest(step.text, statementLength)}\`${at(step)}`;

const withoutEffect = /(?:^|; )error: |^(?:skipped after an error|(?:UPDATE|DELETE|INSERT 0) 0)$/;

const isWrite = ({ kind, writes = [], response = '' }: RaceStep): boolean =>
  kind === 'statement' && writes.length > 0 && !withoutEffect.test(response);

const isCommit = ({ text }: RaceStep): boolean => /^(?:commit|end|exec)\b/i.test(text);

/** Finds the first of the tables that the held request has read, and that the other writes during the hold. */
function staleRead(before: readonly RaceStep[], meanwhile: readonly RaceStep[], tables: readonly string[]) {
  const candidates = meanwhile
    .filter((step) => isWrite(step) && !isCommit(step))
    .flatMap((write) =>
      (write.writes ?? []).flatMap((table) => {
        const read = before.find(({ kind, reads = [] }) => kind === 'statement' && overlaps(reads, [table]));
        return read === undefined ? [] : { table, read, write };
      }),
    );
  return tables.flatMap((name) => candidates.filter(({ table }) => table === name))[0];
}

function describeRace(
  names: readonly string[],
  first: number,
  steps: readonly RaceStep[],
  tables: readonly string[],
): readonly string[] {
  const [held, otherHeld] = steps.filter(({ kind }) => kind === 'hold');
  if (held === undefined) return [];
  const [one, other] = names[0] === names[1] ? ['One request', 'the other'] : [names[first], names[1 - first]];
  const before = steps.slice(0, steps.indexOf(held)).filter(({ request }) => request === first);
  const meanwhile = steps
    .slice(
      0,
      steps.findIndex(({ kind }) => kind === 'release'),
    )
    .filter(({ request }) => request === 1 - first);
  const heldTables = held.writes ?? [];
  // Any other table is probably incidental, such as one with the time of the last login.
  const relevant = [...heldTables.filter((table) => tables.includes(table)), ...tables, ...heldTables];
  const stale = staleRead(before, meanwhile, relevant);
  const last = meanwhile.findLast(({ kind }) => kind === 'statement');
  const hasFinished = meanwhile.some(({ kind }) => kind === 'reply');
  const end = hasFinished
    ? 'finishes'
    : otherHeld
      ? `is delayed before ${quote(otherHeld)}`
      : last?.waitedForLock
        ? `waits for a lock at ${quote(last)}`
        : 'does not finish yet';
  const action = stale && (hasFinished || stale.write !== last) ? `writes ${stale.table}${at(stale.write)}` : 'starts';
  return [
    `${one} ${stale ? `reads ${stale.table}${at(stale.read)}, and ` : ''}is delayed ${held.isResponse ? 'after' : 'before'} ${quote(held)}.`,
    `Meanwhile ${other} ${action} and ${end}.`,
  ];
}

function describeInterruption(isCrash: boolean, steps: readonly RaceStep[]): readonly string[] {
  const held = steps.find(({ kind }) => kind === 'hold');
  if (held === undefined) return [];
  const before = steps.slice(0, steps.indexOf(held)).filter((step) => isWrite(step) && step.request === 0);
  // The writes of the transaction whose commit is held have had no effect yet.
  const done = before.findLast(
    (step) =>
      !isCommit(held) ||
      step.connection !== held.connection ||
      isCommit(step) ||
      !overlaps(step.writes ?? [], held.writes ?? []),
  );
  const describe = (step: RaceStep): string =>
    isCommit(step) ? `the commit of ${displayList((step.writes ?? []).slice(0, tablesMax))}${at(step)}` : quote(step);
  const place = `${done ? `after ${describe(done)}, and ` : ''}before ${describe(held)}`;
  if (isCrash) return [`${held.node} is killed ${place}.`];
  const meanwhile = steps.slice(
    0,
    steps.findIndex(({ kind }) => kind === 'release'),
  );
  const job = meanwhile.findLast(
    ({ kind, request, reads = [], writes = [] }) =>
      kind === 'statement' && request === undefined && overlaps([...reads, ...writes], held.writes ?? []),
  );
  const result = job?.response === undefined ? '' : `, and gets ${shortened(job.response, responseLengthMax)}`;
  return [
    `The request is delayed ${place}.`,
    ...(job ? [`Before it continues, ${job.node} sends ${quote(job)}${result}.`] : []),
  ];
}

export function describeOrder(
  { form, requests }: Pick<RaceFinding, 'form' | 'requests'>,
  first: number,
  steps: readonly RaceStep[],
  tables: readonly string[],
): readonly string[] {
  return requests.length === 2
    ? describeRace(requests, first, steps, tables)
    : describeInterruption(form === 'crash', steps);
}
