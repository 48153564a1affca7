/** Turns the command of a plan into the program that the simulator runs. */

import { existsSync, readFileSync } from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';
import { SpecError } from '../../../../harness/diagnostics/bad-input.ts';
import { orUndefined } from '../../../../harness/support/or-undefined.ts';
import { type NodeCommand, nodeCommandOf, scriptCommandOf } from '../../../../harness/systems/node-command.ts';
import type { NodePlan } from '../../../../harness/systems/server-definition.ts';
import { filesToWrite } from '../../../servers/planned-files.ts';
import { user } from '../../machine/facts.ts';
import type { ModuleCheck } from '../../machine/incarnation.ts';
import { settingsOf } from '../../nodejs/programs/node-options.ts';
import type { Launch } from '../../nodejs/programs/program.ts';
import { commandOfScript, type Environment } from '../../nodejs/programs/scripts.ts';
import { resolveFile } from '../../nodejs/programs/sources.ts';

/** Finds the program on this machine. A plan for a container names paths in its image, which its build context has. */
export function launchOf(id: string, plan: NodePlan, checkModule?: ModuleCheck): Omit<Launch, 'output' | 'exited'> {
  const { image, workingFolder, entrypoint = [], command = [] } = plan;
  const words = [...entrypoint, ...command];
  const context = image !== undefined && 'dockerfile' in image ? (image.context ?? dirname(image.dockerfile)) : [];
  const candidateFolders = [...new Set([workingFolder ?? [], context, '.'].flat().map((folder) => resolve(folder)))];
  const { command: parsed, env: commandEnv, folders } = programOf(id, words, candidateFolders, plan.environment ?? {});
  const inImage = workingFolder !== undefined && parsed.file.startsWith(`${workingFolder}/`);
  for (const cwd of folders) {
    const wanted = resolve(cwd, inImage ? parsed.file.slice(workingFolder.length + 1) : parsed.file);
    const file = tryToResolve(wanted);
    checkModule?.({ id: wanted, from: wanted, realFile: file });
    if (file === undefined) continue;
    const defaults = { HOSTNAME: id, HOME: user.home, PATH: '/usr/bin:/bin' };
    const read = (path: string): string | undefined =>
      textOf(path, plan) ??
      (workingFolder &&
        (textOf(join(workingFolder, relative(cwd, path)), plan) ??
          textOf(join(cwd, relative(workingFolder, path)), plan)));
    return { ...settingsOf(parsed, { cwd, commandEnv, defaults }, read), args: parsed.args, file, cwd };
  }
  throw notFound(`${parsed.file}, the program of ${id},`, folders);
}

const notFound = (subject: string, folders: readonly string[]): SpecError =>
  SpecError.fileAccess(`cannot find ${subject} in ${folders.join(' or ')}`);

/** Returns the command that a node runs, its variables, and the folders in which its file may be. */
function programOf(
  id: string,
  words: readonly string[],
  folders: readonly string[],
  env: Environment,
): { readonly command: NodeCommand; readonly env: Environment; readonly folders: readonly string[] } {
  const [command, script] = [nodeCommandOf(words), scriptCommandOf(words)];
  if (command !== undefined) return { command, env, folders };
  if (script === undefined) {
    throw SpecError.unsupported(`the command of ${id} is not node FILE, so it needs a real runtime`);
  }
  const manifest = folders.map((each) => join(each, 'package.json')).find((each) => existsSync(each));
  if (manifest === undefined) throw notFound(`the package.json for ${words.join(' ')}`, folders);
  return { ...commandOfScript(script, manifest, env), folders: [dirname(manifest)] };
}

/** Reads a file of the plan or of this machine. */
function textOf(path: string, plan: NodePlan): string | undefined {
  const planned = filesToWrite(plan, true).find((file) => file.path === path);
  return planned?.text ?? (existsSync(path) ? readFileSync(path, 'utf8') : undefined);
}

function tryToResolve(path: string): string | undefined {
  return orUndefined(() => resolveFile(path, path, false));
}
