import type { Validity } from '../../checkers/checker.ts';
import type { GivenOptions } from '../../engine/options/table.ts';
import { type ReplayResults, replay } from '../../engine/replay/replay.ts';
import type { ReplayedSchedules } from '../../engine/replay/replay-schedules.ts';
import type { ReplayedSchedule } from '../../engine/searches/replayed-file.ts';
import { asTyped } from '../../harness/diagnostics/as-typed.ts';
import { processorNameOf } from '../../harness/systems/native-platform.ts';
import { displayText, plural, wrap } from '../../history/display.ts';
import { renderRace } from '../../races/report/races-terminal.ts';
import { screenLines } from '../../reports/application/cause-text.ts';
import { linesOf } from '../../reports/application/failures.ts';
import type { ClusterExplanation } from '../../reports/cluster/cluster-facts.ts';
import { describeCluster } from '../../reports/cluster/cluster-text.ts';
import { sentencesOf } from '../../reports/explain/headline.ts';
import { describeQuotes } from '../../reports/quotes/quotes-text.ts';
import { describeFailedRun } from '../../suite/report/suite-terminal.ts';
import { type ExitCode, exitCodeOf, exitCodes } from '../exit.ts';
import { withoutWorkflowCommands } from '../terminal/annotations.ts';
import { reportToGithub } from '../terminal/github.ts';
import { printJson, Transcript } from '../terminal/output.ts';
import { obtainPrivileges } from '../terminal/privileges.ts';
import { inTerminal } from '../terminal/session.ts';
import { plainTerminal, terminal } from '../terminal/terminal.ts';

export async function replayCommand(run: string, { json, ...options }: GivenOptions<'replay'>): Promise<ExitCode> {
  const transcript = new Transcript(json);
  const results = await inTerminal(
    (controls) => replay({ run, ...options, ...controls }),
    'stopping and reporting the results so far',
    (event) => event.type === 'replayed' && transcript.write(`${describeSchedule(event.schedule)}\n`),
    obtainPrivileges,
  );
  if (json) printJson(results);
  if ('identical' in results) {
    transcript.write(`${describe(results)}\n`);
    return results.identical ? exitCodes.valid : exitCodes.invalid;
  }
  const { valid, findings } = results;
  transcript.write(`${describeTotals(results)}\n`);
  const code = valid !== false && findings.some((each) => 'error' in each) ? exitCodes.badInput : exitCodeOf(valid);
  const problems = [false, 'unknown'].flatMap((each) => findings.filter((finding) => finding.valid === each));
  await reportToGithub(code, () => ({
    valid,
    results: transcript.texts.map((text) => text.trimEnd()),
    problems: problems.map((finding) => ({ message: describeSchedule(finding).split('\n', 1)[0]! })),
  }));
  return code;
}

function describe(results: ReplayResults): string {
  const { lines, sha256, difference, cutShort, versions, builds, code, servers, violation } = results;
  const [recorded, replaying] = (['recorded', 'replaying'] as const).map((side) =>
    displayText(`ftest ${versions[side]} (build ${builds[side] ?? 'unknown'})`),
  );
  const notes = recorded === replaying ? [] : [`recorded by ${recorded}, replayed by ${replaying}`];
  if (difference !== null && recorded !== replaying) {
    notes.push('a seed determines the history only within one build: replay with the build that recorded the run');
  }
  notes.push(...describeProcessors(results), ...describeWorkingFolders(results));
  if (code?.recorded.node !== code?.replaying.node) {
    notes.push(`recorded on Node ${code?.recorded.node}, replayed on Node ${code?.replaying.node}`);
  }
  const [recordedServers, replayingServers] = [servers?.recorded, servers?.replaying].map((all) => all?.join(', '));
  if (recordedServers !== replayingServers) {
    notes.push(displayText(`the servers differ: recorded with ${recordedServers}, replayed with ${replayingServers}`));
  }
  if (code?.recorded.sha256 !== code?.replaying.sha256) {
    notes.push(
      `the loaded files differ: the recorded run had ${describeFiles(code?.recorded)}, and the replay ${describeFiles(code?.replaying)}`,
    );
  }
  if (difference !== null && code?.recorded.sha256 !== code?.replaying.sha256) {
    notes.push(
      "to get a verdict on the changed code, run the stored run's reproduce command, or replay its schedule file",
    );
  }
  if (violation !== undefined) {
    const outcome = violation.isLimit ? 'hits a known limitation' : 'has a finding';
    notes.push(displayText(`the repeated run ${outcome}: ${violation.checker}: ${violation.reason}`));
    notes.push(...explain(results.explanation).map(withoutWorkflowCommands));
  }
  if (difference === null) {
    const extent = cutShort ? ', up to the end of the stored history, which is truncated' : '';
    return [`identical (${lines} lines, sha256 ${sha256})${extent}`, ...notes].join('\n');
  }
  return [
    `differs at line ${difference.index + 1} (index ${difference.index})`,
    `  stored    ${difference.stored ?? '(the stored history has ended)'}`,
    `  replayed  ${difference.replayed ?? '(the replay has ended)'}`,
    ...notes,
  ].join('\n');
}

