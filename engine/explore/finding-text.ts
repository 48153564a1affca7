/** The explanation of a shrunk finding, as the terminal and `faultTest` show it. */

import type { HitRate } from '../../explore/shrink/shrink-by-repetition.ts';
import { asTyped } from '../../harness/diagnostics/as-typed.ts';
import { shellWord } from '../../harness/diagnostics/shell-word.ts';
import { diskModelOf, isSupervised, specOptions } from '../../harness/options/spec-options.ts';
import { describeHalfOpen } from '../../harness/results/half-open.ts';
import type { Results } from '../../harness/results/results.ts';
import { isScenarioFault } from '../../harness/scenarios/scenario.ts';
import { episodeFaultsOf } from '../../harness/schedule/episodes/episode-syntax.ts';
import { maskSecrets } from '../../harness/secrets/secrets.ts';
import { maskedEntry } from '../../harness/secrets/spec-secrets.ts';
import { isFaultOp } from '../../harness/spec/fault.ts';
import { displayText, plural } from '../../history/display.ts';
import { renderApplicationSummary } from '../../reports/application/application-terminal.ts';
import { isApplicationRun } from '../../reports/application/run-text.ts';
import { describeClusterCause, hasClusterCause, hasOnlyNativeNodes } from '../../reports/explain/cluster-cause-text.ts';
import { worstAnomaly } from '../../reports/explain/verdict.ts';
import { renderClusterSummary } from '../../reports/terminal/cluster-summary.ts';
import { limited, type Terminal } from '../../reports/terminal/summary-writer.ts';
import { renderSummary } from '../../reports/terminal/terminal.ts';
import type { TestedRun } from '../runs/perform.ts';
import type { ShrunkFinding, ShrunkRun } from './shrink-finding.ts';

/**
 * The events of the shrunk run, whether each fault is needed, and the run's summary. `hasCommands` is false if some part
 * of the test was passed by value, because no command line can name it.
 */
export function describeFinding({ small, stored }: ShrunkFinding, terminal: Terminal, hasCommands = true): string {
  const { outcome, explanation, schedule, violation } = stored;
  const { spec, isSmallest, isInterrupted } = small;
  if (violation === undefined) return '';
  if (isApplicationFinding({ small, stored })) return describeApplicationFinding({ small, stored }, terminal);
  if (small.hitRate !== undefined) return describeRealFinding({ small, stored }, small.hitRate, terminal, hasCommands);
  // The trace of one run cannot explain why two runs differ.
  if (violation.checker === 'determinism') {
    return `  compare   ${asTyped(`ftest replay ${outcome?.results.store ?? schedule}`)}\n`;
  }
  const rerun = asTyped(`ftest ${spec.program === undefined ? `${spec.target} ` : ''}--schedule ${schedule}`);
  const resume = asTyped(`ftest shrink ${outcome?.results.store} --for 5m`);
  const advice = outcome?.results.store ? `to continue, run ${resume}` : 'the run may not be minimal';
  const commands = [
    `  shrunk    ${rerun}`,
    ...(isSmallest
      ? []
      : [`            ${isInterrupted ? 'Shrinking was interrupted' : 'Shrinking timed out'}; ${advice}`]),
    ...(outcome === undefined || spec.simulator !== undefined
      ? []
      : [`  inspect   ${asTyped(`ftest playground ${schedule}`)}`]),
  ];
  const conclusions = conclusionsOf({ small, stored });
  if (outcome && needsNoTrace(outcome)) {
    const screen = renderClusterSummary(asShown(outcome, schedule, hasCommands), terminal, conclusions);
    return [...(hasCommands ? commands : []), '', screen].join('\n');
  }
  const { trace = [], states = [] } = explanation ?? {};
  const events = [
    ...(trace.length === 0 ? ['The violation needs no ops and no faults.'] : trace),
    ...(outcome === undefined ? [`Then the run ends in an error: ${displayText(violation.reason)}`] : []),
  ];
  const traceLines = [
    'Trace:',
    ...events.map((sentence) => `  ${sentence}`),
    ...describeClusterCause(outcome?.results ?? {}),
    ...conclusions,
    ...(states.length === 0 ? [] : ['', ...states]),
  ];
  const summary = outcome === undefined ? [''] : ['', renderSummary(asShown(outcome, schedule, hasCommands), terminal)];
  return [...(hasCommands ? commands : []), '', ...traceLines, ...summary].join('\n');
}

