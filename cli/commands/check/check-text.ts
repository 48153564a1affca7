/** Formats the verdicts of `ftest check` for the terminal. */

import type { Validity } from '../../../checkers/checker.ts';
import { type Explained, explanationOf } from '../../../checkers/explained.ts';
import type { KeyFailure, Linearization } from '../../../checkers/linearizable/evidence.ts';
import type { AvailabilityVerdict } from '../../../checkers/properties/availability.ts';
import type { PerfVerdict } from '../../../checkers/properties/perf.ts';
import type { TransactionalVerdict } from '../../../checkers/transactional/evidence.ts';
import type { CheckedHistory } from '../../../engine/check/checked-history.ts';
import {
  displayCount,
  displayMs,
  displayText,
  displayValue,
  plural,
  truncate,
  withArticle,
} from '../../../history/display.ts';
import { type History, okCode } from '../../../history/history.ts';
import { mapOf, type Value } from '../../../history/value.ts';
import type { HistoryChecker } from '../../../history-check/history-checker.ts';
import { describeOpenPairs } from '../../../history-check/proof.ts';
import { alignColumns, isRecord } from '../../../reports/explain/field-text.ts';
import { describeToleratedLosses, verdictWord } from '../../../reports/explain/verdict.ts';
import { describeQuotes } from '../../../reports/quotes/quotes-text.ts';

/** The words that name a property and its violation. */
type PropertyWording = Pick<HistoryChecker, 'property' | 'breach' | 'model'>;

/** Limits on the printed linearizations. */
const ordersMax = 3;
const stepsMax = 30;

/** Limits on the printed transactional anomalies. */
const anomaliesMax = 4;
const transactionsMax = 6;
const transactionLength = 100;

const quoteColumns = 100;

const onKey = (key: Value | undefined): string => (key === undefined ? '' : ` on key ${displayValue(key)}`);

const nameOf = (key: Value): string => (key === null ? 'the object' : `key ${displayValue(key)}`);

/** Formats a verdict, followed by its evidence unless `quiet` is set. */
export function describeChecked(
  checked: CheckedHistory,
  history: History,
  wording: PropertyWording,
  quiet: boolean,
): string {
  const { file, valid, reason, headline, ops, workload, recorded, evidence, openPairs } = checked;
  const isDetected = checked.workloadFrom === 'ops';
  // If a workload has no model, its name is already the name of the checked property.
  const isObject = workload !== null && (isDetected || wording.model !== null);
  const objectPhrase = isObject ? ` on ${withArticle(workload)}${isDetected ? ' (detected)' : ''}` : '';
  const checkPhrase = workload === null ? '' : `, checked for ${wording.property} in ${checked.checkMs} ms`;
  const times = `read in ${checked.parseMs} ms${checkPhrase}`;
  // The ops of a scenario only resume it, and its headline only shortens its reason.
  const isScenario = isRecord(evidence.checkers) && 'scenario' in evidence.checkers;
  const extent = isScenario ? `scenario ${workload}` : `${plural(ops, 'op')}${objectPhrase}, ${times}`;
  const lines = [`${file}: ${verdictWord(valid)}, ${extent}`];
  const headlineLines = headline === undefined || isScenario ? [] : [`  ${headline.line}.`];
  if (quiet) return displayText(valid === true && reason !== undefined ? `${lines[0]}: ${reason}` : lines[0]!);
  if (recorded !== undefined && recorded !== valid) {
    lines.push(
      `  Only the history was checked again. The verdict of the whole run was ${verdictWord(recorded)} (see results.json).`,
    );
  }
  lines.push(...headlineLines);
  // The explanation below is that of the violated model, which does not mention the replicas.
  if (headline?.checker === 'convergence') lines.push(`  ${headline.evidence}`);
  const explanation = [
    ...failureLinesOf(checked, history, wording.breach),
    ...anomaliesOf(checked, history, wording.breach),
  ];
  lines.push(...(explanation.length > 0 ? explanation : reason === undefined ? [] : [`  ${reason}`]));
  lines.push(...describeQuotes(checked, quoteColumns));
  lines.push(...(checked.notes ?? []).map((note) => `  Note: ${note}.`));
  if (valid === true && openPairs !== undefined && checked.proof === 'none')
    lines.push(`  ${describeOpenPairs(openPairs)}`);
  if (valid === true) lines.push(...ordersOf(evidence, history));
  const toleratedLosses = valid === true ? describeToleratedLosses(evidence) : '';
  if (toleratedLosses !== '') lines.push(`  ${toleratedLosses}.`);
  lines.push(...measurementLines(evidence, history));
  return lines.map(displayText).join('\n');
}

