/** The result for one history, as `ftest check --json` prints it. */

import type { Validity, Verdict } from '../../checkers/checker.ts';
import { checkConvergence } from '../../checkers/properties/convergence.ts';
import type { TransactionalVerdict } from '../../checkers/transactional/evidence.ts';
import type { QuotedOp } from '../../harness/explanations/quoted-op.ts';
import type { Headline } from '../../harness/results/results.ts';
import type { History } from '../../history/history.ts';
import type { HistoryChecker } from '../../history-check/history-checker.ts';
import { type ProofKind, proofOf } from '../../history-check/proof.ts';
import { headlineOf } from '../../reports/explain/headline.ts';
import type { CheckedFile } from '../../reports/html/history-report.ts';
import { quotesFromStored } from '../../reports/quotes/quoted-ops.ts';
import type { GivenOptions } from '../options/table.ts';
import type { Source } from './sources.ts';

/** The verdict on one history, with its evidence. */
export interface CheckedHistory {
  /** The name of the file or folder. */
  readonly file: string;
  readonly valid: Validity;
  /** The explanation of an invalid or unknown verdict, or a remark on a valid one. */
  readonly reason?: string;
  /** A one-line description of the violation. Only an invalid history has one. */
  readonly headline?: Headline;
  /** The requests and replies that a stored run has for the ops of the violations. */
  readonly quotes?: readonly QuotedOp[];
  /** The name of the workload, or null if there are no ops. */
  readonly workload: string | null;
  /** The source of the workload's name: the caller, the run's test.json, or the ops. */
  readonly workloadFrom: 'option' | 'run' | 'ops' | null;
  /** The consistency model, or null if the workload or the run's own checkers define the property. */
  readonly model: string | null;
  /** Whether ops were ordered by line or by time. */
  readonly order: 'line' | 'time';
  /** The names of the anomalies that were found. */
  readonly anomalies: readonly string[];
  /** The weakest models that the history violates. */
  readonly not: readonly string[];
  /** The stronger models that it therefore violates too. */
  readonly alsoNot: readonly string[];
  /** The number of client ops. */
  readonly ops: number;
  /** The time spent reading. */
  readonly parseMs: number;
  /** The time spent checking. */
  readonly checkMs: number;
  /** Remarks on how the input was interpreted, what was omitted, and possible causes of a violation. */
  readonly notes?: readonly string[];
  /** The basis of a valid verdict on objects or transactions. */
  readonly proof?: ProofKind;
  /** The number of pairs of writes whose order is unknown, if no order of the transactions was found. */
  readonly openPairs?: number;
  /** The rest of the checker's verdict. Its indexes are positions in the history, from 0, according to `order`. */
  readonly evidence: { readonly [detail: string]: unknown };
  /** The number of the truncated last line, if the run was killed while writing it. */
  readonly cutAtLine?: number;
  /** The verdict in a stored run's results.json, which covers all its checks. `valid` covers only the history. */
  readonly recorded?: Validity;
}

/** The entry for a history that cannot be checked, if there are several. */
export interface RefusedHistory {
  readonly file: string;
  readonly valid: 'unknown';
  readonly error: string;
  /** The one-based position of the error, if it has one. */
  readonly line?: number;
  readonly column?: number;
}

export interface CheckOutcome {
  readonly verdict: Verdict;
  readonly checker?: HistoryChecker;
  /** The run's workload, if its own checkers were used. */
  readonly runWorkload?: string;
  readonly parseMs: number;
  readonly checkMs?: number;
  readonly history?: History;
  readonly notes?: readonly string[];
}

export const orderOf = ({ logs }: Source, { order }: GivenOptions<'check'>): 'line' | 'time' =>
  order ?? (logs === undefined ? 'line' : 'time');

export function checkedHistory(source: Source, outcome: CheckOutcome, options: GivenOptions<'check'>): CheckedHistory {
  const { verdict, checker, runWorkload, parseMs, checkMs = 0, history, notes = [] } = outcome;
  const { valid, reason } = verdict;
  const evidence = Object.fromEntries(Object.entries(verdict).filter(([field]) => !topLevelFields.has(field)));
  const workload = runWorkload ?? checker?.workload ?? null;
  const { anomalies, not, alsoNot } = (valid === false ? checker?.ruledOut(verdict) : undefined) ?? nothingRuledOut;
  const checkers = (verdict.checkers ?? { [workload ?? 'history']: verdict }) as Readonly<Record<string, Verdict>>;
  // Diverged replicas explain a violation of any model. A run's own checkers already follow the target's guarantees.
  const causes = (ops: History) => (runWorkload === undefined ? { convergence: checkConvergence(ops) } : {});
  const headline =
    valid === false && history !== undefined
      ? headlineOf({ checkers: { ...checkers, ...causes(history) } }, history)
      : undefined;
  const recorded = source.run?.results?.valid;
  const workloadSource = options.workload !== undefined ? 'option' : source.run !== undefined ? 'run' : 'ops';
  return {
    file: source.name,
    valid,
    ...(reason === undefined ? {} : { reason }),
    ...(headline === undefined ? {} : { headline }),
    ...(headline && history && quotesFromStored({ checkers, headline }, history, source.run?.results ?? {})),
    workload,
    workloadFrom: workload === null ? null : workloadSource,
    model: checker?.model ?? null,
    order: orderOf(source, options),
    anomalies,
    not,
    alsoNot,
    ops: history?.clientInvocations().length ?? 0,
    parseMs,
    checkMs,
    ...(notes.length === 0 ? {} : { notes }),
    ...(checker === undefined ? {} : proofFields(verdict, checker)),
    evidence,
    ...(history?.cutAtLine === undefined ? {} : { cutAtLine: history.cutAtLine }),
    ...(recorded === undefined ? {} : { recorded }),
  };
}

/** The fields of a verdict that are reported outside `evidence`. */
const topLevelFields: ReadonlySet<string> = new Set([
  'valid',
  'reason',
  'ops',
  'anomalies',
  'not',
  'alsoNot',
  'proof',
  'openPairs',
]);

function proofFields(verdict: Verdict, checker: HistoryChecker): Pick<CheckedHistory, 'proof' | 'openPairs'> {
  const proof = proofOf(verdict, checker);
  const { openPairs } = verdict as Partial<TransactionalVerdict>;
  return { ...(proof === undefined ? {} : { proof }), ...(openPairs === undefined ? {} : { openPairs }) };
}

const nothingRuledOut = { anomalies: [], not: [], alsoNot: [] } as const;

export const notChecked = { workload: 'not known', model: 'not checked', checkMs: 0 } as const;

export function reportedFile(checked: CheckedHistory, history: History): CheckedFile {
  const { file: name, valid, reason, headline, quotes, ops, anomalies, not, alsoNot, evidence, checkMs } = checked;
  const workload = checked.workload ?? notChecked.workload;
  const model =
    checked.model ?? (checked.workloadFrom === 'run' ? 'the checkers of its run' : 'defined by the workload');
  const ruledOut = { anomalies, not, alsoNot };
  return {
    name,
    history,
    ...(headline === undefined ? {} : { headline }),
    ...(quotes && { quotes }),
    verdict: { valid, ...(reason === undefined ? {} : { reason }), ops, ...ruledOut, ...evidence },
    workload,
    model,
    checkMs,
  };
}
