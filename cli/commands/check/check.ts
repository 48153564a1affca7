/** `ftest check`: judges recorded histories; no system is needed. */
import { writeFileSync } from 'node:fs';
import { performance } from 'node:perf_hooks';
import { type Validity, type Verdict, worst } from '../../../checkers/checker.ts';
import { fixedPointOf } from '../../../checkers/properties/numbers.ts';
import type { TransactionalVerdict } from '../../../checkers/transactional/evidence.ts';
import { BadInput } from '../../../harness/diagnostics/bad-input.ts';
import type { Headline } from '../../../harness/results.ts';
import type { TimeOrder } from '../../../history/by-time.ts';
import { displayList, displayText, plural } from '../../../history/display.ts';
import { History } from '../../../history/history.ts';
import { HistoryError, MalformedHistory, NoHistory } from '../../../history/malformed.ts';
import { isArray, type Value } from '../../../history/value.ts';
import { findWorkload } from '../../../judging/find-workload.ts';
import { GivenUp } from '../../../judging/given-up.ts';
import type { Given, Judge } from '../../../judging/judge.ts';
import { noOps, provedBy } from '../../../judging/judge-history.ts';
import { judgeReadings } from '../../../judging/judge-readings.ts';
import { lookalikeIn } from '../../../judging/lookalikes.ts';
import type { OpNames } from '../../../judging/prepare.ts';
import { heldStrictly, type ProofKind, proofOf } from '../../../judging/proof.ts';
import { readChecked } from '../../../judging/read-history.ts';
import {
  judgedWorkloads,
  judgeFor,
  judgeOf,
  modelsNamed,
  type OwnJudged,
  workloadOfRun,
} from '../../../judging/workloads.ts';
import type { Options } from '../../../library/options/table.ts';
import { checkWritable } from '../../../library/runs/writable.ts';
import { headlineOf } from '../../../reports/explain/headline.ts';
import type { CheckedFile } from '../../../reports/html/history-report.ts';
import { type ExitCode, exitCodeOf, exitCodes } from '../../exit.ts';
import { isOnGithub } from '../../terminal/annotations.ts';
import { tellGithub } from '../../terminal/github.ts';
import { ProgressLine } from './check-progress.ts';
import { mergedSource, namesOf, type Source, sourcesOf } from '../../../library/check/sources.ts';
import { describeAll, describeChecked } from './check-text.ts';
import { readValue } from '../../../library/check/read-value.ts';

/** What `ftest check --json` prints of one history. */
export interface CheckedHistory {
  readonly file: string;
  readonly valid: Validity;
  readonly reason?: string;
  /** What went wrong, in a line that everybody understands; only of an invalid history. */
  readonly headline?: Headline;
  /** What the ops were done on; null where there are none, or the workload of a run that only its own checkers judge. */
  readonly workload: string | null;
  /** Who says so: the caller, the run's test.json, or the ops themselves. */
  readonly workloadFrom: 'option' | 'run' | 'ops' | null;
  /** What it was held to; null where the run's own checkers judged. */
  readonly model: string | null;
  readonly order: 'line' | 'time';
  readonly anomalies: readonly string[];
  /** The models that the history certainly does not satisfy, the weakest of them; then all that are stronger. */
  readonly not: readonly string[];
  readonly alsoNot: readonly string[];
  /** Clients' ops. */
  readonly ops: number;
  readonly parseMs: number;
  readonly checkMs: number;
  /** What a reader of the verdict should know: what was read as what, what was left out, what may be behind a violation. */
  readonly notes?: readonly string[];
  /** What a valid verdict rests on, of objects and transactions; see proofOf. */
  readonly proof?: ProofKind;
  /** Of transactions: pairs of writes of which it is not known which came first, where no order was found. */
  readonly openPairs?: number;
  /** What else the checker said. Its indexes are positions in the history, from 0, in the order named above. */
  readonly evidence: { readonly [detail: string]: unknown };
  /** The line that the file ended within: of a run whose harness died. */
  readonly cutAtLine?: number;
  /** Of a run's folder: the verdict of all its checks, as results.json has it. Here only the history is judged again. */
  readonly recorded?: Validity;
}

/** What it prints, among several, of one that cannot be judged. */
export interface RefusedHistory {
  readonly file: string;
  readonly valid: 'unknown';
  readonly error: string;
  /** From 1, where the error has a place. */
  readonly line?: number;
  readonly column?: number;
}

