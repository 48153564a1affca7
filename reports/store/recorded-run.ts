/** Reads a run from the store. */

import { existsSync, readdirSync, readFileSync, realpathSync } from 'node:fs';
import { join } from 'node:path';
import { BadInput } from '../../harness/diagnostics/bad-input.ts';
import type { RecordedMessages } from '../../harness/recording/message-log.ts';
import type { RunInput } from '../../harness/results/execution.ts';
import { type Results, resultsWithBothNames } from '../../harness/results/results.ts';
import type { TestSpec } from '../../harness/spec/spec.ts';
import { orUndefined } from '../../harness/support/or-undefined.ts';
import { isRecord } from '../explain/field-text.ts';

/** The contents of test.json: the spec, and how and when the run was started. */
export interface RunOrigin {
  readonly spec: TestSpec;
  /** `build` is a hash of ftest's code. It is absent in runs stored before 0.3.0. */
  readonly versions: { readonly ftest: string; readonly build?: string; readonly node: string };
  /** The value of `process.arch`, such as `x64` or `arm64`. It is absent in runs that older builds stored. */
  readonly processor?: string;
  /** The absolute path, which simulated programs can see. It is absent in other runs, and in those that older builds stored. */
  readonly workingFolder?: string;
  /** The command line, as a user would type it. */
  readonly commandLine: string;
  /** An ISO 8601 timestamp in UTC, with milliseconds. */
  readonly startedAt: string;
  /** The folder of the search that has stored the run, relative to the store. */
  readonly search?: string;
}

/** Thrown if a folder is not a stored run or its files are damaged. The command line exits with 254. */
export class NotARun extends BadInput {
  override readonly name = 'NotARun';
  override readonly code = 'not-a-run';
}

/** A run that was read from the store. */
export interface RecordedRun extends RunOrigin {
  /** The run's folder, with symlinks resolved. */
  readonly path: string;
  /** The path of history.jsonl or history.jsonl.gz. */
  readonly historyPath: string;
  /** Absent if the run has not reached a verdict, for example because the harness was killed. */
  readonly results?: Results;
  /** The messages that the report shows, if any were stored. */
  readonly messages?: RecordedMessages;
}

/** Returns the path of history.jsonl or history.jsonl.gz in a run's folder, or undefined if neither exists. */
export function findHistory(path: string): string | undefined {
  return ['history.jsonl', 'history.jsonl.gz'].map((name) => join(path, name)).find((file) => existsSync(file));
}

/** Throws NotARun if the file is not JSON. @internal */
export function readJson(path: string): unknown {
  const text = readFileSync(path, 'utf8');
  try {
    return JSON.parse(text);
  } catch (error) {
    const reason = error instanceof Error ? error.message : String(error);
    throw new NotARun(`${path} is not valid JSON: ${reason}`);
  }
}

/** Reads a run's folder, or a symlink to one such as `store/latest`. Throws NotARun. */
export function readRun(path: string): RecordedRun {
  if (!existsSync(path)) throw new NotARun(`${path} does not exist; specify a run folder, such as store/latest`);
  const folder = realpathSync(path);
  if (!existsSync(join(folder, 'test.json'))) {
    const isSearch = orUndefined(() => readdirSync(folder))?.some((name) => name.endsWith('-search.json'));
    throw new NotARun(
      isSearch
        ? `${path} is a search, which has no history; use it with open or report, or specify one of its findings`
        : `${path} is not a run folder because it has no test.json; try store/latest`,
    );
  }
  const origin = readJson(join(folder, 'test.json'));
  if (!isRecord(origin) || !isRecord(origin.spec) || !isRecord(origin.versions)) {
    throw new NotARun(`${join(path, 'test.json')} was not written by ftest: it must have the fields spec and versions`);
  }
  const historyPath = findHistory(folder);
  if (historyPath === undefined) {
    throw new NotARun(`${path} has no history.jsonl or history.jsonl.gz`);
  }
  const resultsPath = join(folder, 'results.json');
  const results = existsSync(resultsPath) ? { results: resultsWithBothNames(readJson(resultsPath) as Results) } : {};
  const messagesPath = join(folder, 'messages.json');
  const messages = existsSync(messagesPath) ? { messages: readJson(messagesPath) as RecordedMessages } : {};
  return { ...(origin as unknown as RunOrigin), path: folder, historyPath, ...results, ...messages };
}

/** Returns the real paths that a simulated run has used, or undefined if it did not store them. Throws NotARun. @internal */
export function readInputs(run: RecordedRun): readonly RunInput[] | undefined {
  const path = join(run.path, 'inputs.json');
  if (!existsSync(path)) return undefined;
  const inputs = readJson(path);
  if (Array.isArray(inputs) && inputs.every((input) => typeof input?.path === 'string')) return inputs;
  throw new NotARun(`${path} is not a list of paths; delete it to replay the run without it`);
}