/** Explains a violation, or returns nothing if the checker gave no explanation. */
function failureLinesOf({ evidence }: CheckedHistory, history: History, violation: string): string[] {
  const bulletsOf = (failure: Explained): string[] => explanationOf(failure).map((sentence) => `  - ${sentence}`);
  const [first, ...more] = (evidence.failures ?? []) as readonly KeyFailure[];
  if (first !== undefined) {
    const count = (evidence.failureCount as number | undefined) ?? 1 + more.length;
    const others = count === 1 ? '' : ` (and ${count - 1} more)`;
    const lines = [...conflictLinesOf(first, history), ...initialValueHint(first)];
    return [`  ${nameOf(first.key)}${others} ${violation}:`, ...bulletsOf(first), ...lines];
  }
  const failure = evidence.failure as (Explained & Pick<KeyFailure, 'firstValue'>) | undefined;
  if (failure === undefined) return [];
  return [`  the history ${violation}:`, ...bulletsOf(failure), ...initialValueHint(failure)];
}

/** Suggests `--initial` if a value that was never written could have been the initial value. */
function initialValueHint({ firstValue, key = null }: Partial<Pick<KeyFailure, 'firstValue' | 'key'>>): string[] {
  if (firstValue === undefined) return [];
  const value = displayValue(key === null ? firstValue : mapOf([[key, firstValue]]));
  const option = /^[\w.-]+$/.test(value) ? value : `'${value.replaceAll("'", "'\\''")}'`;
  return [
    `  If the initial value was ${displayValue(firstValue)}, pass --initial ${option}. If it is not known, pass --initial unknown.`,
  ];
}

/** Names the lines of the conflicting ops in the file. */
function conflictLinesOf({ conflict = [] }: KeyFailure, history: History): string[] {
  const lines = conflict.map((line) => {
    const completion = history.completionOf(line);
    const isOneLine = completion < 0 || history.line(completion) === history.line(line);
    return isOneLine ? `${history.line(line)}` : `${history.line(line)}-${history.line(completion)}`;
  });
  return lines.length === 0 ? [] : [`  These ops are on lines ${lines.join(', ')}.`];
}

/** Explains each transactional anomaly by its shortest case, and names the models that it violates. */
function anomaliesOf({ anomalies, not, evidence }: CheckedHistory, history: History, violation: string): string[] {
  const cases = evidence.evidence as TransactionalVerdict['evidence'] | undefined;
  if (cases === undefined || anomalies.length === 0) return [];
  const shown = anomalies.filter((anomaly) => cases[anomaly] !== undefined);
  const lines = shown.slice(0, anomaliesMax).flatMap((anomaly) => {
    const [first, ...more] = cases[anomaly]!;
    const others = more.length === 0 ? '' : ` (and ${plural(more.length, 'other case')})`;
    return [
      `  ${anomaly}${others}:`,
      ...first!.ops
        .slice(0, transactionsMax)
        .map((line, t) => `    T${t + 1}: ${describeOp(history, line, transactionLength)}${onKey(history.key(line))}`),
      ...explanationOf(first!).map((sentence) => `  - ${sentence}`),
    ];
  });
  const omitted = shown.length - anomaliesMax;
  const rest =
    omitted > 0 ? [`  … and ${omitted === 1 ? 'another anomaly' : `${omitted} other anomalies`}; see --json`] : [];
  const undecided = evidence.undecided as TransactionalVerdict['undecided'];
  const undecidedLines =
    undecided.length > 0 ? [`  The search budget ran out before it could rule out ${undecided.join(', ')}.`] : [];
  const others = not.filter((model) => !violation.endsWith(` not ${model}`));
  const more = others.length === 0 ? '' : `, nor ${others.join(', nor ')}`;
  return [`  the history ${violation}${more}:`, ...lines, ...rest, ...undecidedLines];
}

