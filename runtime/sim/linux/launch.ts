/** Turns the command of a plan into a native program on this machine. */

import { existsSync, realpathSync } from 'node:fs';
import { delimiter, dirname, resolve } from 'node:path';
import { SpecError } from '../../../harness/diagnostics/bad-input.ts';
import { runsOnlyNode } from '../../../harness/systems/node-command.ts';
import { outsidePathsOf } from '../../../harness/systems/plan-text.ts';
import { withoutInheritedFolders } from '../../../harness/systems/program-dir.ts';
import type { NodePlan } from '../../../harness/systems/server-definition.ts';
import { storeEntriesOf } from '../../disk/store-entries.ts';
import { checkPrograms, findProgram, interpreterOf } from '../../installed.ts';
import { user } from '../machine/facts.ts';
import { mixedVersions } from './containers/container.ts';
import type { NativeDisk } from './files/disk.ts';
import { HostRoot } from './files/host-root.ts';
import { isAtOrBelow } from './files/resolve-path.ts';
import type { NativeLaunch } from './program.ts';
import { withRuntimeDefaults } from './runtime-defaults.ts';

const systemFolders = ['/usr/local/bin', '/usr/bin', '/bin'];

/** Python's cache would be lost after each run, and writing it would fill the traces. */
export const defaultEnvironment = { HOME: user.home, TZ: 'UTC', PYTHONDONTWRITEBYTECODE: '1' };

export const needsSupervisor = (plan: NodePlan): boolean =>
  plan.simulator === 'native' || plan.container !== undefined || !runsOnlyNode(plan);

/**
 * The program does not inherit ftest's environment, because a replay would depend on it. Its PATH has only the folders
 * of the programs that the plan names, of Node.js, and of the system. Must be called outside the simulation.
 */
export function nativeLaunchOf({ machine, kernel }: NativeDisk, plan: NodePlan): NativeLaunch {
  const { image, entrypoint = [], command = [], environment = {}, workingFolder = '.', volumes = [] } = plan;
  const [name = '', ...args] = [...entrypoint, ...command];
  const cwd = resolve(workingFolder);
  if (!(kernel.root instanceof HostRoot)) throw mixedVersions(machine.id);
  checkPrograms(plan);
  const folders = name.includes('/') ? [''] : [...(environment.PATH?.split(delimiter) ?? []), 'node_modules/.bin'];
  const isPlanned = (path: string): boolean =>
    existsSync(path) || machine.generatedFiles.has(path) || plan.files?.[path] !== undefined;
  const file = folders.map((folder) => resolve(cwd, folder, name)).find(isPlanned) ?? findProgram(name);
  if (file === undefined || name === '') {
    throw SpecError.fileAccess(`cannot find ${name || 'a command'}, the program of ${machine.id}, on this machine`);
  }
  if (!existsSync(cwd) && !volumes.includes(cwd)) {
    throw SpecError.fileAccess(`the working folder of ${machine.id}, ${cwd}, does not exist on this machine`);
  }
  const listed = image !== undefined && 'programs' in image ? image : { programs: [], files: [] };
  // A script's interpreter, or the first command of a shell, may be in a virtual environment.
  const inner =
    args[0] === '-c'
      ? /^(?:exec\s+)?([\w.-]+)\s/.exec(args[1] ?? '')?.[1]
      : existsSync(file) && interpreterOf(file)?.[0];
  const others = [...(inner ? [inner] : []), ...listed.programs.map((each) => each.name)];
  const programs = [...others.flatMap((each) => findProgram(each) ?? []), file, process.execPath];
  const PATH = [...new Set([...programs.map((path) => dirname(path)), ...systemFolders])].join(delimiter);
  const targets = programs.filter((path) => existsSync(path)).map((path) => realpathSync(path));
  kernel.root.exposeMentioned([process.cwd(), cwd, ...targets, JSON.stringify([listed.files, plan.files])].join(' '));
  for (const project of [process.cwd(), cwd]) kernel.root.addProject(project, machine.world.stateOf(storeEntriesOf));
  // The home folder is always private.
  const dataPaths = plan.keepsAllFiles ? outsidePathsOf(plan).filter((path) => !path.startsWith('~')) : [];
  for (const path of dataPaths.filter((each) => !volumes.some((volume) => isAtOrBelow(each, volume))))
    kernel.root.allowWrites(resolve(cwd, path), machine.world.stateOf(storeEntriesOf));
  const env = { HOSTNAME: machine.id, PATH, ...defaultEnvironment, ...environment };
  env.PATH = withoutInheritedFolders(env.PATH, PATH);
  return withRuntimeDefaults({ file, args, cwd, env }, kernel);
}
