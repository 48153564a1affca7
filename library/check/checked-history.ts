/** The result for one history, as `ftest check --json` prints it. */
import type { Validity, Verdict } from '../../checkers/checker.ts';
import type { TransactionalVerdict } from '../../checkers/transactional/evidence.ts';
import type { Headline } from '../../harness/results.ts';
import type { History } from '../../history/history.ts';
import type { Judge } from '../../judging/judge.ts';
import { type ProofKind, proofOf } from '../../judging/proof.ts';
import { headlineOf } from '../../reports/explain/headline.ts';
import type { CheckedFile } from '../../reports/html/history-report.ts';
import type { GivenOptions } from '../options/table.ts';
import type { Source } from './sources.ts';

/** What `ftest check --json` prints of one history. */
export interface CheckedHistory {
  readonly file: string;
  readonly valid: Validity;
  readonly reason?: string;
  /** What went wrong, in a line that everybody understands; only of an invalid history. */
  readonly headline?: Headline;
  /** What the ops were done on; null where there are none, or the workload of a run that only its own checkers judge. */
  readonly workload: string | null;
  /** Who says so: the caller, the run's test.json, or the ops themselves. */
  readonly workloadFrom: 'option' | 'run' | 'ops' | null;
  /** What it was held to; null where the run's own checkers judged. */
  readonly model: string | null;
  readonly order: 'line' | 'time';
  readonly anomalies: readonly string[];
  /** The models that the history certainly does not satisfy, the weakest of them; then all that are stronger. */
  readonly not: readonly string[];
  readonly alsoNot: readonly string[];
  /** Clients' ops. */
  readonly ops: number;
  readonly parseMs: number;
  readonly checkMs: number;
  /** What a reader of the verdict should know: what was read as what, what was left out, what may be behind a violation. */
  readonly notes?: readonly string[];
  /** What a valid verdict rests on, of objects and transactions; see proofOf. */
  readonly proof?: ProofKind;
  /** Of transactions: pairs of writes of which it is not known which came first, where no order was found. */
  readonly openPairs?: number;
  /** What else the checker said. Its indexes are positions in the history, from 0, in the order named above. */
  readonly evidence: { readonly [detail: string]: unknown };
  /** The line that the file ended within: of a run whose harness died. */
  readonly cutAtLine?: number;
  /** Of a run's folder: the verdict of all its checks, as results.json has it. Here only the history is judged again. */
  readonly recorded?: Validity;
}

/** What it prints, among several, of one that cannot be judged. */
export interface RefusedHistory {
  readonly file: string;
  readonly valid: 'unknown';
  readonly error: string;
  /** From 1, where the error has a place. */
  readonly line?: number;
  readonly column?: number;
}

/** What was found out of one history. */
export interface Found {
  readonly verdict: Verdict;
  readonly judge?: Judge;
  /** The run's workload, where its own checkers judged. */
  readonly byRun?: string;
  readonly parseMs: number;
  readonly checkMs?: number;
  readonly history?: History;
  readonly notes?: readonly string[];
}

export const orderOf = ({ logs }: Source, { order }: GivenOptions<'check'>): 'line' | 'time' =>
  order ?? (logs === undefined ? 'line' : 'time');

export function checkedHistory(source: Source, found: Found, options: GivenOptions<'check'>): CheckedHistory {
  const { verdict, judge, byRun, parseMs, checkMs = 0, history, notes = [] } = found;
  const { valid, reason } = verdict;
  const evidence = Object.fromEntries(Object.entries(verdict).filter(([field]) => !toldApart.has(field)));
  const workload = byRun ?? judge?.workload ?? null;
  const { anomalies, not, alsoNot } = (valid === false ? judge?.ruledOut(verdict) : undefined) ?? nothingRuledOut;
  const checkers = (verdict.checkers ?? { [workload ?? 'history']: verdict }) as Readonly<Record<string, Verdict>>;
  const headline = valid === false && history !== undefined ? headlineOf({ checkers }, history) : undefined;
  const recorded = source.run?.results?.valid;
  const says = options.workload !== undefined ? 'option' : source.run !== undefined ? 'run' : 'ops';
  return {
    file: source.name,
    valid,
    ...(reason === undefined ? {} : { reason }),
    ...(headline === undefined ? {} : { headline }),
    workload,
    workloadFrom: workload === null ? null : says,
    model: judge?.model ?? null,
    order: orderOf(source, options),
    anomalies,
    not,
    alsoNot,
    ops: history?.clientInvocations().length ?? 0,
    parseMs,
    checkMs,
    ...(notes.length === 0 ? {} : { notes }),
    ...(judge === undefined ? {} : restsOn(verdict, judge)),
    evidence,
    ...(history?.cutAtLine === undefined ? {} : { cutAtLine: history.cutAtLine }),
    ...(recorded === undefined ? {} : { recorded }),
  };
}

/** Of a verdict what stands beside the evidence. */
const toldApart: ReadonlySet<string> = new Set([
  'valid',
  'reason',
  'ops',
  'anomalies',
  'not',
  'alsoNot',
  'proof',
  'openPairs',
]);

function restsOn(verdict: Verdict, judge: Judge): Pick<CheckedHistory, 'proof' | 'openPairs'> {
  const proof = proofOf(verdict, judge);
  const { openPairs } = verdict as Partial<TransactionalVerdict>;
  return { ...(proof === undefined ? {} : { proof }), ...(openPairs === undefined ? {} : { openPairs }) };
}

const nothingRuledOut = { anomalies: [], not: [], alsoNot: [] } as const;

export const notJudged = { workload: 'not known', model: 'not checked', checkMs: 0 } as const;

export function reportedFile(checked: CheckedHistory, history: History): CheckedFile {
  const { file: name, valid, reason, headline, ops, anomalies, not, alsoNot, evidence, checkMs } = checked;
  const workload = checked.workload ?? notJudged.workload;
  const model = checked.model ?? (checked.workloadFrom === 'run' ? 'as its run was checked' : 'what the workload says');
  const ruledOut = { anomalies, not, alsoNot };
  return {
    name,
    history,
    ...(headline === undefined ? {} : { headline }),
    verdict: { valid, ...(reason === undefined ? {} : { reason }), ops, ...ruledOut, ...evidence },
    workload,
    model,
    checkMs,
  };
}
