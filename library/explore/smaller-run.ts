/** Makes a run with a violation small, stores the smaller one with its schedule, and tells what happens in it. */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { terminal } from '../../cli/terminal/terminal.ts';
import { differenceOf } from '../../exploring/determinism.ts';
import type { Finding, JobReport } from '../../exploring/job.ts';
import type { RecordedSchedule } from '../../exploring/recorded-schedule.ts';
import { shrink } from '../../exploring/shrink.ts';
import type { Violation } from '../../exploring/violation.ts';
import { withDeadline } from '../../harness/deadline.ts';
import { asTyped } from '../../harness/diagnostics/as-typed.ts';
import { unrecorded } from '../../harness/memory-journal.ts';
import type { Registry } from '../../harness/resolved-test.ts';
import type { Results } from '../../harness/results.ts';
import { scheduleOf } from '../../harness/schedule/schedule-of.ts';
import { readTimedStep } from '../../harness/schedule/step-words.ts';
import { nodeIdsOf, type TestSpec } from '../../harness/spec.ts';
import { type Pool, startPool } from '../../harness/worker-pool.ts';
import { displayText } from '../../history/display.ts';
import { History } from '../../history/history.ts';
import type { Op } from '../../history/op.ts';
import { storyOf } from '../../reports/run-story.ts';
import { renderSummary } from '../../reports/terminal.ts';
import { type Outcome, perform, runStored, type StoreOptions } from '../runs/stored-run.ts';
import type { Question } from './explore-questions.ts';

/** Threads that are started once, and do jobs until they are closed. */
export interface Workers extends Pool<Question, JobReport | RecordedSchedule> {
  readonly width: number;
}

export const startWorkers = (width: number): Workers => ({
  ...startPool<Question, JobReport | RecordedSchedule>(new URL('./explore-worker.js', import.meta.url), width),
  width,
});

/** A run that goes on for so long after the time is given up. */
const lateMs = 5000;

export interface SmallerRun extends Finding {
  /** False where the time was over before. */
  readonly isSmallest: boolean;
  /** It was ended by Ctrl-C. */
  readonly isInterrupted?: boolean;
}

/** As small as it gets within the time. */
export async function makeSmaller(
  finding: Finding,
  workers: Workers,
  registry: Registry,
  forMs: number,
  signal: AbortSignal,
): Promise<SmallerRun> {
  const endMs = performance.now() + forMs;
  const late = withDeadline(signal, forMs + lateMs);
  const inTime = async (question: Question): Promise<JobReport | RecordedSchedule | undefined> => {
    try {
      return await workers.run(question, late);
    } catch (error) {
      if (late.aborted) return undefined;
      throw error;
    }
  };
  const isOver = (): boolean => signal.aborted || performance.now() >= endMs;
  const smallest = await shrink(finding, {
    width: workers.width,
    isOver,
    workloadOfGivenOps: (name) => workloadOfGivenOps(name, registry),
    record: async (spec) => (await inTime({ record: spec })) as RecordedSchedule | undefined,
    attempt: (specs, seeds) =>
      Promise.all(
        specs.map(async (spec) => {
          const job = { spec, runs: seeds, before: 0, wanted: finding.violation };
          const report = (await inTime({ job })) as JobReport | undefined;
          return report?.findings[0];
        }),
      ),
  });
  return { ...smallest, isSmallest: !isOver(), isInterrupted: signal.aborted };
}

function workloadOfGivenOps(name: string, { workloads }: Registry): string | undefined {
  const own = workloads.get(name);
  if (own === undefined || own.judgesAnyOps) return own?.name;
  return [...workloads.values()].find(({ service, judgesAnyOps }) => service === own.service && judgesAnyOps)?.name;
}

export interface StoredFinding {
  /** Undefined where the run ends in an error, as when a node throws: that is no verdict. */
  readonly outcome: Outcome | undefined;
  /** Up to the error, where there is one. */
  readonly history: History;
  /** The schedule file, which does the run again. */
  readonly schedule: string;
  /** That of the finding; where the run has none now, how it differs from one more, or undefined if it does not. */
  readonly violation: Violation | undefined;
}

