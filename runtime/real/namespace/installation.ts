/** Checks that this machine can run a plan, before a node starts. */

import { existsSync, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { RuntimeFailed } from '../../../harness/diagnostics/failures.ts';
import { SpecError } from '../../../harness/spec.ts';
import { type ContainerPlan, installInstructions } from '../../../harness/systems/container-system.ts';
import { findProgram, pathOf, serverOf, whyTooOld } from '../../installed.ts';
import { startProgram } from '../os/program.ts';
import { identityOf } from './identity.ts';

/** The exit code of `env` for a program that it finds but may not execute. */
const notExecutable = 126;

/** Returns a text that changes with the plan's programs and files, or undefined if the plan does not list them. */
export function fingerprintOf(plan: ContainerPlan): string | undefined {
  const { image } = plan;
  if (image === undefined || !('programs' in image)) return undefined;
  const roots = [
    serverOf(plan),
    ...image.programs.map(({ name }) => findProgram(name)),
    ...(image.files ?? []),
    '/etc/ld.so.cache',
  ];
  const statOf = (path: string) => statSync(path, { throwIfNoEntry: false });
  const descendantsOf = (root: string): string[] =>
    statOf(root)?.isDirectory()
      ? readdirSync(root, { recursive: true, encoding: 'utf8' }).map((name) => join(root, name))
      : [];
  const paths = roots.flatMap((root) => (root === undefined ? [] : [root, ...descendantsOf(root)]));
  return JSON.stringify(paths.map((path) => [path, statOf(path)?.size, statOf(path)?.mtimeMs]));
}

/** Rejects if a program or file is missing, if the server is too old, or if the node's user may not run it. */
export async function checkInstallation(id: string, { image, user }: ContainerPlan): Promise<void> {
  if (image === undefined) return;
  if (!('programs' in image))
    throw SpecError.unsupported(`the plan of ${id} names an image, which needs a container: use --runtime docker`);
  const missing = image.programs.find(({ name }) => findProgram(name) === undefined);
  if (missing !== undefined) {
    throw new RuntimeFailed(`the nodes need ${missing.name}, which is not installed: ${installInstructions(missing)}`);
  }
  const absent = image.files?.find((path) => !existsSync(path));
  if (absent !== undefined) throw new RuntimeFailed(`the plan of ${id} names ${absent}, which does not exist`);
  const { installation } = image;
  if (installation?.version === undefined) return;
  const { prefix, uid } = await identityOf(user);
  const lines: string[] = [];
  const program = startProgram([...prefix, 'env', ...installation.version.command], (line) => lines.push(line));
  program.end();
  const code = await program.code;
  if (code === notExecutable && user !== undefined) {
    throw new RuntimeFailed(
      `the nodes run as user ${uid}, who cannot execute ${pathOf(installation)}: install it in a folder that every user can read, or use --runtime docker`,
    );
  }
  const reason = code === 0 ? whyTooOld(installation, lines.join('\n')) : undefined;
  if (reason !== undefined)
    throw new RuntimeFailed(`${reason}: select a release with --program-dir, or use --runtime docker`);
}
