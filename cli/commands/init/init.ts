/** `ftest init`: creates a first test of the user's system in the current folder. */

import { existsSync, readFileSync } from 'node:fs';
import { defaultConfigNames } from '../../../engine/config/config.ts';
import type { Options } from '../../../engine/options/table.ts';
import { asTyped } from '../../../harness/diagnostics/as-typed.ts';
import { BadInput } from '../../../harness/diagnostics/bad-input.ts';
import { shellWord } from '../../../harness/diagnostics/shell-word.ts';
import { displayText } from '../../../history/display.ts';
import { findCompose } from '../../../runtime/compose/command.ts';
import { type ExitCode, exitCodes } from '../../exit.ts';
import { whyUnrecognized } from './app-summary.ts';
import { initCluster } from './cluster/init-cluster.ts';
import { type Evidence, recognizeCluster } from './cluster/recognize-cluster.ts';
import { initApp } from './init-app.ts';
import { initDevcontainer } from './init-devcontainer.ts';
import {
  contentOf,
  createFiles,
  fileNames,
  missingPackages,
  pathOf,
  targetNames,
  type UserSystem,
} from './init-files.ts';
import { askFor, type Flags } from './init-questions.ts';
import { findComposeFiles, initStack } from './init-stack.ts';
import { applicationsBelow, blankProject, type Project, recognizeProject } from './project/project.ts';
import { hasLockFile, refuseToReplace } from './project-folder.ts';

/** The default kind is a state machine, because its template runs without any changes. */
const defaults = { kind: 'state-machine', command: './my-service --port=$PORT --data=$DATA', port: 8080 } as const;

const templateNotice = `ftest.config.ts is a template with a toy protocol. It tests none of your code until you edit it.
To test a replicated server instead, remove these files, and run init with --kind cluster.`;

const warn = (message: string): void => void process.stderr.write(`${displayText(message)}\n`);

/** Writes all files, or none if any of them exists. */
export async function initCommand(options: Options<'init'>): Promise<ExitCode> {
  const problems: string[] = [];
  const project = recognizeProject('.', (problem) => {
    problems.push(problem);
    warn(problem);
  });
  if (options.devcontainer) {
    process.stdout.write(await initDevcontainer(project ?? blankProject('.'), options));
    return exitCodes.valid;
  }
  const givenKind = kindOfFlags(options);
  const drafts = givenKind === undefined || givenKind === 'cluster' ? recognizeCluster('.', warn) : [];
  const evidence = drafts[0]?.evidence;
  const kind = givenKind ?? (await kindOfFolder(project, evidence));
  const prompts = !options.yes && process.stdin.isTTY && process.stderr.isTTY;
  const streams = { input: process.stdin, output: process.stderr };
  if (kind === 'cluster') {
    process.stdout.write(await initCluster(drafts, project, prompts ? streams : undefined));
    return exitCodes.valid;
  }
  if (evidence !== undefined)
    process.stderr.write(
      `${displayText(evidence.path)} starts ${evidence.nodes} copies of one program. To test them as a replicated server instead, pass --kind cluster.\n`,
    );
  if (kind === 'stack') {
    if (options.kind === undefined && project?.start && project.hasSupportedDatabase)
      process.stderr.write(
        `Using the Compose file. To simulate the ${project.language.name} application from its source and harvest its tests instead, pass --kind app.\n`,
      );
    process.stdout.write(await initStack(options, prompts ? streams : undefined));
    return exitCodes.valid;
  }
  if (options.check && defaultConfigNames.some((name) => existsSync(name)))
    return (await import('./check-app.ts')).checkApp(project ?? blankProject('.'));
  // A config file with another extension would shadow the new one, or the reverse.
  refuseToReplace([...defaultConfigNames, ...fileNames.map(pathOf)]);
  if (options.check && options.kind === undefined && project?.start === undefined)
    throw BadInput.missingValue(whyUnrecognized(project));
  if (kind === 'app')
    return initApp(project ?? blankProject('.'), options.check === true, prompts ? streams : undefined);
  // The template's files would stop a later init, which could recognize the application.
  if (kind === undefined && problems.length > 0)
    throw BadInput.invalidValue(
      'init has written nothing, because it could not read the project: correct that, or pass --kind',
    );
  if (kind === undefined)
    process.stderr.write(`${whyUnrecognized(project)}\nFor a replicated server, pass --kind cluster.\n\n`);
  const flags = { ...options, kind };
  const system = prompts ? await askFor(flags, defaults, streams) : withDefaults(flags);
  const parts = [
    createFiles(fileNames, (name) => contentOf(name, system, hasLockFile())),
    ...(prompts ? [] : defaultsUsed(flags, system)),
    ...missingPackages(),
    ...(system.kind === 'state-machine' ? [templateNotice] : []),
    nextStep(system),
  ];
  process.stdout.write(`${parts.join('\n\n')}\n`);
  return exitCodes.valid;
}

