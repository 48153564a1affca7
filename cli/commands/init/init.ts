/** `ftest init`: creates a first test of the user's system in the current folder. */

import { defaultConfigNames } from '../../../engine/config/config.ts';
import type { Options } from '../../../engine/options/table.ts';
import { asTyped } from '../../../harness/diagnostics/as-typed.ts';
import { BadInput } from '../../../harness/diagnostics/bad-input.ts';
import { shellWord } from '../../../harness/diagnostics/shell-word.ts';
import { type ExitCode, exitCodes } from '../../exit.ts';
import { indented, lineWidth, table } from '../../terminal/layout.ts';
import { contentOf, type FileName, fileNames, targetNames, type UserSystem } from './init-files.ts';
import { askFor, type Given } from './init-questions.ts';
import { findComposeFiles, initStack } from './init-stack.ts';
import { hasLockFile, packagesHere, refuseToReplace, write } from './project-folder.ts';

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
  const asks = !options.yes && process.stdin.isTTY && process.stderr.isTTY;
  const streams = { input: process.stdin, output: process.stderr };
  if (kind === 'stack') {
    process.stdout.write(await initStack(options, asks ? streams : undefined));
    return exitCodes.valid;
  }
  const given = { ...options, kind };
  // A config file with another extension would shadow the new one, or the reverse.
  refuseToReplace([...defaultConfigNames, ...fileNames]);
  const system = asks ? await askFor(given, defaults, streams) : withDefaults(given);
  for (const name of fileNames) write(name, contentOf(name, system, hasLockFile()));
  const parts = [written(), ...(asks ? [] : assumed(given, system)), ...missing(), next(system)];
  process.stdout.write(`${parts.join('\n\n')}\n`);
  return exitCodes.valid;
}

/** The kind that each flag applies to. */
const kindsByFlag = {
  command: 'service',
  port: 'service',
  compose: 'stack',
  service: 'stack',
  language: 'stack',
} as const;

/** Infers the kind from the other flags, or from a Compose file in the folder. */
function kindOf(options: Options<'init'>): Options<'init'>['kind'] {
  const implied = Object.entries(kindsByFlag).filter(
    ([flag]) => options[flag as keyof typeof kindsByFlag] !== undefined,
  );
  const kind = options.kind ?? implied[0]?.[1] ?? (findComposeFiles() === undefined ? undefined : 'stack');
  const [flag, needed] = implied.find(([, each]) => each !== kind) ?? [];
  if (flag === undefined) return kind;
  throw BadInput.conflict(
    `--${flag} applies only to a ${needed}, not to a ${kind}: remove it, or pass --kind ${needed}`,
  );
}

function withDefaults({ kind = defaults.kind, command = defaults.command, port = defaults.port }: Given): UserSystem {
  return kind === 'service' ? { kind, command, port } : { kind };
}

function written(): string {
  const rows = fileNames.toReversed().map((name) => [name, purposes[name]]);
  return `Created:\n${indented(table(rows, lineWidth() - 2))}`;
}

/** Lists the defaults that were applied. */
function assumed(given: Given, system: UserSystem): readonly string[] {
  const flags = Object.entries(system).filter(([name]) => given[name as keyof Given] === undefined);
  if (flags.length === 0) return [];
  const words = flags.map(([name, value]) => `  --${name} ${typeof value === 'string' ? shellWord(value) : value}`);
  return [`Defaults used:\n${words.join('\n')}`];
}

/** Lists the packages that the generated files need and package.json lacks. */
function missing(): readonly string[] {
  const named = packagesHere();
  return [
    ...(named.includes('ftest')
      ? []
      : ['The workflow needs ftest in package.json. See docs/install.md in the ftest package.']),
    ...(named.includes('vitest') ? [] : ['faults.test.ts needs vitest:\n  npm install --save-dev vitest']),
  ];
}

/** Suggests the next command. */
function next(system: UserSystem): string {
  const nemeses = system.kind === 'state-machine' ? 'partition,kill' : 'partition,packet,kill';
  const run = asTyped(`ftest ${targetNames[system.kind]} --nemesis ${nemeses}`);
  if (system.kind === 'state-machine') return `Next:\n  ${run}`;
  const first = system.command === defaults.command ? 'Next, set the start command in ftest.config.ts and run' : 'Next';
  return `${first}:\n  ${run} --time-limit 10`;
}
