/** Finds and runs Docker Compose. */

import { execa } from 'execa';
import { parse } from 'yaml';
import { SpecError } from '../../harness/diagnostics/bad-input.ts';
import { RuntimeFailed } from '../../harness/diagnostics/failures.ts';
import { Reaper } from '../os/reaper.ts';
import type { Project } from './project.ts';

export interface Compose {
  /** The program and the arguments that precede Compose's own. */
  readonly command: readonly [string, ...string[]];
  readonly version: string;
}

const candidates: readonly Compose['command'][] = [['docker', 'compose'], ['docker-compose']];

/** Returns the Compose plugin or the standalone program. Throws a RuntimeFailed if neither has version 2 or later. */
export async function findCompose(): Promise<Compose> {
  let found = 'which is not installed';
  for (const command of candidates) {
    const [program, ...args] = command;
    const { failed, stdout } = await execa(program, [...args, 'version', '--short'], {
      reject: false,
      stdin: 'ignore',
    });
    if (failed) continue;
    const version = stdout.trim().replace(/^v/, '');
    if (!/^[01]\./.test(version)) return { command, version };
    found = `but ${command.join(' ')} is version ${version}`;
  }
  throw new RuntimeFailed(
    `stacks need Docker Compose v2 or later, ${found}: see https://docs.docker.com/compose/install/`,
  );
}

/** The number of Compose's output lines that an error quotes. */
const quotedLinesMax = 20;

const tailOf = (output: string): string => output.trim().split('\n').slice(-quotedLinesMax).join('\n');

/** Runs `docker compose config` on the user's files with further arguments. */
export type Config = (...args: readonly string[]) => Promise<{ failed: boolean; stdout: string; stderr: string }>;

/** @param files none to let Compose find the files in `folder` */
export function configOf(
  { command: [program, ...prefixArgs] }: Compose,
  folder: string,
  files: readonly string[],
  profiles: readonly string[],
): Config {
  const selection = [...files.map((file) => `--file=${file}`), ...profiles.map((profile) => `--profile=${profile}`)];
  return (...args) =>
    execa(program, [...prefixArgs, ...selection, 'config', ...args], { cwd: folder, reject: false, stdin: 'ignore' });
}

/**
 * Resolves Compose files, including `.env`, `env_file`, `extends`, `include`, and profiles. Throws a SpecError with
 * Compose's message if they are invalid.
 */
export async function readProject(config: Config): Promise<Project> {
  const json = await config('--format=json');
  if (!json.failed) return { services: {}, ...JSON.parse(json.stdout) };
  // Compose cannot write a key path in `build.ssh` as JSON. In YAML it writes `id: path`, but it reads only `id=path`.
  const yaml = json.stderr.includes('MarshalJSON') ? await config() : json;
  if (yaml.failed) throw SpecError.invalidDefinition(`Compose cannot read the stack: ${tailOf(yaml.stderr)}`);
  const project = parse(yaml.stdout);
  for (const { build } of Object.values<{ build?: { ssh?: string[] } }>(project.services)) {
    if (build?.ssh) build.ssh = build.ssh.map((key) => key.replace(': ', '='));
  }
  return project;
}

/** Matches the lines in which Compose reports its progress, such as `Container db Started`. */
const progressLine = /^\s*(?:Container|Network|Volume|Image|Service) \S+ +[A-Z]/;

/** Quotes the output of a failed command. Its last line, which is Compose's error, comes first. */
export function describeOutput(output: string): string {
  const lines = output.split('\n').filter((line) => line.trim() !== '' && !progressLine.test(line));
  const last = lines.pop()?.trim() ?? tailOf(output);
  return lines.length === 0 ? last : `${last}\nThe output before that ends with:\n${tailOf(lines.join('\n'))}`;
}

/** Runs a Compose command on a project. The project goes through stdin, so that its secrets never reach the disk. */
export async function runCompose(
  { command: [program, ...prefixArgs] }: Compose,
  { folder, project }: { readonly folder: string; readonly project: Project },
  args: readonly [string, ...string[]],
  signal: AbortSignal,
): Promise<void> {
  const options = ['--ansi=never', `--project-name=${project.name}`, `--project-directory=${folder}`, '--file=-'];
  // If ftest is killed, Compose must not keep creating containers behind the back of `ftest clean`.
  const reaper = process.platform === 'win32' ? undefined : new Reaper();
  const running = execa(program, [...prefixArgs, ...options, ...args], {
    detached: reaper !== undefined,
    input: JSON.stringify(project),
    all: true,
    reject: false,
    cancelSignal: signal,
  });
  if (running.pid !== undefined) reaper?.watch(running.pid);
  const { failed, all } = await running;
  reaper?.dismiss();
  signal.throwIfAborted();
  if (failed) throw new RuntimeFailed(`docker compose ${args[0]} failed: ${describeOutput(all)}`);
}