/** Returns the sentences on what shrinking has shown about a run that is not an application's. */
export function conclusionsOf({ small, stored: { outcome } }: ShrunkFinding): readonly string[] {
  if (small.hitRate !== undefined) return [describeHitRate(small.hitRate), ...diskModelNeeded(small)];
  return [
    ...describeHalfOpen(outcome?.results.halfOpenConnections),
    ...(outcome?.results.headline?.needsNoFault ? [] : causeOf(small)),
    ...diskModelNeeded(small),
    ...missingSourceLines(small),
    ...(outcome === undefined ? [] : ruleOf(outcome.results)),
  ];
}

/** The steps of native peers say less than the cluster's trace. An anomaly of transactions needs its checker's explanation. */
export function needsNoTrace({ spec, results }: TestedRun): boolean {
  if (!hasOnlyNativeNodes(results)) return false;
  if (spec.schedule !== undefined && hasClusterCause(results)) return true;
  const hasAnomaly = Object.values(results.checkers).some((verdict) => worstAnomaly(verdict));
  return results.clusterTrace !== undefined && spec.nodes > 1 && !hasAnomaly;
}

/** Whether `describeApplicationFinding` applies. Its text needs no introduction, because it starts with the failure. */
export const isApplicationFinding = ({ stored: { outcome, violation } }: ShrunkFinding): boolean =>
  outcome?.results.valid === false && violation?.checker !== 'determinism' && isApplicationRun(outcome);

const faultsOnScreenMax = 4;

/**
 * @param reproduce replaces the command if no command line can name the test
 * @param linesMax limits the failures with their cause or trace
 */
export function describeApplicationFinding(
  { small, stored }: ShrunkFinding,
  terminal: Terminal,
  reproduce?: string,
  linesMax?: number,
): string {
  const { spec, hitRate, isSmallest } = small;
  const outcome = stored.outcome!;
  const schedule = shellWord(stored.schedule);
  const command =
    hitRate === undefined
      ? `ftest ${shellWord(spec.target)} --schedule ${schedule}`
      : `ftest replay ${schedule}${commandFlagOf(small)}`;
  const allFaults = (spec.schedule?.faults ?? []).map((entry) => `Fault: ${maskedEntry(entry)}`);
  const faults = linesMax === undefined ? allFaults : limited(allFaults, faultsOnScreenMax);
  const { cause, trace = [] } = outcome.results;
  // An abridged trace may leave out the faults.
  const mayHideFaults = linesMax !== undefined && cause === undefined && trace.length > linesMax / 2;
  const conclusions = [
    ...describeHalfOpen(outcome.results.halfOpenConnections),
    ...(hitRate !== undefined || mayHideFaults ? faults : []),
    ...(hitRate === undefined ? neededFaultsOf(small, outcome) : [describeHitRate(hitRate)]),
    ...(isSmallest
      ? []
      : ['Shrinking did not finish. To continue, pass the folder of this run to the command shrink.']),
    ...diskModelNeeded(small),
    ...missingSourceLines(small),
  ];
  const results = { ...outcome.results, reproduce: reproduce ?? command, warnings: [] };
  return renderApplicationSummary({ ...outcome, results }, terminal, conclusions, linesMax);
}

/** Shrinking cannot remove the faults that a scenario injects itself, so it shows nothing about them. */
function neededFaultsOf(small: ShrunkRun, { history }: TestedRun): readonly string[] {
  const hasOwnFaults = [...history.ops()].some((op) => isFaultOp(op) && isScenarioFault(op.value));
  return causeOf(small).map((sentence) =>
    hasOwnFaults ? `Apart from those that the scenario injects, ${sentence.toLowerCase()}` : sentence,
  );
}

export function commandFlagOf({ spec }: ShrunkRun): string {
  const { client, test } = specOptions(spec);
  const command = client ?? test;
  return command === undefined
    ? ''
    : ` --${client === undefined ? 'test' : 'client'} ${shellWord(maskSecrets(command))}`;
}

const describeHitRate = ({ hits, runs }: HitRate): string =>
  runs === 0
    ? 'There was no time to measure its hit rate.'
    : `It reproduced the violation in ${hits} of ${plural(runs, 'run')}.`;

