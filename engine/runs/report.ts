/** `report`: renders the reports of a stored run or search again. */

import { join } from 'node:path';
import { asTyped } from '../../harness/diagnostics/as-typed.ts';
import { BadInput } from '../../harness/diagnostics/bad-input.ts';
import { readHistory } from '../../history/read.ts';
import { renderJunit } from '../../reports/ci/junit.ts';
import { withHeadline } from '../../reports/explain/headline.ts';
import { readNodeLogs } from '../../reports/html/node-logs.ts';
import { readRun } from '../../reports/store/recorded-run.ts';
import { rewriteReports } from '../../reports/store/store.ts';
import { loadSteps } from '../../reports/store/stored-steps.ts';
import { readOptions } from '../options/read-options.ts';
import { type Controls, splitControls } from '../progress.ts';
import { openSearch } from '../searches/stored-search.ts';
import { requiredPath } from '../spec/parts.ts';

/** The options of `ftest report`. */
export interface ReportOptions extends Controls {
  /** The folder of a stored run, such as `store/latest`. */
  readonly run: string;
  /** Whether the report shows the stored excerpts of the source code. Default: true. */
  readonly source?: boolean | undefined;
}

/** The paths of the files that were written. */
export interface ReportResults {
  readonly report: string;
  readonly junit: string;
}

/** Regenerates index.html and junit.xml of a stored run. Throws a BadInput if the run did not finish. */
export async function report(input: ReportOptions): Promise<ReportResults> {
  const [{ emit, signal }, { run: path, ...fields }] = splitControls(input);
  const { source = true } = readOptions('report', fields, ['run']);
  const search = await openSearch(requiredPath(path));
  if (search !== undefined) return rewrite(search, await search.renderPage({ source }), search.renderJunit());
  const run = readRun(path);
  const { results: stored, spec, historyPath, messages } = run;
  if (stored === undefined) {
    throw BadInput.notARun(
      `${path} has no results.json, because the run did not finish: use ${asTyped('ftest check')} to check its history`,
    );
  }
  await emit({ type: 'start', spec });
  const [history, { renderHtml }] = await Promise.all([readHistory(historyPath), import('../../reports/html/html.ts')]);
  signal.throwIfAborted();
  const results = withHeadline(stored, history);
  const steps = { ...(await loadSteps(run.path)), ...(!source && { excerpts: {} }) };
  const html = renderHtml({
    results,
    spec,
    history,
    messages,
    search: run.search,
    ...steps,
    logs: readNodeLogs(run.path),
  });
  return rewrite(run, html, renderJunit([{ results, spec }]));
}

const rewrite = (stored: { readonly path: string }, html: string, junit: string): ReportResults => ({
  report: rewriteReports(stored, { html, junit }),
  junit: join(stored.path, 'junit.xml'),
});
