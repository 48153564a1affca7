/** `ftest init` for a replicated server: writes its cluster file and its workflow. It runs none of the project's commands. */
import { asTyped } from '../../../../harness/diagnostics/as-typed.ts';
import { BadInput } from '../../../../harness/diagnostics/bad-input.ts';
import { clusterFileName } from '../../../../harness/spec/cluster-file-name.ts';
import { displayList, displayText } from '../../../../history/display.ts';
import { clientKinds, parseClientLine } from '../../../../targets/real/cluster-file/client-line.ts';
import { hasPlaceholder } from '../../../../targets/real/cluster-file/placeholders.ts';
import { isSql } from '../../../../targets/real/cluster-file/promises.ts';
import { indented } from '../../../terminal/layout.ts';
import { interview, type Streams } from '../init-questions.ts';
import { goOutput } from '../project/languages/go.ts';
import type { Project } from '../project/project.ts';
import { dependsOnFtest, ignoreInGit, refuseToReplace, storeFolder, storeOption, write } from '../project-folder.ts';
import { WorkflowFile } from '../workflow-file.ts';
import { clusterWorkflowOf } from './cluster-workflow.ts';
import { type Entry, needsEdit, textOfEntries, textOfFile } from './draft.ts';
import type { ClusterDraft } from './recognize-cluster.ts';

const questions: Partial<Record<Entry['key'], string>> = {
  start: 'Which command starts a node?',
  client: `Which client (${displayList(clientKinds, 'or')}), and which port?`,
  write: 'Which request writes {value} to {key}?',
  read: 'Which request reads {key}?',
};

const noAnswer = 'later';
const alternativesMax = 4;

function checkedAnswer(key: Entry['key'], text: string): string | undefined {
  if (text === noAnswer) return undefined;
  if (key === 'client') parseClientLine(text);
  const absent = ['key', 'value'].find((name) => hasPlaceholder(questions[key]!, name) && !hasPlaceholder(text, name));
  if (absent !== undefined) throw BadInput.invalidValue(`put {${absent}} where the request has its ${absent}`);
  return text;
}

/** Asks for the empty keys. Throws like `interview`. */
export function withAnswers(entries: readonly Entry[], streams: Streams): Promise<readonly Entry[]> {
  return interview(streams, async (ask) => {
    const answered: Entry[] = [];
    for (const entry of entries) {
      const { key } = entry;
      const question =
        entry.value === undefined && `${questions[key]}\n  For example: ${displayText(entry.example)}\n${key}`;
      const value = question && (await ask(question, noAnswer, (text) => checkedAnswer(key, text)));
      answered.push(value ? { key, value, origin: 'your answer' } : entry);
      // A SQL client needs no requests.
      if (value && key === 'client' && isSql(parseClientLine(value).kind)) break;
    }
    return answered;
  });
}

function describeEvidence([best, ...others]: readonly ClusterDraft[]): string {
  if (best?.evidence === undefined) return 'Found no lines that start several nodes.';
  const { nodes, path } = best.evidence;
  const paths = [...new Set(others.flatMap(({ evidence }) => evidence?.path ?? []))].filter((each) => each !== path);
  const alternatives =
    paths.length === 0 ? '' : ` Other candidates include ${displayList(paths.slice(0, alternativesMax))}.`;
  return displayText(`Found a cluster of ${nodes} nodes in ${path}.${alternatives}`);
}

function nextSteps(entries: readonly Entry[], builds: readonly string[]): string {
  const unfinished = entries.filter(needsEdit);
  const needsBuild = builds.length === 0 && entries[0]!.key !== 'compose';
  return [
    'init has run none of these commands. Read them first, because explore runs them.',
    ...(unfinished.length > 0
      ? [`Complete ${displayList(unfinished.map(({ key }) => key))} in ${clusterFileName}.`]
      : []),
    ...(needsBuild ? ['If your server needs a build, run it, and add it to the workflow.'] : []),
    'Next:',
    ...builds.map((line) => `  ${displayText(line)}`),
    `  ${asTyped(['ftest explore', ...storeOption()].join(' '))}`,
  ].join('\n');
}

/**
 * Writes the files of the first draft, and returns the text to print.
 *
 * @param streams undefined if the user cannot be asked
 */
export async function initCluster(
  drafts: readonly ClusterDraft[],
  project: Project | undefined,
  streams: Streams | undefined,
): Promise<string> {
  const draft = drafts[0]!;
  const workflow = new WorkflowFile();
  refuseToReplace([clusterFileName, workflow.path]);
  const entries = streams ? await withAnswers(draft.entries, streams) : draft.entries;
  workflow.write(clusterWorkflowOf(draft, project));
  write(clusterFileName, textOfFile(entries));
  const folders = [storeFolder(), ...(draft.builds.some((line) => line.includes(goOutput)) ? [goOutput] : [])];
  const ignored = ignoreInGit(folders.map((folder) => `/${folder}/`));
  const parts = [
    describeEvidence(drafts),
    `Created ${clusterFileName}:\n${indented(textOfEntries(entries).replace(/.+/g, (line) => displayText(line)))}`,
    `Created ${displayText(workflow.path)}.${dependsOnFtest() ? '' : ' Edit it to name your copy of ftest.'}`,
    ...(ignored.length > 0 ? [`Added to .gitignore: ${ignored.join(' ')}`] : []),
    nextSteps(entries, draft.builds),
  ];
  return `${parts.join('\n\n')}\n`;
}