/** A real run has thousands of ops, and repetition cannot prove that a fault is needed, so this shows only the schedule. */
function describeRealFinding(
  { small, stored: { outcome, schedule } }: ShrunkFinding,
  hitRate: HitRate,
  terminal: Terminal,
  hasCommands: boolean,
): string {
  const { spec, isSmallest, isInterrupted } = small;
  const faults = spec.schedule?.faults ?? [];
  const client = commandFlagOf(small);
  const store = outcome?.results.store;
  const resume = store
    ? `to continue, run ${asTyped(`ftest shrink ${store} --for 20m${client}`)}`
    : 'the run may not be minimal';
  const commands = [
    `  replay    ${asTyped(`ftest replay ${schedule}${client}`)}`,
    ...(isSmallest ? [] : [`            Shrinking ${isInterrupted ? 'was interrupted' : 'timed out'}; ${resume}`]),
  ];
  return [
    ...(hasCommands ? commands : []),
    '',
    `Schedule: ${spec.timeLimitMs / 1000} s with ${plural(spec.concurrency, 'client')}${faults.length === 0 ? ' and no faults' : ''}`,
    ...faults.map((text) => `  ${displayText(text)}`),
    describeHitRate(hitRate),
    ...diskModelNeeded(small),
    ...(outcome?.spec.schedule?.file === schedule ? [] : ['This is the original run:']),
    '',
    renderSummary(asShown(outcome!, schedule, hasCommands), terminal),
  ].join('\n');
}

/** Omits warnings about low coverage, which every shrunk run has. */
function asShown(outcome: TestedRun, schedule: string, hasCommands: boolean): TestedRun {
  const { results } = outcome;
  const reproduce = hasCommands ? results.reproduce : `run({ target, schedule: ${JSON.stringify(schedule)} })`;
  return { ...outcome, results: { ...results, reproduce, warnings: [] } };
}

/**
 * Says whether the remaining faults are needed. That is known only if they are in a schedule and shrinking finished its
 * last pass, which removes each fault in turn.
 */
function causeOf({ spec, isSmallest, isInterrupted }: ShrunkRun): readonly string[] {
  const { nemesis, schedule } = spec;
  const stopReason = isInterrupted ? 'was interrupted' : 'timed out';
  // Any-order mode without steps only delays the start of the run.
  const timed = schedule?.faults.filter((text) => !/ (any|in)-order$/.test(text)) ?? [];
  const faults = timed.length + episodeFaultsOf(spec).length;
  const reason = isSmallest ? 'they could not be converted to a schedule' : `shrinking ${stopReason}`;
  if (nemesis.length > 0) return [`Some of these faults may be unnecessary, because ${reason}.`];
  // Removing a fault changes the timing of the later episodes, which may be enough to hide a rare violation.
  if (faults > 0 && (schedule?.episodes?.length ?? 0) > 1)
    return [
      `Some of these faults may be unnecessary, because ${isSmallest ? 'removing one also changes the timing' : reason}.`,
    ];
  const steps = schedule?.steps?.length ?? 0;
  if (faults + steps === 0) return ['No fault is needed.'];
  const subject = steps === 0 ? 'fault' : 'fault and scheduled step';
  return isSmallest
    ? [`Each ${subject} is needed: the violation disappears if any one is removed.`]
    : [`Shrinking ${stopReason}, so some of these faults may be unnecessary.`];
}

const missingSourceLines = ({ spec }: ShrunkRun): readonly string[] =>
  isSupervised(spec)
    ? ['The trace has no source lines, because the violation was seen only under the supervisor.']
    : [];

/** Shrinking tries the default model, so a minimal run keeps another one only if it needs it. */
function diskModelNeeded({ spec, isSmallest }: ShrunkRun): readonly string[] {
  const model = diskModelOf(spec);
  if (model === 'ext4') return [];
  return isSmallest
    ? [`It needs --disk-model ${model}: the violation did not recur with the model of ext4.`]
    : [`It was found with --disk-model ${model}; whether it needs that model is not known.`];
}

/** The first broken invariant is usually closer to the bug than the symptom that clients see. */
function ruleOf({ headline, brokenInvariants: [broken] }: Results): readonly string[] {
  if (broken?.rule === undefined || headline?.checker === 'invariants') return [];
  return [displayText(`The first invariant to fail was ${broken.name}: ${broken.rule}`)];
}
