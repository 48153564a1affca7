/** The terminal summary of a cluster's finding: the violation, the cluster's trace, and the experiments on about one screen. */

import { asTyped } from '../../harness/diagnostics/as-typed.ts';
import { maskedEntry } from '../../harness/secrets/spec-secrets.ts';
import { displayText, plural, wrap } from '../../history/display.ts';
import { screenLines } from '../application/cause-text.ts';
import { describeCluster } from '../cluster/cluster-text.ts';
import { describeClusterCause } from '../explain/cluster-cause-text.ts';
import { sentencesOf } from '../explain/headline.ts';
import { describeExpected, describeServers, verdictSign, verdictWord } from '../explain/verdict.ts';
import { describeQuotes } from '../quotes/quotes-text.ts';
import { limited, SummaryWriter, styleOf, type Terminal } from './summary-writer.ts';
import type { Summary } from './terminal.ts';

const violationLinesMax = 9;
const causeLinesMax = 20;
const faultLinesMax = 4;

/**
 * Renders the summary, with a trailing newline.
 *
 * @param conclusions the lines on what shrinking has shown
 */
export function renderClusterSummary(
  { results, spec }: Omit<Summary, 'history'>,
  terminal: Terminal,
  conclusions: readonly string[],
): string {
  const { valid, headline, checkers, clusterTrace, store, report } = results;
  const wrapped = (text: string | undefined): readonly string[] =>
    text ? wrap(displayText(text), terminal.columns, '  ') : [];
  const violation = limited(
    wrapped(headline && [`${headline.line}.`, ...sentencesOf(headline, true)].join(' ')),
    violationLinesMax,
  );
  const entries = [...(spec.schedule?.faults ?? []), ...(spec.schedule?.episodes?.flat() ?? [])];
  const faults = limited(wrapped(`Faults: ${entries.map(maskedEntry).join('; ')}.`), faultLinesMax);
  const remarks = [...conclusions, describeExpected(results)].flatMap(wrapped);
  const quotes = describeQuotes(results, terminal.columns);
  const opening = [
    ...violation,
    ...(clusterTrace === undefined ? faults : []),
    ...remarks,
    '',
    ...(quotes.length === 0 ? [] : [...quotes, '']),
  ];
  const cause = describeClusterCause(results).map((line) => `  ${line}`);
  const freeLines = screenLines - 1 - opening.length;
  const cluster = describeCluster(clusterTrace, freeLines - cause.length, terminal.columns);
  const experiments = limited(cause, cluster.length === 0 ? freeLines : causeLinesMax);

  const writer = new SummaryWriter(terminal);
  writer.line(writer.styled('bold', writer.styled(styleOf(valid), `${verdictWord(valid)} ${verdictSign(valid)}`)));
  for (const line of [...opening, ...cluster, ...experiments]) writer.line(line);
  writer.line();
  writer.field('test', `${spec.target}, ${spec.workload}, ${plural(spec.nodes, 'node')}, seed ${spec.seed}`);
  if (results.servers !== undefined) writer.field('server', describeServers(results));
  const failed = Object.keys(checkers).filter((name) => checkers[name]?.valid === false);
  writer.field('failed', failed.join(', '));
  if (store !== null) writer.unwrappedField('trace', `${store}/trace.txt`);
  if (store !== null) writer.unwrappedField(report === null ? 'store' : 'report', report ?? store);
  writer.unwrappedField('reproduce', asTyped(results.reproduce));
  return writer.toString();
}