/** Runs it once more, with a folder in the store and a schedule file. */
export async function storeFinding(
  { spec, violation }: Finding,
  registry: Registry,
  options: StoreOptions,
): Promise<StoredFinding> {
  const folder = join(options.store, 'schedules');
  mkdirSync(folder, { recursive: true });
  const text = scheduleOf(spec, displayText(violation.reason));
  const schedule = writeBesideOthers(join(folder, `${spec.target}-${violation.checker}-${spec.seed}`), text);
  const named = spec.schedule === undefined ? spec : { ...spec, schedule: { ...spec.schedule, file: schedule } };
  try {
    const outcome = await runStored(named, registry, { ...options, quiet: true }, new AbortController().signal);
    const { history, results } = outcome;
    if (results.valid === false || violation.checker === 'determinism')
      return { outcome, history, schedule, violation };
    const difference = differenceOf([...history.ops()], [...(await historyUntilError(named, registry)).ops()]);
    return { outcome, history, schedule, violation: difference };
  } catch (error) {
    if (violation.kind !== 'threw') throw error;
    return { outcome: undefined, history: await historyUntilError(named, registry), schedule, violation };
  }
}

/** Searches with one seed draw the same seeds, whatever they find. Gives the name of the file. */
function writeBesideOthers(stem: string, text: string): string {
  for (let number = 1; ; number++) {
    const path = `${stem}${number === 1 ? '' : `-${number}`}.yaml`;
    if (existsSync(path) && readFileSync(path, 'utf8') !== text) continue;
    writeFileSync(path, text);
    return path;
  }
}

/** A node that throws leaves no results, but the ops until then. */
async function historyUntilError(spec: TestSpec, registry: Registry): Promise<History> {
  const ops: Op[] = [];
  // The error is the one that is known already.
  await perform(spec, registry, { ...unrecorded, record: (op) => void ops.push(op) }).catch(() => {});
  return History.from(ops);
}

/** What happens, event by event, what of it is needed, and the summary of the run. */
export function describeFinding(small: SmallerRun, { outcome, history, schedule, violation }: StoredFinding): string {
  const { spec, isSmallest, isInterrupted } = small;
  if (violation === undefined) return '';
  // What happens in one run says nothing of why the next is another.
  if (violation.checker === 'determinism') {
    return `  compare   ${asTyped(`ftest replay ${outcome?.results.store}`)}\n`;
  }
  const again = asTyped(`ftest ${spec.target} --schedule ${schedule}`);
  const more = asTyped(`ftest shrink ${outcome?.results.store} --for 5m`);
  const late = outcome === undefined ? 'more might be left out' : `${more} may leave out more`;
  const commands = [
    `  smaller   ${again}`,
    ...(isSmallest ? [] : [`            ${isInterrupted ? 'It was interrupted' : 'The time was over'}: ${late}.`]),
    ...(outcome === undefined ? [] : [`  look      ${asTyped(`ftest playground ${schedule}`)}`]),
  ];
  const nodeIds = nodeIdsOf(spec);
  const steps = (spec.schedule?.steps ?? []).map((text) => readTimedStep(text, nodeIds));
  const story = storyOf({
    history,
    results: outcome?.results ?? { checkers: {} },
    nodeIds,
    steps,
    isCutShort: outcome === undefined,
  });
  const events = [
    ...(story.length === 0 ? ['Nothing from outside: no client asks anything, and there is no fault.'] : story),
    ...(outcome === undefined ? [`Then the run ends in an error: ${displayText(violation.reason)}`] : []),
  ];
  const told = ['What happens:', ...events.map((sentence) => `  ${sentence}`), ...causeOf(small)];
  const summary = outcome === undefined ? [''] : [...ruleOf(outcome.results), '', summaryOf(outcome)];
  return [...commands, '', ...told, ...summary].join('\n');
}

/** Without warnings that little was tested: that is what it was made small for. */
const summaryOf = (outcome: Outcome): string =>
  renderSummary({ ...outcome, results: { ...outcome.results, warnings: [] } }, terminal());

/** Only of faults in a schedule is it tried, and each alone only in the last pass. */
function causeOf({ spec: { nemesis, schedule }, isSmallest, isInterrupted }: SmallerRun): readonly string[] {
  const early = isInterrupted ? 'it was interrupted' : 'the time was over';
  const faults = schedule?.faults.length ?? 0;
  const why = isSmallest ? 'they could not be given as a schedule' : `${early} before they were a schedule`;
  if (nemesis.length > 0) return [`Which faults are needed is not known: ${why}.`];
  if (faults + (schedule?.steps?.length ?? 0) === 0) return ['No fault is needed.'];
  return isSmallest
    ? ['Each fault is needed: the run was done without each in turn.']
    : [`Not each fault may be needed: ${early} before each was left out.`];
}

/** What clients see may be far from the mistake. The first rule that broke inside is nearer. */
function ruleOf({ headline, brokenInvariants: [broken] }: Results): readonly string[] {
  if (broken?.rule === undefined || headline?.checker === 'invariants') return [];
  return [displayText(`Look first at what keeps ${broken.name}: ${broken.rule}`)];
}
