/** Selects the ops whose requests and replies a finding quotes. */

import type { Verdict } from '../../checkers/checker.ts';
import type { Finding } from '../../checkers/properties/findings.ts';
import type { QuotedOp } from '../../harness/explanations/quoted-op.ts';
import type { Results } from '../../harness/results/results.ts';
import { maskNamedValues } from '../../harness/secrets/named-values.ts';
import type { ClientExchange } from '../../node-contract/service.ts';
import { describeRequest, describeResponse } from '../explain/op-text.ts';
import { type Lines, type Span, spansOf } from '../explain/spans.ts';
import { violationsOf } from '../explain/verdict.ts';

type Checked = Pick<Results, 'checkers' | 'headline'>;

const opsMax = 60;
/** A violation with more ops is quoted by its first ops and its last. */
const violationOpsMax = 20;

/** Returns the first and the last items, which are `countMax` together. */
export const endsOf = <Item>(items: readonly Item[], countMax: number): readonly Item[] =>
  items.filter((_, i) => i < Math.floor(countMax / 2) || i >= items.length - Math.ceil(countMax / 2));

/** Returns the findings of a failed checker, including those of its keys. */
function findingsOf(verdict: Verdict | undefined): readonly Finding[] {
  if (verdict?.valid !== false) return [];
  const { findings, results } = verdict;
  return [
    ...(Array.isArray(findings) ? findings.filter((finding) => Array.isArray(finding?.lines)) : []),
    ...(Array.isArray(results) ? results.flatMap((result) => findingsOf(result?.verdict)) : []),
  ];
}

/** The headline of diverged replicas names no ops, but its finding may have the reads that differ. */
function linesOfHeadline({ headline, checkers }: Checked): readonly number[] {
  const { ops = [], checker = '', code } = headline ?? {};
  return ops.length > 0 ? ops : (findingsOf(checkers[checker]).find(({ kind }) => kind === code)?.lines ?? []);
}

const linesOfViolations = (checked: Checked): readonly (readonly number[])[] => [
  ...violationsOf(checked).map(({ failure }) => [...(failure.conflict ?? failure.minimal ?? []), failure.completion]),
  ...Object.values(checked.checkers).flatMap((verdict) => findingsOf(verdict).map(({ lines }) => lines)),
];

const endOf = ({ startNs, endNs = startNs }: Span): number => endNs;

/** Returns the ops of the headline and then those of other violations, or nothing if no op has an exchange. */
export function quotesOf(
  checked: Checked,
  lines: Lines,
  exchangesOf: (op: Pick<QuotedOp, 'index' | 'process' | 'atNs'>) => readonly ClientExchange[],
): Pick<Results, 'quotes'> {
  const quoted = new Map<number, QuotedOp>();
  for (const [rank, indexes] of [linesOfHeadline(checked), ...linesOfViolations(checked)].entries()) {
    const spans = spansOf(lines, endsOf(indexes, violationOpsMax)).filter(({ index }) => !quoted.has(index));
    if (quoted.size + spans.length > opsMax) break;
    for (const span of spans.sort((a, b) => endOf(a) - endOf(b))) {
      const { index, process, node } = span;
      const op = { index, process, ...(node !== undefined && { node }), atNs: endOf(span) };
      quoted.set(index, {
        ...op,
        text: `${describeRequest(span)} ${describeResponse(span)}`,
        ...(rank === 0 && { isInHeadline: true }),
        exchanges: exchangesOf(op).map(({ request, reply }) => ({
          request: maskNamedValues(request),
          reply: maskNamedValues(reply),
        })),
      });
    }
  }
  const quotes = [...quoted.values()];
  return quotes.some(({ exchanges }) => exchanges.length > 0) ? { quotes } : {};
}

const isQuotedOp = (op: Partial<QuotedOp> | null): op is QuotedOp =>
  typeof op?.text === 'string' &&
  typeof op.atNs === 'number' &&
  typeof (op.node ?? '') === 'string' &&
  Array.isArray(op.exchanges) &&
  op.exchanges.every((each) => typeof each?.request === 'string' && typeof each.reply === 'string');

/** Stored results are untrusted, so malformed quotes are left out. */
export const quotesIn = ({ quotes }: Pick<Results, 'quotes'>): readonly QuotedOp[] =>
  Array.isArray(quotes) ? quotes.filter(isQuotedOp) : [];

/** Returns the quotes for a new check of a stored run. That check may number the ops differently, so they are matched by time. */
export function quotesFromStored(
  checked: Checked,
  lines: Lines,
  stored: Pick<Results, 'quotes'>,
): Pick<Results, 'quotes'> {
  const quotes = quotesIn(stored);
  if (quotes.length === 0) return {};
  return quotesOf(
    checked,
    lines,
    ({ process, atNs }) => quotes.find((op) => op.process === process && op.atNs === atNs)?.exchanges ?? [],
  );
}