/** The kind that each flag applies to. */
const kindsByFlag = {
  check: 'app',
  command: 'service',
  port: 'service',
  compose: 'stack',
  service: 'stack',
  language: 'stack',
  workload: 'stack',
  audit: 'stack',
} as const;

/** Infers the kind from the other flags. */
function kindOfFlags(options: Options<'init'>): Options<'init'>['kind'] {
  const givenFlags = Object.entries(kindsByFlag).filter(
    ([flag]) => options[flag as keyof typeof kindsByFlag] !== undefined,
  );
  const kind = options.kind ?? givenFlags[0]?.[1];
  const [flag, requiredKind] = givenFlags.find(([, each]) => each !== kind) ?? [];
  if (flag === undefined) return kind;
  throw BadInput.conflict(
    `--${flag} applies only to the kind ${requiredKind}, not to the kind ${kind}: remove it, or pass --kind ${requiredKind}`,
  );
}

const hasCompose = (): Promise<boolean> =>
  findCompose().then(
    () => true,
    () => false,
  );

/** A replicated server may also have a web framework, a Redis client, or a Compose file. An application may use a cluster. */
async function kindOfFolder(
  project: Project | undefined,
  evidence: Evidence | undefined,
): Promise<'cluster' | 'app' | 'stack' | undefined> {
  const kind = await kindOfApplication(project);
  if (evidence === undefined) return kind;
  const { hasPeers, isOwn, nodes } = evidence;
  if (kind === undefined)
    return (hasPeers && isOwn) || (nodes > 2 && applicationsBelow('.').length === 0) ? 'cluster' : undefined;
  const keepsDataElsewhere = project?.sqlServer !== undefined || (project?.usesRedis && !evidence.servesRedis);
  return hasPeers && !keepsDataElsewhere && (isOwn || project?.start === undefined) ? 'cluster' : kind;
}

async function kindOfApplication(project: Project | undefined): Promise<'app' | 'stack' | undefined> {
  const compose = findComposeFiles();
  // A Compose file that builds nothing usually provides only the databases of the project.
  const builds = compose === '.' || (compose !== undefined && /\bbuild:/.test(readFileSync(compose, 'utf8')));
  if (project?.start && project.hasSupportedDatabase) return builds && (await hasCompose()) ? 'stack' : 'app';
  if (compose !== undefined) return 'stack';
  return project?.start && project.databases.length + project.frameworkNames.length > 0 ? 'app' : undefined;
}

function withDefaults({ kind = defaults.kind, command = defaults.command, port = defaults.port }: Flags): UserSystem {
  return kind === 'service' ? { kind, command, port } : { kind };
}

/** Lists the defaults that were applied. */
function defaultsUsed(flags: Flags, system: UserSystem): readonly string[] {
  const defaulted = Object.entries(system).filter(([name]) => flags[name as keyof Flags] === undefined);
  if (defaulted.length === 0) return [];
  const words = defaulted.map(([name, value]) => `  --${name} ${typeof value === 'string' ? shellWord(value) : value}`);
  return [`Defaults used:\n${words.join('\n')}`];
}

function nextStep(system: UserSystem): string {
  const nemeses = system.kind === 'state-machine' ? 'partition,kill' : 'partition,packet,kill';
  const run = asTyped(`ftest ${targetNames[system.kind]} --nemesis ${nemeses}`);
  if (system.kind === 'state-machine') return `Next:\n  ${run}`;
  const intro = system.command === defaults.command ? 'Next, set the start command in ftest.config.ts and run' : 'Next';
  return `${intro}:\n  ${run} --time-limit 10`;
}
