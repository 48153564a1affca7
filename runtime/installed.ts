/** Finds programs and libraries that are installed on this machine. */
import { createHash } from 'node:crypto';
import { closeSync, existsSync, openSync, readdirSync, readFileSync, readSync, statSync } from 'node:fs';
import { delimiter, isAbsolute, join } from 'node:path';
import { RuntimeFailed } from '../harness/diagnostics/failures.ts';
import { type Installation, installInstructions, type NodePlan } from '../harness/systems/server-definition.ts';
import { isOlder, versionIn } from '../harness/systems/version-numbers.ts';

/** Looks for a program at its absolute path, or on PATH and in the sbin folders. Returns undefined if it is not installed. */
export function findProgram(name: string): string | undefined {
  if (isAbsolute(name)) return existsSync(name) ? name : undefined;
  const folders = [...(process.env.PATH ?? '').split(delimiter), '/usr/local/sbin', '/usr/sbin', '/sbin'];
  return folders.map((folder) => join(folder, name)).find((path) => existsSync(path));
}

/** Returns the path of an installation's server. */
export const pathOf = ({ server }: Installation): string =>
  isAbsolute(server) ? server : (findProgram(server) ?? server);

/** Returns the path of the server that a plan starts on this machine, if the plan names one. */
export const serverOf = ({ image }: NodePlan): string | undefined =>
  image !== undefined && 'programs' in image && image.installation !== undefined
    ? pathOf(image.installation)
    : undefined;

/** Given the output of an installation's version command, returns a clause that says why it is too old, if it is. */
export function whyTooOld(installation: Installation, output: string): string | undefined {
  const [found, from] = [versionIn(output), installation.version?.from];
  if (found === undefined || from === undefined || !isOlder(found, from)) return undefined;
  const program = installation.version?.command[0] === 'sh' ? installation.server : installation.version?.command[0];
  return `${pathOf({ server: program as string })} is version ${found}, but the target needs ${from} or later`;
}

/** The Debian package that provides libfaketime. */
export const faketimePackage = 'libfaketime';

/** The thread-safe build of libfaketime, which also works for single-threaded programs. */
export const faketimeLibrary = 'libfaketimeMT.so.1';

/** Returns the path of libfaketime, or undefined if it is not installed. */
export function findLibfaketime(): string | undefined {
  const folders = ['/usr/lib', '/usr/lib64', '/usr/local/lib'].filter((each) => existsSync(each));
  const candidates = folders.flatMap((each) => [each, ...readdirSync(each).map((name) => join(each, name))]);
  return candidates.map((each) => join(each, 'faketime', faketimeLibrary)).find((path) => existsSync(path));
}

/** Changes with the system's libraries. With dpkg, it is the same on all machines that have the same packages. */
function librariesStamp(): string | number | undefined {
  const [libraries, packages] = ['/etc/ld.so.cache', '/var/lib/dpkg/status'];
  if (![libraries, packages].every(existsSync)) return statSync(libraries, { throwIfNoEntry: false })?.mtimeMs;
  return createHash('sha1').update(readFileSync(libraries)).update(readFileSync(packages)).digest('hex');
}

/** Returns a text that changes with the plan's programs and files, or undefined if the plan does not list them. */
export function fingerprintOf(plan: NodePlan): string | undefined {
  const { image } = plan;
  if (image === undefined || !('programs' in image)) return undefined;
  const roots = [serverOf(plan), ...image.programs.map(({ name }) => findProgram(name)), ...(image.files ?? [])];
  const statOf = (path: string) => statSync(path, { throwIfNoEntry: false });
  const descendantsOf = (root: string): string[] =>
    statOf(root)?.isDirectory()
      ? readdirSync(root, { recursive: true, encoding: 'utf8' }).map((name) => join(root, name))
      : [];
  const paths = roots.flatMap((root) => (root === undefined ? [] : [root, ...descendantsOf(root)]));
  // A package's files keep their times when it is installed, but its folders do not.
  const stampOf = (path: string) => statOf(path)?.isFile() && [statOf(path)?.size, statOf(path)?.mtimeMs];
  return JSON.stringify([librariesStamp(), paths.map((path) => [path, stampOf(path)])]);
}

/** Throws if a program that the plan lists is not installed. */
export function checkPrograms({ image }: Pick<NodePlan, 'image'>): void {
  if (image === undefined || !('programs' in image)) return;
  const missing = image.programs.find(({ name }) => findProgram(name) === undefined);
  if (missing !== undefined) {
    throw new RuntimeFailed(`the nodes need ${missing.name}, which is not installed: ${installInstructions(missing)}`);
  }
}

/** Returns the command in a file's `#!` line, without `env`. */
export function interpreterOf(file: string): readonly string[] | undefined {
  const head = Buffer.alloc(256);
  const fd = openSync(file, 'r');
  try {
    const [, line] = /^#!\s*(?:\S*\/env\s+(?:-S\s*)?)?(.*)/.exec(head.toString('utf8', 0, readSync(fd, head))) ?? [];
    return line?.trim().split(/\s+/);
  } finally {
    closeSync(fd);
  }
}
