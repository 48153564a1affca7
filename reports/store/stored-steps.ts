/** The files from which the report of an application's run shows its steps and its source code. */

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { loadSqlParser } from '../../application/sql/sql-parser.ts';
import type { ApplicationTrace } from '../../harness/explanations/application-trace.ts';
import { isRecord } from '../explain/field-text.ts';
import type { Excerpts } from '../html/lane-trace.ts';
import { NotARun, readJson } from './recorded-run.ts';
import type { StoredRun } from './store.ts';

/** Increases only if an older ftest would misread the file. */
const format = 1;

export interface StoredSteps {
  readonly applicationTrace?: ApplicationTrace | undefined;
  /** The source code as it was at the end of the run. */
  readonly excerpts?: Excerpts | undefined;
}

export function writeSteps(run: StoredRun, { applicationTrace, excerpts = {} }: StoredSteps): void {
  if (applicationTrace !== undefined)
    run.writeFile('steps.json', `${JSON.stringify({ format, ...applicationTrace })}\n`);
  if (Object.keys(excerpts).length > 0) run.writeFile('excerpts.json', `${JSON.stringify({ format, excerpts })}\n`);
}

/** Also loads the SQL parser if there are steps, because a report shortens them. Throws NotARun. */
export async function loadSteps(folder: string): Promise<StoredSteps> {
  const applicationTrace = read<ApplicationTrace>(join(folder, 'steps.json'), ['requests', 'steps']);
  if (applicationTrace !== undefined) await loadSqlParser();
  return { applicationTrace, excerpts: read<StoredSteps>(join(folder, 'excerpts.json'), ['excerpts'])?.excerpts };
}

function read<Content>(file: string, fields: readonly string[]): Content | undefined {
  if (!existsSync(file)) return undefined;
  const content = readJson(file);
  if (isRecord(content) && content.format === format && fields.every((field) => content[field] instanceof Object))
    return content as Content;
  throw new NotARun(`${file} does not have format ${format}; use the ftest that wrote it, or delete it`);
}
