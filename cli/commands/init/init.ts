/** `ftest init`: creates a first test of the user's system in the current folder. */

import { readFileSync } from 'node:fs';
import { defaultConfigNames } from '../../../engine/config/config.ts';
import type { Options } from '../../../engine/options/table.ts';
import { asTyped } from '../../../harness/diagnostics/as-typed.ts';
import { BadInput } from '../../../harness/diagnostics/bad-input.ts';
import { shellWord } from '../../../harness/diagnostics/shell-word.ts';
import { type ExitCode, exitCodes } from '../../exit.ts';
import { indented, lineWidth, table } from '../../terminal/layout.ts';
import { appConfigOf, describeApp, nextAppSteps, withNeededServers } from './init-app.ts';
import { contentOf, type FileName, fileNames, targetNames, type UserSystem } from './init-files.ts';
import { askFor, type Flags } from './init-questions.ts';
import { findComposeFiles, initStack } from './init-stack.ts';
import { isAppWithDatabase, type NodeProject, readNodeProject } from './node-project.ts';
import { hasLockFile, projectDependencies, refuseToReplace, write } from './project-folder.ts';

/** The default kind is a state machine, because its template runs without any changes. */
const defaults = { kind: 'state-machine', command: './my-service --port=$PORT --data=$DATA', port: 8080 } as const;

const purposes: Readonly<Record<FileName, string>> = {
  'ftest.config.ts': 'your target; the comments that start with "Edit" say what to change',
  'faults.test.ts': 'a Vitest test',
  '.github/workflows/ftest.yml': 'a GitHub Actions workflow',
};

/** Writes all files, or none if any of them exists. */
export async function initCommand(options: Options<'init'>): Promise<ExitCode> {
  const kind = kindOf(options);
  const prompts = !options.yes && process.stdin.isTTY && process.stderr.isTTY;
  const streams = { input: process.stdin, output: process.stderr };
  if (kind === 'stack') {
    if (options.kind === undefined && isAppWithDatabase())
      process.stderr.write('Using the Compose file. To simulate the Node.js application instead, pass --kind app.\n');
    process.stdout.write(await initStack(options, prompts ? streams : undefined));
    return exitCodes.valid;
  }
  // A config file with another extension would shadow the new one, or the reverse.
  refuseToReplace([...defaultConfigNames, ...fileNames]);
  if (kind === 'app') return initApp(readNodeProject());
  const flags = { ...options, kind };
  const system = prompts ? await askFor(flags, defaults, streams) : withDefaults(flags);
  for (const name of fileNames) write(name, contentOf(name, system, hasLockFile()));
  const parts = [written(), ...(prompts ? [] : defaultsUsed(flags, system)), ...missingPackages(), nextStep(system)];
  process.stdout.write(`${parts.join('\n\n')}\n`);
  return exitCodes.valid;
}

function initApp(project: NodeProject): ExitCode {
  for (const name of fileNames) {
    const template = contentOf(name, { kind: 'app' }, hasLockFile());
    write(name, (name === 'ftest.config.ts' ? appConfigOf : withNeededServers)(template, project));
  }
  process.stdout.write(`${[describeApp(project), written(), ...missingPackages(), nextAppSteps()].join('\n\n')}\n`);
  return exitCodes.valid;
}

/** The kind that each flag applies to. */
const kindsByFlag = {
  command: 'service',
  port: 'service',
  compose: 'stack',
  service: 'stack',
  language: 'stack',
  workload: 'stack',
  audit: 'stack',
} as const;

/** Infers the kind from the other flags, or from the folder. */
function kindOf(options: Options<'init'>): Options<'init'>['kind'] {
  const givenFlags = Object.entries(kindsByFlag).filter(
    ([flag]) => options[flag as keyof typeof kindsByFlag] !== undefined,
  );
  const kind = options.kind ?? givenFlags[0]?.[1] ?? kindOfFolder();
  const [flag, requiredKind] = givenFlags.find(([, each]) => each !== kind) ?? [];
  if (flag === undefined) return kind;
  throw BadInput.conflict(
    `--${flag} applies only to a ${requiredKind}, not to the kind ${kind}: remove it, or pass --kind ${requiredKind}`,
  );
}

function kindOfFolder(): 'app' | 'stack' | undefined {
  const compose = findComposeFiles();
  // A Compose file that builds nothing usually provides only the databases of the project.
  if (compose === '.' || (compose !== undefined && /\bbuild:/.test(readFileSync(compose, 'utf8')))) return 'stack';
  if (isAppWithDatabase()) return 'app';
  return compose === undefined ? undefined : 'stack';
}

function withDefaults({ kind = defaults.kind, command = defaults.command, port = defaults.port }: Flags): UserSystem {
  return kind === 'service' ? { kind, command, port } : { kind };
}

function written(): string {
  const rows = fileNames.toReversed().map((name) => [name, purposes[name]]);
  return `Created:\n${indented(table(rows, lineWidth() - 2))}`;
}

/** Lists the defaults that were applied. */
function defaultsUsed(flags: Flags, system: UserSystem): readonly string[] {
  const defaulted = Object.entries(system).filter(([name]) => flags[name as keyof Flags] === undefined);
  if (defaulted.length === 0) return [];
  const words = defaulted.map(([name, value]) => `  --${name} ${typeof value === 'string' ? shellWord(value) : value}`);
  return [`Defaults used:\n${words.join('\n')}`];
}

/** Lists the packages that the generated files need and package.json lacks. */
function missingPackages(): readonly string[] {
  const packages = projectDependencies();
  return [
    ...(packages.includes('ftest')
      ? []
      : ['The workflow needs ftest in package.json. See docs/install.md in the ftest package.']),
    ...(packages.includes('vitest') ? [] : ['faults.test.ts needs vitest:\n  npm install --save-dev vitest']),
  ];
}

function nextStep(system: UserSystem): string {
  const nemeses = system.kind === 'state-machine' ? 'partition,kill' : 'partition,packet,kill';
  const run = asTyped(`ftest ${targetNames[system.kind]} --nemesis ${nemeses}`);
  if (system.kind === 'state-machine') return `Next:\n  ${run}`;
  const intro = system.command === defaults.command ? 'Next, set the start command in ftest.config.ts and run' : 'Next';
  return `${intro}:\n  ${run} --time-limit 10`;
}
