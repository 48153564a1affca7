/** `ftest init` for an application: writes its target and its workflow, and offers a trial start. */
import { type ExitCode, exitCodes } from '../../exit.ts';
import { appConfigOf } from './app-config.ts';
import { databaseWarnings, describeApp, nextSteps, tlsWarnings } from './app-summary.ts';
import { appWorkflowOf } from './app-workflow.ts';
import { contentOf, createFiles, type FileName, fileNames, missingPackages } from './init-files.ts';
import { confirm, type Streams } from './init-questions.ts';
import { goOutput } from './project/languages/go.ts';
import { Nodejs } from './project/languages/nodejs.ts';
import type { Project } from './project/project.ts';
import { excludeFromBuild, ignoreInGit, storeFolder } from './project-folder.ts';

/** @param streams undefined if the user cannot be asked */
export async function initApp(project: Project, check: boolean, streams: Streams | undefined): Promise<ExitCode> {
  const { language } = project;
  const isNodejs = language instanceof Nodejs;
  const names = fileNames.filter((name) => isNodejs || name !== 'faults.test.ts');
  const created = createFiles(names, (name) => appFileOf(name, project));
  const ignored = ignoreInGit([`/${storeFolder()}/`, ...(language.name === 'Go' ? [`/${goOutput}/`] : [])]);
  const exclusion = isNodejs ? excludeFromBuild(names.filter((name) => name.endsWith('.ts'))) : undefined;
  const parts = [
    describeApp(project),
    ...databaseWarnings(project),
    ...tlsWarnings(project),
    created,
    ...(ignored.length > 0 ? [`Added to .gitignore: ${ignored.join(' ')}`] : []),
    ...(exclusion === undefined ? [] : [exclusion]),
    ...(isNodejs ? missingPackages(language.manager) : ['Edit the workflow to name your copy of ftest.']),
  ];
  process.stdout.write(`${parts.join('\n\n')}\n\n`);
  if (check || (streams && (await confirm('Run the migrations and start the application now, as a trial?', streams))))
    return (await import('./check-app.ts')).checkApp(project);
  process.stdout.write(`${nextSteps('my-app', project)}\n`);
  return exitCodes.valid;
}

function appFileOf(name: FileName, project: Project): string {
  if (name === '.github/workflows/ftest.yml') return appWorkflowOf(project);
  const template = contentOf(name, { kind: 'app' }, false);
  return name === 'ftest.config.ts' ? appConfigOf(template, project) : template;
}
