/** `ftest report`: renders index.html and junit.xml of a stored run again. */

import { join } from 'node:path';
import { asTyped } from '../../harness/diagnostics/as-typed.ts';
import { BadInput } from '../../harness/diagnostics/bad-input.ts';
import { readHistory } from '../../history/read.ts';
import { withHeadline } from '../../reports/headline.ts';
import { renderHtml } from '../../reports/html.ts';
import { renderJunit } from '../../reports/junit.ts';
import { readNodeLogs } from '../../reports/node-logs.ts';
import { readRun } from '../../reports/recorded-run.ts';
import { rewriteReports } from '../../reports/store.ts';
import { type ExitCode, exitCodes } from '../exit.ts';
import type { JsonOption } from '../program.ts';
import { printJson } from '../terminal/output.ts';

export async function reportCommand(path: string, options: JsonOption): Promise<ExitCode> {
  const run = readRun(path);
  const { results: stored, spec, historyPath, messages } = run;
  if (stored === undefined) {
    throw new BadInput(
      `${path} has no results.json, because the run did not end: ${asTyped('ftest check')} judges its history`,
    );
  }
  const history = await readHistory(historyPath);
  const results = withHeadline(stored, history);
  const html = await renderHtml({ results, spec, history, messages, logs: readNodeLogs(run.path) });
  const report = rewriteReports(run, { html, junit: renderJunit([{ results, spec }]) });
  const junit = join(run.path, 'junit.xml');
  if (options.json) printJson({ report, junit });
  else process.stdout.write(`${report}\n${junit}\n`);
  return exitCodes.valid;
}
