/** Locates a run's violations in time, for the timeline, the charts, and the message diagram. */

import type { KeyFailure } from '../../checkers/linearizable/evidence.ts';
import type { AssertionsVerdict } from '../../harness/results/assertions.ts';
import type { ProgramFailure } from '../../harness/results/execution.ts';
import type { Headline } from '../../harness/results/results.ts';
import { displayText, truncate } from '../../history/display.ts';
import { worstFirst } from '../explain/anomaly-definitions.ts';
import type { CheckedResults } from '../explain/headline.ts';
import { type Lines, type Span, spansOf } from '../explain/spans.ts';
import { casesOf, isTransactional, mainViolationOf, violationsOf } from '../explain/verdict.ts';
import type { PageProblem } from './page-data.ts';

export type ExplainedResults = CheckedResults & { readonly headline?: Headline | undefined };

/** The maximum number of transactional anomalies. */
const anomaliesMax = 8;
/** How much time to show on each side of a violation that has no ops. */
const aroundNodeMs = 50;

/** Returns the counterexample that the headline describes, if it is one of linearizability. */
export function headlineFailure({ checkers, headline }: ExplainedResults): KeyFailure | undefined {
  const first = mainViolationOf({ checkers, ...(headline && { headline }) });
  return headline === undefined || headline.checker === first?.checker ? first?.failure : undefined;
}

/** Returns the history indexes of the ops that contradict each other. */
export const conflictOf = ({ conflict, minimal, completion }: KeyFailure): number[] => [
  ...(conflict ?? minimal),
  completion,
];

/** Returns the ops of the headline's evidence. Results without a headline may still have a counterexample. */
export function evidenceOps(results: ExplainedResults, lines: Lines): Span[] {
  const failure = headlineFailure(results);
  return spansOf(lines, results.headline?.ops ?? (failure === undefined ? [] : conflictOf(failure)));
}

function ofOps(label: string, spans: readonly Span[], failure?: KeyFailure): PageProblem[] {
  if (spans.length === 0) return [];
  const endMs = Math.max(...spans.map(({ startNs, endNs = startNs }) => endNs)) / 1e6;
  const impossible = failure && spans.find(({ completion }) => completion === failure.completion);
  return [
    {
      label,
      startMs: spans[0]!.startNs / 1e6,
      endMs,
      atMs: impossible?.endNs === undefined ? endMs : impossible.endNs / 1e6,
      ops: spans.map(({ index }) => index),
      impossibleOp: impossible?.index ?? -1,
      // If the newer value was observed by a read, that op does not identify the writer.
      missedWrite: spans.find(({ index, input }) => index === failure?.clash?.by && input !== null)?.index ?? -1,
    },
  ];
}

const problemAtTime = (label: string, timeNs: number, fromNs = timeNs): PageProblem => ({
  label: truncate(displayText(label), 60),
  startMs: Math.max(0, fromNs / 1e6 - aroundNodeMs),
  endMs: timeNs / 1e6 + aroundNodeMs,
  atMs: timeNs / 1e6,
  ops: [],
  impossibleOp: -1,
  missedWrite: -1,
});

function headlineProblem(results: ExplainedResults, lines: Lines): PageProblem[] {
  const { line = 'Counterexample', window } = results.headline ?? {};
  const [found] = ofOps(truncate(line, 60), evidenceOps(results, lines), headlineFailure(results));
  if (window === undefined) return found === undefined ? [] : [found];
  if (found === undefined) return [problemAtTime(line, window.toNs, window.fromNs)];
  // The window of a lost write ends at the first read that lacks it, which may be long before the last op.
  const atMs = window.toNs / 1e6;
  return [{ ...found, atMs, endMs: found.impossibleOp < 0 ? atMs : found.endMs }];
}

/** Returns the first example of each of the worst transactional anomalies, except the headline's. */
function anomalyProblems({ checkers, headline }: ExplainedResults, lines: Lines): PageProblem[] {
  return Object.values(checkers)
    .flatMap((verdict) =>
      verdict.valid === false && isTransactional(verdict)
        ? worstFirst(verdict.anomalies).map((anomaly) => ({ anomaly, ops: casesOf(verdict, anomaly)[0]?.ops ?? [] }))
        : [],
    )
    .filter(({ anomaly }) => anomaly !== headline?.code)
    .slice(0, anomaliesMax)
    .flatMap(({ anomaly, ops }) => ofOps(anomaly, spansOf(lines, ops)));
}

/** Returns the first invariant violation, node error, or failed assertion. Later ones are usually its consequences. */
function nodeProblems({ brokenInvariants = [], checkers, headline }: ExplainedResults): PageProblem[] {
  const { misdeeds = [] } = (checkers.nodes ?? {}) as { readonly misdeeds?: readonly ProgramFailure[] };
  const { violated = [] } = (checkers.assertions ?? {}) as Partial<AssertionsVerdict>;
  if (headline?.checker === 'invariants') return [];
  return [
    ...brokenInvariants.map(({ name, violationTitle, time }) => problemAtTime(violationTitle ?? name, time)),
    ...misdeeds.map(({ node, time }) => problemAtTime(`Error on ${node}`, time)),
    ...violated.map(({ message, timeNs }) => problemAtTime(message, timeNs)),
  ].slice(0, 1);
}

/** Returns the problems that the timeline links to. The first is the headline's, if its time is known. */
export function problemsIn(results: ExplainedResults, lines: Lines): PageProblem[] {
  const inHeadline = headlineFailure(results);
  return [
    ...headlineProblem(results, lines),
    ...violationsOf(results).flatMap(({ failure }, i) =>
      failure === inHeadline ? [] : ofOps(`Counterexample ${i + 1}`, spansOf(lines, conflictOf(failure)), failure),
    ),
    ...anomalyProblems(results, lines),
    ...nodeProblems(results),
  ];
}
