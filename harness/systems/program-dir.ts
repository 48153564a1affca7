/**
 * `--program-dir`: runs a plan with the installation in one folder instead of this machine's. The folder is the root of
 * an installation or its bin folder. The server must be in it, whereas tools such as a shell may come from the machine.
 */

import { existsSync, realpathSync, statSync } from 'node:fs';
import { basename, delimiter, dirname, isAbsolute, join, resolve } from 'node:path';
import { SpecError } from '../diagnostics/bad-input.ts';
import { orList } from '../diagnostics/did-you-mean.ts';
import { firstFlagSet } from '../options/spec-options.ts';
import type { TestSpec } from '../spec/spec.ts';
import { databaseOfNode } from './databases.ts';
import { type ImageSource, type NodePlan, type Placement, programDirOf } from './server-definition.ts';
import type { TestedSystem } from './target-kind.ts';
import { plansOf } from './validate-target.ts';

type MachineImage = Extract<ImageSource, { readonly programs: unknown }>;

/** Returns the field of a placement that `--program-dir` sets. The path of an upgrade may still be relative. */
export function absoluteProgramDirOf(spec: TestSpec): Pick<Placement, 'programDir'> {
  const { programDir } = programDirOf(spec);
  return programDir === undefined ? {} : { programDir: resolve(programDir) };
}

/** Returns the root of the installation, even if the user named its bin folder. */
export const rootOf = (programDir: string): string =>
  /^s?bin$/.test(basename(programDir)) ? dirname(programDir) : programDir;

/** Returns the given folder, followed by these folders of the installation. */
export const foldersIn = (programDir: string, names: readonly string[]): readonly string[] => [
  ...new Set([programDir, ...names.map((name) => join(rootOf(programDir), name))]),
];

/** The folders below `usr` are those of an unpacked Debian package. */
const programFoldersIn = (programDir: string): readonly string[] =>
  foldersIn(programDir, ['bin', 'sbin', 'usr/bin', 'usr/sbin']);

/** Returns the path of a program of the installation, or undefined if it has none of that name. */
export const findIn = (programDir: string, name: string): string | undefined =>
  programFoldersIn(programDir)
    .map((folder) => join(folder, name))
    .find((path) => existsSync(path) && statSync(path).isFile());

/** Returns the error for an installation that lacks a file. */
export const missingFileError = (folders: readonly string[], name: string): SpecError =>
  SpecError.fileAccess(`--program-dir has no ${name} in ${orList(folders)}: name the folder in which it is installed`);

/** Returns the path of a program of the installation. Throws a `SpecError` if it is missing. */
export function programIn(programDir: string, name: string): string {
  const path = findIn(programDir, name);
  if (path === undefined) throw missingFileError(programFoldersIn(programDir), name);
  return path;
}

const shell = { name: 'sh', debianPackage: 'dash' };
const isShell = (name: string): boolean => /^(sh|bash|dash|env)$/.test(basename(name));

/** Returns an official image, or with `--program-dir` an image of the whole installation. */
export const imageOrServer = (image: string, server: string, programDir: string | undefined): ImageSource =>
  programDir === undefined ? { image } : { programs: [shell], files: [rootOf(programDir)], installation: { server } };

/**
 * Returns a plan whose programs come from the installation. The plan's official image and its lowest version no longer
 * apply, because the user chose this release.
 *
 * @throws SpecError if the plan would not run a server from the installation.
 */
export function withProgramDir(plan: NodePlan, programDir: string | undefined): NodePlan {
  if (programDir === undefined) return plan;
  const { image, environment } = plan;
  if (image !== undefined && !('programs' in image)) {
    throw SpecError.unsupported(
      '--program-dir needs a plan that names programs, but this plan names an image: select a release with --image',
    );
  }
  const server = serverOf(plan, image, programDir);
  const folders = programFoldersIn(programDir).filter((folder) => existsSync(folder));
  // An image has its programs in /bin.
  const PATH = [...folders, environment?.PATH ?? process.env.PATH ?? '/usr/bin', '/bin'].join(delimiter);
  return {
    ...plan,
    environment: { ...environment, PATH },
    ...(image && { image: imageOf(image, server, programDir) }),
  };
}

/** Replaces the folders that `withProgramDir` has taken from ftest's own PATH. A simulated run must not depend on the user's shell. */
export const withoutInheritedFolders = (path: string, replacement: string): string =>
  path.replace(['', process.env.PATH, '/bin'].join(delimiter), () => delimiter + replacement);

/** Returns the path of the server: the one of the plan's `installation`, or else its first program that is not a shell. */
function serverOf(plan: NodePlan, image: MachineImage | undefined, programDir: string): string {
  const { entrypoint = [], command = [], processes = { command: { command } } } = plan;
  const commands = Object.values(processes).map((each) => [...entrypoint, ...each.command]);
  const names = [...commands.flatMap((words) => words.slice(0, 1)), ...(image?.programs ?? []).map(({ name }) => name)];
  const declared = image?.installation?.server;
  const isInside = (text: string): boolean => `${text}/`.includes(join(rootOf(programDir), '/'));
  // The plan may have found its server through the placement's `programDir`.
  if (declared === undefined ? commands.flat().some(isInside) : isAbsolute(declared) && isInside(declared))
    return declared ?? programDir;
  const hardCodedPath = names.find((name) => name.includes('/') && basename(name) === declared && !isInside(name));
  const server = hardCodedPath ?? declared ?? names.find((name) => !isShell(name));
  if (server !== undefined && !server.includes('/')) return programIn(programDir, server);
  throw SpecError.unsupported(
    `--program-dir cannot replace ${server ?? 'a shell script'}: make the plan name its server without a path, or use the programDir of its placement`,
  );
}

function imageOf(image: MachineImage, server: string, programDir: string): MachineImage {
  const { official: _, programs, files = [], installation, ...others } = image;
  const locate = (name: string): string | undefined => (isShell(name) ? undefined : findIn(programDir, name));
  const names = [...programs.map(({ name }) => name), installation?.server ?? 'sh'];
  const installedPaths = names.flatMap((name) => locate(name) ?? []).flatMap((path) => [path, realpathSync(path)]);
  const [program, ...flags] = installation?.version?.command ?? [];
  return {
    ...others,
    programs: [shell, ...programs.filter(({ name }) => name !== shell.name && locate(name) === undefined)],
    files: [...new Set([...installedPaths, ...files])],
    installation: {
      ...installation,
      server,
      ...(program !== undefined && { version: { command: [locate(program) ?? program, ...flags], from: '0' } }),
    },
  };
}

/** Throws a `SpecError` if `--program-dir` does not apply to the target, or lacks the server of a node. */
export function checkProgramDir(system: TestedSystem, spec: TestSpec): void {
  const { programDir } = absoluteProgramDirOf(spec);
  if (programDir === undefined) return;
  if (system.kind !== 'server' || system.stack !== undefined) {
    throw SpecError.unsupported(
      `--program-dir applies only to servers that ftest starts from a plan, not to ${system.name}`,
    );
  }
  const other = firstFlagSet(spec, 'image', 'dockerfile');
  if (other !== undefined) throw SpecError.conflict(`--program-dir and --${other} cannot be combined`);
  if (!existsSync(programDir))
    throw SpecError.fileAccess(`--program-dir ${programDir} does not exist: name the folder of an installation`);
  for (const [id, plan] of plansOf(system, spec, { programDir })) {
    if (databaseOfNode(system, id) === undefined) withProgramDir(plan, programDir);
  }
}