interface JudgedHistory {
  readonly checked: CheckedHistory;
  /** The lines that the indexes in the evidence belong to. */
  readonly history: History;
  /** Absent where nothing was judged, or the run's own checkers judged. */
  readonly judge?: Judge;
}

export async function checkCommand(paths: readonly string[], options: Options<'check'>): Promise<ExitCode> {
  if (options.follow) return (await import('./follow-history.ts')).followHistory(paths, options);
  if (options.html !== undefined) checkWritable('--html', options.html);
  const check = new Check(options, await ownOf(options));
  const each = paths.flatMap(sourcesOf);
  const sources = options.merge ? [mergedSource(paths, each)] : each;
  if (each.filter(({ input }) => input === process.stdin).length > 1) throw new BadInput('- can be read only once');
  const single = sources.length === 1;
  const printed: (CheckedHistory | RefusedHistory)[] = [];
  try {
    for (const source of sources) {
      const outcome = await check.outcomeOf(source, single);
      if (outcome !== undefined) printed.push(outcome);
    }
  } finally {
    check.close();
  }
  check.sayWhatWasLeft();
  if (printed.length === 0) throw new BadInput(`${paths.join(', ')}: expected histories, found none`);
  if (options.html !== undefined) await writeReport(options.html, check.files);
  const judged = printed.filter((one): one is CheckedHistory => !('error' in one));
  const refused = printed.length - judged.length;
  const valid = worst(printed.map((one) => one.valid));
  if (options.json) printExact(single ? printed[0] : { valid, files: printed });
  else if (!single)
    process.stdout.write(
      `${describeAll(
        judged.map((one) => one.valid),
        refused,
      )}\n`,
    );
  const code = refused > 0 ? exitCodes.badInput : exitCodeOf(valid);
  await tellGithub(code, () => {
    const told = [false, 'unknown', true].flatMap((each) => check.told.filter((one) => one.valid === each));
    return {
      valid,
      results: told.map(({ text }) => text),
      problems: told
        .filter((one) => one.valid !== true)
        .map(({ text, headline }) => ({
          message: `${firstLineOf(text)}${headline === undefined ? '' : `: ${headline.line}`}`,
        })),
    };
  });
  return code;
}

/** A configuration is read where it is named, or where a workload is none of ftest's: it takes longer than most checks. */
async function ownOf({ config, workload }: Options<'check'>): Promise<OwnJudged> {
  if (config === undefined && (workload === undefined || judgedWorkloads.has(workload))) return new Map();
  const [{ findConfig }, { ownJudged }] = await Promise.all([
    import('../../../library/config/config.ts'),
    import('../../../judging/own-workloads.ts'),
  ]);
  const own = await findConfig(config);
  return ownJudged(own?.workloads ?? [], own?.models ?? []);
}

const firstLineOf = (text: string): string => text.split('\n', 1)[0]!;

async function writeReport(path: string, files: readonly CheckedFile[]): Promise<void> {
  const { historyReport } = await import('../../../reports/html/history-report.ts');
  writeFileSync(path, await historyReport(files));
}

/**
 * JSON has no integers beyond 2^53 that others would read exactly: they are printed as text. Halves of characters, as clients leave them
 * that cut text, are replaced: not every reader takes them.
 */
function printExact(value: unknown): void {
  const text = JSON.stringify(value, (_, field: unknown) => (typeof field === 'bigint' ? String(field) : field));
  process.stdout.write(
    `${text.replace(/\\(?:(u[dD][89a-fA-F][0-9a-fA-F]{2})|.)/g, (all, half) => (half === undefined ? all : '\ufffd'))}\n`,
  );
}

/** Of a history that was not read to its end nothing can be told but that. */
const noLines = History.from([]);

/** One call of the command: what it was asked for. */
class Check {
  /** Of the histories so far, if --html asks for a report. */
  readonly files: CheckedFile[] = [];
  /** What was said of each, where GitHub is to know it. */
  readonly told: { readonly valid: Validity; readonly text: string; readonly headline?: Headline | undefined }[] = [];
  readonly #options: Options<'check'>;
  readonly #models: readonly string[];
  readonly #progress: ProgressLine;
  readonly #given: Given;
  readonly #own: OwnJudged;
  /** Options of which it was said that they have no effect. */
  readonly #warned = new Set<string>();
  /** Files found in folders that are no histories. */
  readonly #passedOver: string[] = [];
  /** Of each history so far, whether all its ops are of one client. */
  readonly #isOfOneClient: boolean[] = [];

