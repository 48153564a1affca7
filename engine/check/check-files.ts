/** `checkFiles`: checks recorded histories, as `ftest check` does. */
import { writeFileSync } from 'node:fs';
import { type Validity, worst } from '../../checkers/checker.ts';
import { BadInput } from '../../harness/diagnostics/bad-input.ts';
import type { History } from '../../history/history.ts';
import { HistoryError, MalformedHistory, NoHistory } from '../../history/malformed.ts';
import { type CustomWorkloads, checkableWorkloads, createChecker, modelsNamed } from '../../history-check/workloads.ts';
import type { CheckedFile } from '../../reports/html/history-report.ts';
import { readOptions } from '../options/read-options.ts';
import type { GivenOptions, LibraryOptions } from '../options/table.ts';
import { type Controls, splitControls } from '../progress.ts';
import { checkWritable } from '../runs/writable.ts';
import { type CheckPlan, checkSource, emptyHistory } from './check-source.ts';
import { type CheckedHistory, notChecked, type RefusedHistory, reportedFile } from './checked-history.ts';
import { factsOf, groupFacts } from './facts.ts';
import { mergedSource, namesOf, type Source, sourcesOf } from './sources.ts';

/** The options of `ftest check`. `initial`, `total`, `accounts`, and `model` are text, as on the command line. */
export interface CheckFilesOptions extends LibraryOptions<'check'>, Controls {
  /** Histories, folders of runs, or folders that contain either. `-` is standard input. */
  readonly files: readonly string[];
  /**
   * Whether to compute the evidence for a violation. `explanation` omits what the explanation does not use, and `story`
   * is a deprecated alias of it. Default: true.
   */
  readonly evidence?: boolean | 'explanation' | 'story' | undefined;
}

/** The result if there are several histories. */
export interface CheckedHistories {
  /** The worst verdict of all histories. */
  readonly valid: Validity;
  /** The result for each history, in the order of the arguments. */
  readonly files: readonly (CheckedHistory | RefusedHistory)[];
}

/**
 * Checks history files, and resolves with the output of `ftest check --json`. An unreadable history rejects the promise
 * if it is the only one, and is otherwise listed with its error.
 */
export async function checkFiles(input: CheckFilesOptions): Promise<CheckedHistory | CheckedHistories> {
  const [session, { files: paths, evidence = true, ...fields }] = splitControls(input);
  const options = readOptions('check', fields, ['files', 'evidence']);
  if (!Array.isArray(paths) || paths.length === 0)
    throw BadInput.invalidValue("files must be a list of paths, such as ['history.edn']");
  if (options.html !== undefined) checkWritable('--html', options.html);
  const custom = await loadCustomWorkloads(options);
  const models = options.model === undefined ? [] : modelsNamed(options.model);
  const facts = groupFacts(factsOf(options), 'flags');
  // Reject misspelt names before reading anything large.
  if (options.workload !== undefined) createChecker(options.workload, models, facts, custom);
  const separateSources = paths.flatMap(sourcesOf);
  if (paths.filter((path) => path === '-').length > 1) throw BadInput.conflict('stdin (-) can be given only once');
  const sources = options.merge ? [mergedSource(paths, separateSources)] : separateSources;
  const plan = { ...session, options, evidence, models, facts, custom, warnedOptions: new Set<string>() };
  const { files, reported } = await checkEach(sources, plan);
  if (files.length === 0) throw BadInput.invalidHistory(`no histories found in ${paths.join(', ')}`);
  if (options.html !== undefined) {
    const { historyReport } = await import('../../reports/html/history-report.ts');
    writeFileSync(options.html, historyReport(reported));
  }
  return sources.length === 1 ? (files[0] as CheckedHistory) : { valid: worst(files.map(({ valid }) => valid)), files };
}

async function checkEach(sources: readonly Source[], plan: CheckPlan) {
  const { emit, options } = plan;
  const files: (CheckedHistory | RefusedHistory)[] = [];
  const reported: CheckedFile[] = [];
  const skipped: string[] = [];
  const singleClientFlags: boolean[] = [];
  for (const source of sources) {
    try {
      const result = await checkSource(source, plan);
      files.push(result.checked);
      if (options.html !== undefined) reported.push(reportedFile(result.checked, result.history));
      if (source.run === undefined) singleClientFlags.push(hasOneClient(result.history));
      emit({ type: 'checked', ...result });
    } catch (error) {
      if (isNoHistory(source, error)) {
        // A file in an unsupported container or encoding may still hold a history, so report its error.
        if (!/: (?:unpack|save|export|give) /.test(error.found)) skipped.push(source.name);
        else emit({ type: 'notice', message: `skipped: ${error.message}` });
        continue;
      }
      if (sources.length === 1 || !isInputError(error)) throw error;
      const refused = refusedHistory(source, error);
      files.push(refused);
      const verdict = { valid: refused.valid, reason: refused.error };
      reported.push({ name: refused.file, history: emptyHistory, verdict, ...notChecked });
      emit({ type: 'refused', refused });
    }
  }
  if (skipped.length > 0)
    emit({ type: 'notice', message: `skipped files that are not histories: ${namesOf(skipped)}` });
  if (singleClientFlags.length > 1 && !singleClientFlags.includes(false)) {
    const message =
      'each of these files has only one client: if they are logs of one run, use --merge to check them together';
    emit({ type: 'notice', message });
  }
  return { files, reported };
}

/** Loads custom workloads only if they may be needed, because loading a config file takes longer than most checks. */
async function loadCustomWorkloads({ config, workload }: GivenOptions<'check'>): Promise<CustomWorkloads> {
  if (config === undefined && (workload === undefined || checkableWorkloads.has(workload))) return new Map();
  const [{ findConfig }, { customCheckableWorkloads }] = await Promise.all([
    import('../config/config.ts'),
    import('../../history-check/custom-workloads.ts'),
  ]);
  const custom = await findConfig(config);
  return customCheckableWorkloads(custom?.workloads ?? [], custom?.models ?? []);
}

function hasOneClient({ processes }: History): boolean {
  const first = processes.find((process) => process >= 0);
  return first !== undefined && processes.every((process) => process < 0 || process === first);
}

const isNoHistory = (source: Source, error: unknown): error is MalformedHistory =>
  source.found !== false &&
  (error instanceof NoHistory ||
    (source.found === 'by-content' && error instanceof MalformedHistory && error.line === 1));

type InputError = MalformedHistory | HistoryError | BadInput;

const isInputError = (error: unknown): error is InputError =>
  error instanceof MalformedHistory || error instanceof HistoryError || error instanceof BadInput;

function refusedHistory(source: Source, error: InputError): RefusedHistory {
  const refused = { file: source.name, valid: 'unknown', error: error.message } as const;
  if (error instanceof MalformedHistory) return { ...refused, line: error.line, column: error.column };
  return error instanceof HistoryError ? { ...refused, line: error.line } : refused;
}