/** Formats the orders that `--linearization` requested: one per key, or one for all ops. */
function ordersOf({ linearizations, order }: CheckedHistory['evidence'], history: History): string[] {
  const whole = order === undefined ? [] : [{ name: 'all ops', order: order as readonly number[], states: undefined }];
  const byKey = ((linearizations ?? []) as readonly Linearization[]).map((one) => ({ ...one, name: nameOf(one.key) }));
  const orders = [...whole, ...byKey];
  const lines = orders.slice(0, ordersMax).flatMap(({ name, order: steps, states }) => [
    `  a valid order for ${name}:`,
    ...steps.slice(0, stepsMax).map((line, step) => {
      const stateText = states === undefined ? '' : ` → ${states[step]}`;
      return `    ${describeOp(history, line)}${stateText}`;
    }),
    ...(steps.length > stepsMax ? [`    … and ${plural(steps.length - stepsMax, 'op')} more; see --json`] : []),
  ]);
  const omitted = orders.length - ordersMax;
  return omitted > 0 ? [...lines, `  … and ${plural(omitted, 'key')} more; see --json`] : lines;
}

/** Formats an op as `line 12, process 3: cas [1 2]`, using its result if it has one. */
function describeOp(history: History, line: number, length = 60): string {
  const completion = history.completionOf(line);
  const returned = completion >= 0 && history.types[completion] === okCode ? history.value(completion) : null;
  const value = returned ?? history.value(line);
  return `line ${history.line(line)}, process ${history.process(line)}: ${history.f(line)} ${displayValue(value, length)}`;
}

/** Formats the totals for several histories. */
export function describeTotals(valids: readonly Validity[], refused: number): string {
  const count = (valid: Validity): number => valids.filter((each) => each === valid).length;
  const refusedText = refused === 0 ? '' : `, ${refused} refused`;
  const all = valids.length + refused;
  return `${all} ${all === 1 ? 'history' : 'histories'}: ${count(true)} valid, ${count(false)} invalid, ${count('unknown')} unknown${refusedText}`;
}

const phasesMax = 20;
const kindsMax = 20;

/**
 * Returns the lines to print, or none if the evidence has no measurements.
 *
 * Formats the results of the checkers that only measure: availability, rates, and latencies.
 */
export function measurementLines(evidence: object, history: History): string[] {
  if ('phases' in evidence && 'share' in evidence) return availabilityLines(evidence as AvailabilityVerdict, history);
  return 'windows' in evidence && 'byF' in evidence ? perfLines(evidence as PerfVerdict) : [];
}

const percent = (share: number | null): string =>
  share === null ? '–' : `${(Math.floor(share * 1000) / 10).toFixed(1)} %`;

const duration = (ns: number | undefined): string => (ns === undefined ? '–' : displayMs(ns / 1e6));

function availabilityLines({ share, ok, phases, longestOutage }: AvailabilityVerdict, history: History): string[] {
  const lines = [`  ${percent(share)} of ops succeeded (${displayCount(ok)}).`];
  if (longestOutage !== undefined) {
    const { from, to, durationNs } = longestOutage;
    const durationText = durationNs === undefined ? '' : `${duration(durationNs)}, `;
    lines.push(`  Longest outage: ${durationText}lines ${history.line(from)} to ${history.line(to)}.`);
  }
  const rows = phases.map((phase) => [
    phase.after === null ? 'the start' : truncate(displayText(phase.after), 30),
    duration(phase.durationNs),
    percent(phase.share),
    ...[phase.ok, phase.fail, phase.info].map(displayCount),
  ]);
  return [...lines, ...aligned(['after', 'duration', 'share', 'ok', 'fail', 'info'], rows, phasesMax)];
}

function perfLines({ byF }: PerfVerdict): string[] {
  const rows = Object.entries(byF).map(([f, { ok, fail, info, okPerSecond, latencyNs }]) => [
    truncate(displayText(f), 30),
    ...[ok, fail, info].map(displayCount),
    okPerSecond === undefined ? '–' : String(Number(okPerSecond.toPrecision(3))),
    ...[latencyNs?.p50, latencyNs?.p95, latencyNs?.p99, latencyNs?.max].map(duration),
  ]);
  return aligned(['op', 'ok', 'fail', 'info', 'ok/s', 'median', '95 %', '99 %', 'slowest'], rows, kindsMax);
}

/** Formats a table whose first column is left-aligned and whose others are right-aligned. */
function aligned(head: readonly string[], rows: readonly (readonly string[])[], rowsMax: number): string[] {
  const lines = alignColumns([head, ...rows.slice(0, rowsMax)], 1);
  const omitted = rows.length - rowsMax;
  return [...lines.map((line) => `  ${line}`), ...(omitted > 0 ? [`  … and ${omitted} more; see --json`] : [])];
}
