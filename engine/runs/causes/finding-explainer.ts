/** Records the steps of a failing run, and derives its trace, its cause, and the additions to its headline. */

import { registerCredentialsOf } from '../../../application/credentials/credential-finder.ts';
import { isSql } from '../../../application/sql/short-sql.ts';
import { loadSqlParser } from '../../../application/sql/sql-parser.ts';
import type { ProgramStep } from '../../../harness/recording/program-steps.ts';
import { maskedHistory } from '../../../harness/results/run-secrets.ts';
import type { Journal } from '../../../harness/run/interfaces.ts';
import type { Registry } from '../../../harness/run/resolved-test.ts';
import { readTimedStep } from '../../../harness/schedule/step-syntax.ts';
import { nodeIdsOf, type TestSpec } from '../../../harness/spec/spec.ts';
import { broadcast } from '../../../harness/support/broadcast.ts';
import { plural } from '../../../history/display.ts';
import { isApplicationRun } from '../../../reports/application/run-text.ts';
import { withUnsyncedWrites } from '../../../reports/cluster/cluster-events.ts';
import { causalPastOf } from '../../../reports/explain/causal-past.ts';
import { type CheckedResults, evidenceExtent } from '../../../reports/explain/headline.ts';
import { traceOfRun } from '../../../reports/explain/run-trace.ts';
import { shrunkFacts } from '../../../reports/explain/shrunk-headline.ts';
import type { Lines } from '../../../reports/explain/spans.ts';
import { describeStates } from '../../../reports/explain/state-table.ts';
import { StepLog } from '../../../reports/explain/step-log.ts';
import type { TracedRun } from '../../../reports/explain/trace-events.ts';
import type { StoredRun } from '../../../reports/store/store.ts';
import type { TestedRun } from '../perform.ts';
import type { Explainer } from '../stored-run.ts';

const eventsInTerminal = 70;
/** For a long trace of a symptom of a broken invariant, which is a finding with a trace of its own. */
const eventsForSymptom = 40;
const eventsInFile = 5000;
/** Values in the file may be this many times as long as in the terminal. */
const scaleInFile = 50;

export interface Explanation {
  /** The events that led to the violation. */
  readonly trace: readonly string[];
  /** A table of the differences between the nodes. */
  readonly states: readonly string[];
}

export interface FindingContext {
  /** Whether shrinking finished. Absent if the run was not shrunk. */
  readonly isSmallest?: boolean;
  /** Whether the search has already explained a broken invariant. */
  readonly followsInvariant?: boolean;
  /** Ends the experiments that look for a cause. */
  readonly signal?: AbortSignal | undefined;
  /** The time after which no further experiment on a cluster starts. Default: no limit. */
  readonly experimentsMs?: number | undefined;
  /** Receives the progress of those that explain a cluster's finding. */
  readonly notify?: (message: string) => void;
}

const noteOn = (omitted: number, pointer = ''): readonly string[] =>
  omitted === 0
    ? []
    : [`This omits ${plural(omitted, pointer === '' ? 'repeated or irrelevant event' : 'event')}.${pointer}`];

export class FindingExplainer implements Explainer {
  /** Empty until `explain` or `explainError` has been called. */
  explanation: Explanation = { trace: [], states: [] };
  readonly #log = new StepLog();
  #programSteps: readonly ProgramStep[] | undefined;
  readonly #spec: TestSpec;
  readonly #context: FindingContext;

  constructor(spec: TestSpec, context: FindingContext) {
    this.#spec = spec;
    this.#context = context;
  }

  watching(journal: Journal): Journal {
    const programSteps = (steps: readonly ProgramStep[]): void => {
      this.#programSteps = steps;
    };
    return { ...this.#log.wrapJournal(journal), programSteps, inputs: journal.inputs };
  }

  async explain(outcome: TestedRun, stored: StoredRun, registry: Registry): Promise<TestedRun> {
    const { isSmallest, followsInvariant, signal, notify, experimentsMs } = this.#context;
    const { results, history } = outcome;
    if (evidenceExtent(results, history) === undefined) return outcome;
    if (this.#programSteps?.some(({ text }) => isSql(text))) await loadSqlParser();
    registerCredentialsOf(this.#programSteps ?? []);
    const run = this.traced(results, maskedHistory(history, this.#spec.isScenario));
    const isSymptom = followsInvariant && results.brokenInvariants.length > 0;
    const defaultTrace = traceOfRun(run, eventsInTerminal);
    const { lines, omitted } = isSymptom && defaultTrace.omitted > 0 ? traceOfRun(run, eventsForSymptom) : defaultTrace;
    const states = describeStates(run.log, run.past);
    const long = traceOfRun(run, eventsInFile, scaleInFile);
    const fileLines = [...long.lines, ...noteOn(long.omitted), '', ...describeStates(run.log, run.past, scaleInFile)];
    const file = stored.writeFile('trace.txt', `${fileLines.join('\n').trimEnd()}\n`);
    const pointer = long.omitted < omitted ? ` A longer trace is in ${file}` : '';
    this.explanation = { trace: [...lines, ...noteOn(omitted, pointer)], states };
    const facts = isSmallest !== undefined && shrunkFacts(run, isSmallest && this.#spec.nemesis.length === 0);
    const headline = results.headline && { ...results.headline, ...facts };
    const clusterTrace = results.clusterTrace && withUnsyncedWrites(results.clusterTrace, this.#programSteps ?? []);
    const traced = {
      ...outcome,
      results: {
        ...results,
        ...(headline && { headline }),
        ...(clusterTrace && { clusterTrace }),
        trace: this.explanation.trace,
      },
    };
    const steps = this.#programSteps;
    const isOfApplication = isApplicationRun(outcome);
    if (steps === undefined || (!isOfApplication && isSmallest === undefined)) return traced;
    const withExperiments = isOfApplication
      ? (await import('./application-cause.ts')).withCause
      : (await import('./cluster-cause.ts')).withClusterCause;
    return withExperiments(traced, steps, registry, { signal, notify, experimentsMs }).catch((error) => {
      broadcast('warning', `ftest could not look for the cause of the failure: ${error}`);
      return traced;
    });
  }

  /** Explains a run that ended in an error instead of a verdict. */
  explainError(history: Lines): void {
    const run = this.traced({ checkers: {} }, history);
    this.explanation = { trace: traceOfRun(run, eventsInTerminal).lines, states: describeStates(run.log, run.past) };
  }

  /** Returns the recorded run. */
  traced(results: CheckedResults, history: Lines): TracedRun {
    const nodeIds = nodeIdsOf(this.#spec);
    const steps = (this.#spec.schedule?.steps ?? []).map((text) => readTimedStep(text, nodeIds));
    const log = this.#log.entries;
    return {
      history,
      log,
      past: causalPastOf(results, history, log),
      nodeIds,
      steps,
      programSteps: this.#programSteps,
    };
  }
}