  /** Misspelt names are refused before anything large is read. */
  constructor(options: Options<'check'>, own: OwnJudged) {
    this.#options = options;
    this.#own = own;
    this.#models = options.model === undefined ? [] : modelsNamed(options.model);
    this.#given = givenBy(options);
    if (options.workload !== undefined) judgeOf(options.workload, this.#models, this.#given, own);
    this.#progress = new ProgressLine(options.quiet || process.env.CI ? undefined : process.stderr);
  }

  close(): void {
    this.#progress.close();
  }

  /** Names the files that are no histories; and logs of single clients, which mean little alone. */
  sayWhatWasLeft(): void {
    if (this.#passedOver.length > 0) {
      process.stderr.write(`${displayText(`passed over, no histories: ${namesOf(this.#passedOver)}`)}\n`);
    }
    if (this.#isOfOneClient.length > 1 && this.#isOfOneClient.every((one) => one)) {
      process.stderr.write(
        'each of these files has one client: if they are logs of one run, --merge judges them as one history\n',
      );
    }
  }

  /**
   * Judges one history and prints the verdict; with --json only gives it. Undefined: it turned out to be none, which is
   * said on stderr. One that cannot be judged is an error when it is the only one, else an outcome too.
   */
  async outcomeOf(source: Source, single: boolean): Promise<CheckedHistory | RefusedHistory | undefined> {
    try {
      const { checked, history, judge } = await this.#judge(source);
      this.#keep(reportedFile(checked, history));
      const { json, quiet } = this.#options;
      this.#progress.end();
      const tell = (): string => describeChecked(checked, history, judge ?? ownCheckers, quiet === true);
      if (!json) process.stdout.write(`${tell()}\n`);
      if (isOnGithub()) this.told.push({ valid: checked.valid, text: tell(), headline: checked.headline });
      return checked;
    } catch (error) {
      if (isNoHistory(source, error)) {
        // What has to be unpacked or saved in another way may hold a history.
        if (/: (?:unpack|save|export|give) /.test(error.found)) process.stderr.write(`passed over: ${error.message}\n`);
        else this.#passedOver.push(source.name);
        return undefined;
      }
      if (single || !isRefusal(error)) throw error;
      const text = `ftest: ${error.message}`;
      process.stderr.write(`${text}\n`);
      this.told.push({ valid: 'unknown', text });
      const refused = refusedHistory(source, error);
      const { file, valid, error: reason } = refused;
      this.#keep({ name: file, history: noLines, verdict: { valid, reason }, ...notJudged });
      return refused;
    } finally {
      this.#progress.end();
    }
  }

  #keep(file: CheckedFile): void {
    if (this.#options.html !== undefined) this.files.push(file);
  }

  async #judge(source: Source): Promise<JudgedHistory> {
    const deadline = new Deadline(this.#options.timeoutMs);
    const beganMs = performance.now();
    const { order } = this.#options;
    let bytesRead = 0;
    this.#progress.begin(() => `reading ${source.name}: ${Math.floor(bytesRead / 1e6)} MB`);
    try {
      const lines = await readChecked(source, {
        order: order ?? (source.logs === undefined ? 'line' : 'time'),
        workload: this.#opNamesOf(source),
        key: this.#options.key,
        initial: this.#given.objects.initial,
        onProgress: (bytes) => {
          bytesRead = bytes;
          deadline.check('the history was read');
          this.#progress.update();
        },
      });
      const parseMs = Math.round(performance.now() - beganMs);
      return await this.#judgeLines(source, lines, parseMs, deadline);
    } catch (error) {
      if (!(error instanceof GivenUp)) throw error;
      const parseMs = Math.round(performance.now() - beganMs);
      const unread = { valid: 'unknown', reason: error.message } as const;
      return { checked: this.#checked(source, { verdict: unread, parseMs }), history: noLines };
    }
  }

  /** The workload whose names the ops should get. A run's own checkers get the ops as they were recorded. */
  #opNamesOf({ run }: Source): string | OpNames | undefined {
    const { workload } = this.#options;
    if (workload !== undefined) return judgedWorkloads.has(workload) ? workload : this.#own.get(workload);
    return run === undefined ? undefined : (workloadOfRun(run.spec.workload) ?? { fs: [] });
  }

  async #judgeLines(source: Source, lines: TimeOrder, parseMs: number, deadline: Deadline): Promise<JudgedHistory> {
    const { history } = lines;
    if (source.found === 'by-content' && history.length === 0 && history.gaps.length === 0) {
      throw new NoHistory(source.name, 1, 1, 'a history', 'no ops');
    }
    if (source.run === undefined) this.#isOfOneClient.push(isOfOneClient(history));
    const beganMs = performance.now();
    const elapsed = () => ({ parseMs, checkMs: Math.round(performance.now() - beganMs), history });
    const own = this.#options.workload === undefined ? source.run : undefined;
    if (own !== undefined && workloadOfRun(own.spec.workload) === undefined) {
      const { judgeByRun } = await import('../../../library/check/judge-run.ts');
      const verdict = await judgeByRun(history, own);
      return { checked: this.#checked(source, { verdict, byRun: own.spec.workload, ...elapsed() }), history };
    }
    const workload = this.#workloadOf(source, history);
    if (workload === null) {
      const verdict = provedBy(history, noOps, false);
      return { checked: this.#checked(source, { verdict, ...elapsed() }), history };
    }
    const judge = await this.#judgeOf(source, history, workload);
    const { budget, workers, observeFailedCas = false, linearization = false } = this.#options;
    const hasOrder = judge.model === 'linearizable' || judge.model === 'sequential' || isOfTransactions(workload);
    if (linearization && !hasOrder) {
      const held = judge.model === null ? workload : `${workload} under ${judge.model}`;
      throw new BadInput(
        `--linearization shows an order of the ops of linearizable or sequential objects, or of transactions, which ${held} has not: leave it out`,
      );
    }
    this.#warnOfIdle(judge);
    let [done, total] = [0, 0];
    this.#progress.goOn(() => {
      const share = total === 0 ? '' : `: ${Math.floor((done / total) * 100)} % of ${plural(history.length, 'line')}`;
      return `checking ${source.name}${share}`;
    });
    const isFound = this.#options.workload === undefined && source.run === undefined;
    const { notes, ...judgement } = await judgeReadings(
      lines,
      judge,
      {
        observeFailedCas,
        linearization,
        // A report and JSON show the evidence, whatever the terminal does.
        evidence: this.#options.quiet !== true || this.#options.json === true || this.#options.html !== undefined,
        ...(budget === undefined ? {} : { budget }),
        ...(workers === undefined ? {} : { workers }),
        onProgress: (doneNow, totalNow) => {
          [done, total] = [doneNow, totalNow];
          this.#progress.update();
        },
        isOverdue: () => deadline.isOver(),
      },
      source.name,
      {
        isWorkloadOpen: isFound && this.#options.key === undefined,
        isOrderOpen: this.#options.order === undefined && source.run === undefined && source.logs === undefined,
        judgeOf: (name) => judgeFor(history, name, this.#models, this.#given, this.#own),
      },
    );
    const proved = provedBy(judgement.history, judgement.verdict, source.run !== undefined);
    const explained = deadline.explain(proved);
    const verdict = this.#options.strict === true ? heldStrictly(explained, judge) : explained;
    const lookalike = verdict.valid === false ? lookalikeIn(judgement.history) : undefined;
    const found = {
      verdict,
      judge,
      ...elapsed(),
      notes: [...history.notes, ...notes, verdict.note, lookalike].filter((note) => typeof note === 'string'),
    };
    return { checked: this.#checked(source, found), history: judgement.history, judge };
  }

  /** The availability of a run is judged as the run did: by its faults, and by what the target promises. */
  async #judgeOf({ run }: Source, history: History, workload: string): Promise<Judge> {
    const judge = judgeFor(history, workload, this.#models, this.#given, this.#own);
    if (run === undefined || workload !== 'availability') return judge;
    const { availabilityOfRun } = await import('../../../library/check/judge-run.ts');
    return { ...judge, check: availabilityOfRun(run).check };
  }

  /** Says of options that were always taken, also where they have no effect, that they have none. */
  #warnOfIdle({ workload, model, fs }: Judge): void {
    const { budget, workers, observeFailedCas } = this.#options;
    const idle = [
      ...(budget !== undefined && model === null ? ['--budget'] : []),
      ...(workers !== undefined && model !== 'linearizable' ? ['--workers'] : []),
      ...(observeFailedCas && !fs.includes('cas') ? ['--observe-failed-cas'] : []),
    ].filter((option) => !this.#warned.has(option));
    if (idle.length === 0) return;
    for (const option of idle) this.#warned.add(option);
    const held = model === null ? workload : `${workload} under ${model}`;
    process.stderr.write(`${displayList(idle)} ${idle.length > 1 ? 'have' : 'has'} no effect on ${held}\n`);
  }

  #workloadOf(source: Source, history: History): string | null {
    const { workload } = this.#options;
    if (workload !== undefined) return workload;
    const ofRun = source.run && workloadOfRun(source.run.spec.workload);
    // What is given of objects says that objects are meant.
    const isOfObjects = this.#models.length === 0 && Object.keys(this.#given.objects).length > 0;
    return ofRun ?? findWorkload(history, isOfObjects ? ['linearizable'] : this.#models, source.name);
  }

  #checked(source: Source, found: Found): CheckedHistory {
    const { verdict, judge, byRun, parseMs, checkMs = 0, history, notes = [] } = found;
    const { valid, reason } = verdict;
    const evidence = Object.fromEntries(Object.entries(verdict).filter(([field]) => !toldApart.has(field)));
    const workload = byRun ?? judge?.workload ?? null;
    const { anomalies, not, alsoNot } = (valid === false ? judge?.ruledOut(verdict) : undefined) ?? nothingRuledOut;
    const checkers = (verdict.checkers ?? { [workload ?? 'history']: verdict }) as Readonly<Record<string, Verdict>>;
    const headline = valid === false && history !== undefined ? headlineOf({ checkers }, history) : undefined;
    const recorded = source.run?.results?.valid;
    const says = this.#options.workload !== undefined ? 'option' : source.run !== undefined ? 'run' : 'ops';
    return {
      file: source.name,
      valid,
      ...(reason === undefined ? {} : { reason }),
      ...(headline === undefined ? {} : { headline }),
      workload,
      workloadFrom: workload === null ? null : says,
      model: judge?.model ?? null,
      order: this.#options.order ?? (source.logs === undefined ? 'line' : 'time'),
      anomalies,
      not,
      alsoNot,
      ops: history?.clientInvocations().length ?? 0,
      parseMs,
      checkMs,
      ...(notes.length === 0 ? {} : { notes }),
      ...(judge === undefined ? {} : restsOn(verdict, judge)),
      evidence,
      ...(history?.cutAtLine === undefined ? {} : { cutAtLine: history.cutAtLine }),
      ...(recorded === undefined ? {} : { recorded }),
    };
  }
}

/** Of a verdict what stands beside the evidence. */
const toldApart: ReadonlySet<string> = new Set([
  'valid',
  'reason',
  'ops',
  'anomalies',
  'not',
  'alsoNot',
  'proof',
  'openPairs',
]);

const isOfTransactions = (workload: string): boolean => judgedWorkloads.get(workload)?.kind === 'transactions';

function restsOn(verdict: Verdict, judge: Judge): Pick<CheckedHistory, 'proof' | 'openPairs'> {
  const proof = proofOf(verdict, judge);
  const { openPairs } = verdict as Partial<TransactionalVerdict>;
  return { ...(proof === undefined ? {} : { proof }), ...(openPairs === undefined ? {} : { openPairs }) };
}

const nothingRuledOut = { anomalies: [], not: [], alsoNot: [] } as const;

/** What the options say of objects and transactions. */
function givenBy(options: Options<'check'>): Given {
  const { initial, nilIsUnknown, sequentialKeys, linearizableKeys, writesFollowReads, inference } = options;
  const { total, accounts, negativeBalances, leaseMs, fenced } = options;
  return {
    objects: {
      ...(initial === undefined ? {} : { initial: readValue('--initial', initial) }),
      ...(nilIsUnknown ? { nilReadIsUnknown: true } : {}),
    },
    transactions: {
      ...(sequentialKeys ? { sequentialKeys } : {}),
      ...(linearizableKeys ? { linearizableKeys } : {}),
      ...(writesFollowReads ? { writesFollowReads } : {}),
      ...(inference ? {} : { inference }),
    },
    properties: {
      ...(total === undefined ? {} : { total: readTotal(total) }),
      ...(accounts === undefined ? {} : { accounts: accountsIn(accounts) }),
      ...(negativeBalances ? {} : { negativeBalances }),
      ...(leaseMs === undefined ? {} : { leaseNs: leaseMs * 1e6 }),
      ...(fenced ? { fenced } : {}),
    },
  };
}

function readTotal(text: string): Value {
  const total = readValue('--total', text);
  if (fixedPointOf(total) !== undefined) return total;
  throw new BadInput(`--total expects a number, got ${JSON.stringify(text)}`);
}

/** `[0, 1]`, or `0,1`. */
function accountsIn(text: string): readonly Value[] {
  const accounts = readValue('--accounts', /^\s*[[(]/.test(text) ? text : `[${text}]`);
  return isArray(accounts) ? accounts : [accounts];
}

function isOfOneClient({ processes }: History): boolean {
  const first = processes.find((process) => process >= 0);
  return first !== undefined && processes.every((process) => process < 0 || process === first);
}

/** Of a run that no model judges. */
const ownCheckers = { property: 'what its run was', breach: 'is invalid', model: null } as const;

const notJudged = { workload: 'not known', model: 'not checked', checkMs: 0 } as const;

function reportedFile(checked: CheckedHistory, history: History): CheckedFile {
  const { file: name, valid, reason, headline, ops, anomalies, not, alsoNot, evidence, checkMs } = checked;
  const workload = checked.workload ?? notJudged.workload;
  const model = checked.model ?? (checked.workloadFrom === 'run' ? 'as its run was checked' : 'what the workload says');
  const ruledOut = { anomalies, not, alsoNot };
  return {
    name,
    history,
    ...(headline === undefined ? {} : { headline }),
    verdict: { valid, ...(reason === undefined ? {} : { reason }), ops, ...ruledOut, ...evidence },
    workload,
    model,
    checkMs,
  };
}

/** What was found out of one history. */
interface Found {
  readonly verdict: Verdict;
  readonly judge?: Judge;
  /** The run's workload, where its own checkers judged. */
  readonly byRun?: string;
  readonly parseMs: number;
  readonly checkMs?: number;
  readonly history?: History;
  readonly notes?: readonly string[];
}

/** --timeout, for one history. */
class Deadline {
  readonly #seconds: number | undefined;
  readonly #atMs: number;

  constructor(timeoutMs: number | undefined) {
    this.#seconds = timeoutMs === undefined ? undefined : timeoutMs / 1000;
    this.#atMs = performance.now() + (timeoutMs ?? Number.POSITIVE_INFINITY);
  }

  isOver(): boolean {
    return performance.now() > this.#atMs;
  }

  /** Throws GivenUp when it is over. */
  check(meanwhile: string): void {
    if (this.isOver()) throw new GivenUp(`the timeout of ${this.#seconds} s passed while ${meanwhile}`);
  }

  /** Says of a verdict that time may have left open that it did. */
  explain(verdict: Verdict): Verdict {
    if (verdict.valid !== 'unknown' || !this.isOver()) return verdict;
    const reason = verdict.reason === undefined ? '' : `; ${verdict.reason}`;
    return { ...verdict, reason: `the timeout of ${this.#seconds} s passed${reason}` };
  }
}

const isNoHistory = (source: Source, error: unknown): error is MalformedHistory =>
  source.found !== false &&
  (error instanceof NoHistory ||
    (source.found === 'by-content' && error instanceof MalformedHistory && error.line === 1));

type Refusal = MalformedHistory | HistoryError | BadInput;

const isRefusal = (error: unknown): error is Refusal =>
  error instanceof MalformedHistory || error instanceof HistoryError || error instanceof BadInput;

function refusedHistory(source: Source, error: Refusal): RefusedHistory {
  const refused = { file: source.name, valid: 'unknown', error: error.message } as const;
  if (error instanceof MalformedHistory) return { ...refused, line: error.line, column: error.column };
  return error instanceof HistoryError ? { ...refused, line: error.line } : refused;
}