function explain(explanation: ClusterExplanation | undefined): readonly string[] {
  if (explanation === undefined) return [];
  const { headline, clusterTrace } = explanation;
  const { columns } = terminal();
  const opening = wrap(displayText([`${headline.line}.`, ...sentencesOf(headline, true)].join(' ')), columns, '  ');
  const quotes = describeQuotes(explanation, columns);
  return [
    ...opening,
    ...describeCluster(clusterTrace, screenLines - opening.length - quotes.length, columns),
    ...quotes,
  ];
}

function describeProcessors({ processors, difference }: ReplayResults): readonly string[] {
  if (processors === undefined || processors.recorded === processors.replaying) return [];
  const [recorded, replaying] = [processors.recorded, processors.replaying].map((arch) =>
    displayText(processorNameOf(String(arch))),
  );
  const consequence = [
    'native programs make other system calls on another kind of processor, so the same seed gives another run',
    `replay it on ${recorded}, or search again here; findings of races and tests with hold do not depend on a seed`,
  ];
  return [`recorded on ${recorded}, replayed on ${replaying}`, ...(difference === null ? [] : consequence)];
}

/** The programs of an image cannot see the folder. */
function describeWorkingFolders({ workingFolders, difference, changedImages }: ReplayResults): readonly string[] {
  if (difference === null || workingFolders === undefined || changedImages !== undefined) return [];
  const { recorded, replaying } = workingFolders;
  if (recorded === replaying) return [];
  return [
    displayText(`recorded in ${recorded}, replayed in ${replaying}`),
    'programs can see the path of the working folder, so their timing may differ: to rule that out, replay it at the same path',
  ];
}

const describeFiles = ({ files = 0, sha256 = '' } = {}): string =>
  `${plural(files, 'file')} with hash ${sha256.slice(0, 12)}`;

function describeSchedule(finding: ReplayedSchedule): string {
  const { file } = finding;
  if ('error' in finding) return displayText(`${file}: refused: ${finding.error}`);
  const { valid, runs, hits, violation, reproduce, reason, race, failure } = finding;
  if (reason !== undefined) {
    const outcome = `${file}: ${reason}`.split('\n').map(displayText).join('\n  ');
    const details = race ? renderRace(race, plainTerminal) : failure && describeFailedRun(failure);
    return withoutWorkflowCommands(details ? `${outcome}\n${details}` : outcome);
  }
  if (violation !== null) {
    const rate = hits === undefined ? '' : ` in ${hits} of ${plural(runs, 'run')}`;
    const { checker, kind, message = '' } = violation;
    const title = message === '' ? violation.reason : `Scenario failed${kind && ` at ${kind}`}:`;
    const outcome = `${file}: reproduced${rate}${hits === 0 ? ', but found another violation' : ''}: ${checker}: ${title}`;
    const quoted = linesOf(message).map((line) => `    ${line}`.trimEnd());
    return withoutWorkflowCommands(
      [displayText(outcome), ...quoted, ...explain(finding.explanation), `  ${asTyped(reproduce)}`].join('\n'),
    );
  }
  const outcome = valid === true ? 'not reproduced' : 'unknown, because nothing was tested';
  return displayText(`${file}: ${outcome}, in ${plural(runs, 'run')}`);
}

function describeTotals({ findings, notTried: untriedCount = 0 }: ReplayedSchedules): string {
  const count = (valid: Validity): number => findings.filter((finding) => finding.valid === valid).length;
  const parts = [`${count(false)} reproduced`, `${count(true)} not reproduced`, `${count('unknown')} unknown`];
  return `${plural(findings.length + untriedCount, 'finding')}: ${[...parts, ...(untriedCount > 0 ? [`${untriedCount} not tried`] : [])].join(', ')}`;
}
