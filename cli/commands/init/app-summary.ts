/** The text that `ftest init` prints about an application. */

import { asTyped } from '../../../harness/diagnostics/as-typed.ts';
import { shellWord } from '../../../harness/diagnostics/shell-word.ts';
import { allDescriptors, anyTitleOf, sqlDescriptors } from '../../../harness/systems/databases.ts';
import { displayList, displayText } from '../../../history/display.ts';
import { indented, lineWidth, table } from '../../terminal/layout.ts';
import { environmentOf } from './app-environment.ts';
import { applicationsBelow, type Project } from './project/project.ts';
import { shellLineOf } from './project/shell-commands.ts';
import { storeOption } from './project-folder.ts';

const namesMax = 12;

const abbreviated = (names: readonly string[]): string =>
  [...names.slice(0, namesMax), ...(names.length > namesMax ? [`and ${names.length - namesMax} more`] : [])].join(', ');

/** Lists what was found, so that the user can correct it. */
export function describeApp(project: Project): string {
  const { language, frameworkNames, start, workers, sqlServer, usesRedis, variables } = project;
  const environment = environmentOf(project);
  const command =
    start && `${start.command.map((word) => word || "''").join(' ')}${start.source ? ` (from ${start.source})` : ''}`;
  const rows = [
    ['project', [language.name, ...frameworkNames].join(', ')],
    ['command', command ?? 'not found: set it in ftest.config.ts'],
    ...[...workers].map(([role, words]) => [role, words.join(' ')]),
    ['databases', [sqlServer?.title, usesRedis && 'Redis'].filter(Boolean).join(', ')],
    ['migrations', sqlServer ? describeMigration(project) : ''],
    ['seeds', sqlServer ? [project.seed ?? []].flat().join(' ') : ''],
    ['variables', abbreviated([...environment.keys()])],
    ['left unset', abbreviated([...variables.keys()].filter((name) => !environment.has(name)))],
    ['tests', project.inProcessTests ?? project.tests ?? 'found none that send requests'],
  ];
  const shown = rows.filter(([, text]) => text !== '').map((row) => row.map(displayText));
  return `Found:\n${indented(table(shown, lineWidth() - 2))}`;
}

function describeMigration({ migration }: Project): string {
  if (migration === undefined) return 'not found: set schema or migrate, unless the application creates its tables';
  if (migration === 'at start') return 'left to the application, when it starts';
  return 'schema' in migration ? migration.schema : migration.commands.map(shellLineOf).join(' && ');
}

/** Returns a paragraph if the project may keep data in a database that ftest does not run. */
export function databaseWarnings({ databases, sqlServer, hasSupportedDatabase }: Project): readonly string[] {
  const unused = databases.filter((name) => name !== sqlServer?.client && name !== 'Redis');
  const others = displayList(unused);
  if (databases.length === 0)
    return [`The dependencies include no client for ${anyTitleOf(allDescriptors)}, and races needs one of them.`];
  if (unused.length === 0) return [];
  if (sqlServer)
    return [`The project also has a client for ${others}. The target provides ${sqlServer.title} instead.`];
  const consequence = hasSupportedDatabase
    ? 'races compares only the data in Redis'
    : 'races cannot test this application';
  return [
    `The project uses ${others}, which is not yet a kind in databases, so ${consequence}.\nUse ${anyTitleOf(sqlDescriptors)} if the application supports one, or test its Compose file with --kind stack.`,
  ];
}

/** Returns a paragraph if the project may require TLS. The trial start misses that unless `/` uses the database. */
export function tlsWarnings({ sqlServer, tlsRequirements }: Project): readonly string[] {
  if (sqlServer === undefined || tlsRequirements.length === 0) return [];
  const locations = displayText(displayList(tlsRequirements));
  return [
    `The project asks for TLS at ${locations}, but ftest's databases have it only with --harvest. Turn it off there for other tests.`,
  ];
}

/** Explains why a project gets no target. */
export function whyUnrecognized(project: Project | undefined): string {
  const reason =
    project === undefined
      ? 'it has no manifest of Node.js, Python, Go, Ruby, Java, or PHP'
      : `found no ${project.start ? 'database client' : 'start command'} in this ${project.language.name} project`;
  const folders = applicationsBelow('.').map(displayText);
  const advice =
    folders.length === 0
      ? "To test one, run init in the application's own folder, or pass --kind app and complete the target."
      : `Run init in the folder of an application: ${abbreviated(folders)}`;
  return `init did not recognize an application in this folder: ${reason}.\n${advice}`;
}

const checkStep = ({ build }: Project): string =>
  `${build ? 'Build the application, and check that it' : 'Check that the application'} starts:\n${build ? `  ${build}\n` : ''}  ${asTyped('ftest init --check')}`;

/** Returns the steps that follow if there was no trial start. */
export function nextSteps(target: string, project: Project): string {
  const { hasSupportedDatabase, inProcessTests, build } = project;
  if (!hasSupportedDatabase || inProcessTests === undefined)
    return `${checkStep(project)}\n${searchStep(target, project, hasSupportedDatabase)}`;
  const check = `If the application does not start, list the obstacles:\n  ${asTyped('ftest init --check')}`;
  return `${harvestStep(target, project, inProcessTests, build)}\n${check}`;
}

const racesCommand = (target: string): string => asTyped(['ftest races', target, ...storeOption()].join(' '));

/** @param build The command that must run first, if any. */
function harvestStep(target: string, project: Project, tests: string, build?: string): string {
  const races = racesCommand(target);
  const lines = [
    'Next, search for races in the requests of your tests:',
    ...(build === undefined ? [] : [`  ${build}`]),
    `  ${races} --harvest ${shellWord(tests)}`,
  ];
  if (project.tests !== undefined && ![tests, tests.replace('npm test', 'npm run test')].includes(project.tests))
    lines.push(`You can also ${httpTestsStep(project, `${races} --test ${shellWord(project.tests)}`)}`);
  return lines.join('\n');
}

export function searchStep(target: string, project: Project, hasDatabase: boolean): string {
  const words = [target, ...storeOption()].join(' ');
  if (!hasDatabase)
    return `Next, write your rule in the scenario, and search for a violation:\n  ${asTyped(`ftest explore ${words}`)}`;
  if (project.inProcessTests !== undefined) return harvestStep(target, project, project.inProcessTests);
  const races = racesCommand(target);
  if (project.tests === undefined)
    return `Next, make the scenario send a few requests that write, and search for races:\n  ${races}`;
  return `Next, ${httpTestsStep(project, `${races} --test ${shellWord(project.tests)}`)}`;
}

function httpTestsStep({ postmanTests, port }: Project, command: string): string {
  if (postmanTests === undefined) return `search for races in the tests that call a running server:\n  ${command}`;
  const { install, fixedPort = port } = postmanTests;
  const lines = [
    'search for races in the requests of your Postman collection, which newman sends:',
    ...(install === undefined ? [] : [`  ${install}`]),
    `  ${command}`,
    ...(fixedPort === port
      ? []
      : [`The collection calls port ${fixedPort}. First change that, or the target's port ${port}.`]),
  ];
  return lines.join('\n');
}
