/**
 * Builds images from this machine's files, without a registry: programs and the shared libraries that `ldd` lists are
 * copied into an empty image. Each image is built once, because its tag is a digest of its inputs: the path, size, and
 * modification time of the machine's files, and the contents of a node's JavaScript. If the machine cannot supply the
 * programs of pods or of Node.js, as on macOS and Windows, those images are built from official ones instead.
 */
import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { readFile, stat } from 'node:fs/promises';
import { dirname, relative, resolve, sep } from 'node:path';
import { Readable } from 'node:stream';
import { promisify } from 'node:util';
import type Docker from 'dockerode';
import type { Announce } from '../../../harness/run/interfaces.ts';
import { sha256Of } from '../../../harness/support/hashes.ts';
import { findProgram } from '../../installed.ts';
import { DockerFailed, dockerRequest } from './engine.ts';
import type { MachineFile } from './machine-files.ts';
import { type TarFile, tarOf } from './tar.ts';

/** The repositories of all images that ftest builds. An image may be based on one from an earlier repository. */
export const imageRepositories = ['ftest/pod', 'ftest/node', 'ftest/machine', 'ftest/built', 'ftest/program'] as const;
type Repository = (typeof imageRepositories)[number];

/** The programs that a pod needs, each with its Debian package. */
export const podPrograms: Readonly<Record<string, string>> = {
  bash: 'bash',
  ip: 'iproute2',
  nft: 'nftables',
  tc: 'iproute2',
  tail: 'coreutils',
};

/** Enough for 1 GiB of files on a busy machine. */
const largeImageTimeoutMs = 600_000;

export const podProgramFolder = '/bin';

/** Returns the options that run bash in the pod image. */
export const bashIn = (image: string, ...args: readonly string[]): Docker.ContainerCreateOptions => ({
  Image: image,
  Cmd: [`${podProgramFolder}/bash`, ...args],
  Env: [`PATH=${podProgramFolder}`],
});
/** The path of the node binary in a node's image. */
export const nodeBinary = '/bin/node';
export const programFolder = '/program';

/** Whether this machine's programs can run in a Linux container. */
const canCopyPrograms = (): boolean => process.platform === 'linux' && findProgram('ldd') !== undefined;

/** The official image from which pods are built if this machine cannot supply their programs. */
export const podBaseImage = 'debian:bookworm-slim';

/**
 * Builds the pod image if it is missing, and returns its name.
 *
 * @param announce receives a notice before a build that needs the network
 */
export function ensurePodImage(docker: Docker, announce?: Announce): Promise<string> {
  const programs = Object.keys(podPrograms).map((name) => ({
    from: findProgram(name),
    to: `${podProgramFolder}/${name}`,
  }));
  if (canCopyPrograms() && programs.every((each): each is { from: string; to: string } => each.from !== undefined)) {
    return ensureMachineImage(docker, 'ftest/pod', programs);
  }
  const install = `apt-get update && apt-get install -y --no-install-recommends ${Object.values(podPrograms).join(' ')}`;
  return ensureBasedImage(
    docker,
    'ftest/pod',
    podBaseImage,
    [install, ...Object.keys(podPrograms).map(linkInBin)],
    announce,
  );
}

/** Builds an image with this version of Node.js if it is missing, and returns its name. */
export const ensureNodeImage = (docker: Docker, announce?: Announce): Promise<string> =>
  canCopyPrograms()
    ? ensureMachineImage(docker, 'ftest/node', [{ from: process.execPath, to: nodeBinary }])
    : ensureBasedImage(docker, 'ftest/node', `node:${process.versions.node}-slim`, [linkInBin('node')], announce);

const linkInBin = (name: string): string =>
  `[ -e /bin/${name} ] || ln -s "$(PATH=$PATH:/usr/sbin:/sbin command -v ${name})" /bin/${name}`;

/** Announces a step that may take minutes, and reports it as pending until `work` settles. */
export function withNotice<Result>(announce: Announce, notice: string, work: Promise<Result>): Promise<Result> {
  let isPending = true;
  announce(`${notice}\n`, () => isPending);
  return work.finally(() => {
    isPending = false;
  });
}

/** Builds an image by running shell commands in an official image, which Docker pulls if necessary. */
async function ensureBasedImage(
  docker: Docker,
  repository: Repository,
  base: string,
  commands: readonly string[],
  announce: Announce = () => {},
): Promise<string> {
  const dockerfile = [`FROM ${base}`, ...commands.map((command) => `RUN ${command}`), 'ENTRYPOINT []'].join('\n');
  const image = `${repository}:${digestOf(dockerfile)}`;
  if (await exists(docker, image)) return image;
  const archive = await tarOf([{ path: 'Dockerfile', content: Buffer.from(dockerfile) }]);
  const built = buildFrom(docker, archive, { t: image, forcerm: true });
  const building = dockerRequest(`build the image ${repository} from ${base}`, built, largeImageTimeoutMs);
  await withNotice(announce, `building the image ${repository} from ${base}, which happens only once`, building);
  return image;
}

/** Builds an image that adds a JavaScript program and its imports to `base` if it is missing, and returns its name. */
export async function ensureProgramImage(docker: Docker, program: string, base: string): Promise<string> {
  if (!existsSync(program)) throw new Error(`the nodes' program ${program} is missing: run npm run build`);
  const sources = await readWithImports(program);
  const dockerfile = Buffer.from(`FROM ${base}\nCOPY program ${programFolder}\n`);
  const archive = await tarOf([
    { path: 'Dockerfile', content: dockerfile },
    { path: 'program/package.json', content: Buffer.from('{"type":"module"}') },
    ...sources.map(({ path, content }) => ({ path: `program/${path}`, content })),
  ]);
  const image = `ftest/program:${digestOf(archive)}`;
  if (await exists(docker, image)) return image;
  await dockerRequest(`build the image ${image}`, buildFrom(docker, archive, { t: image }));
  return image;
}

/** Returns a program's path in the image that `ensureProgramImage` builds for it. */
export const programInImage = async (program: string): Promise<string> =>
  `${programFolder}/${pathWithin(commonFolder(await closureOf(program)), program)}`;

/** Returns a relative path with forward slashes, even on Windows. */
const pathWithin = (folder: string, path: string): string => relative(folder, path).replaceAll(sep, '/');

/** A file on this machine and its path in an image. */
export interface ImageFile {
  readonly from: string;
  readonly to: string;
  /** The link's target, if the file is to be a symbolic link. */
  readonly link?: string | undefined;
}

/** Builds an image with only `programs` and their shared libraries if it is missing, and returns its name. */
export async function ensureMachineImage(
  docker: Docker,
  repository: Repository,
  programs: readonly ImageFile[],
): Promise<string> {
  if (process.platform !== 'linux') {
    throw new DockerFailed("this machine's programs cannot run in a Linux container: name an image with --image");
  }
  const libraries = await librariesOf(programs.map(({ from }) => from));
  const files = [...programs, ...libraries.map((path) => ({ from: path, to: path }))];
  const identities = await Promise.all(files.map(identityOf));
  const image = `${repository}:${digestOf(identities.sort().join('\n'))}`;
  if (await exists(docker, image)) return image;
  const archive = await tarOf(await Promise.all(files.map(tarFileOf)));
  const [repo, tag] = image.split(':');
  const options = { repo, tag } as Record<string, string>;
  await dockerRequest(
    `build the image ${image}`,
    awaitProgress(docker, await docker.importImage(Readable.from([archive]), options)),
  );
  return image;
}

/**
 * Builds an image that adds `files` and their shared libraries to `base` if it is missing, and returns its name. The
 * files get a separate layer because they change often.
 */
export async function ensureImageWith(docker: Docker, base: string, files: readonly MachineFile[]): Promise<string> {
  const identities = await Promise.all([
    ...files.map(({ path, link }) => identityOf({ from: path, to: link ?? path })),
    // This file changes whenever the machine's libraries do.
    ...['/etc/ld.so.cache'].filter((path) => existsSync(path)).map((path) => identityOf({ from: path, to: path })),
  ]);
  const image = `ftest/built:${digestOf([base, ...identities.sort()].join('\n'))}`;
  if (await exists(docker, image)) return image;
  const libraries = await librariesOf(files.filter(({ isElf }) => isElf).map(({ path }) => path));
  const includedPaths = new Set(files.map(({ path }) => path));
  const all = [
    ...files,
    ...libraries.filter((path) => !includedPaths.has(path)).map((path) => ({ path, link: undefined })),
  ];
  const tarFiles: TarFile[] = [{ path: 'Dockerfile', content: Buffer.from(`FROM ${base}\nCOPY files /\n`) }];
  for (const { path, link } of all) tarFiles.push(await tarFileOf({ from: path, to: `/files${path}`, link }));
  const building = buildFrom(docker, await tarOf(tarFiles), { t: image });
  await dockerRequest(`build the image ${image}`, building, largeImageTimeoutMs);
  return image;
}

async function identityOf({ from, to }: ImageFile): Promise<string> {
  const { size, mtimeMs } = await stat(from);
  return `${from} ${to} ${size} ${mtimeMs}`;
}

const tarFileOf = async ({ from, to, link }: ImageFile): Promise<TarFile> => ({
  path: to.slice(1),
  content: link === undefined ? await readFile(from) : Buffer.alloc(0),
  executable: true,
  link,
});

/** Returns the paths of the shared libraries that `programs` link against, including the loader. */
async function librariesOf(programs: readonly string[]): Promise<readonly string[]> {
  const outputs = await Promise.all(programs.map(runLdd));
  return [
    ...new Set(
      outputs.flatMap((output) => [...output.matchAll(/(\/\S+) \(0x/g)].map(([, path]) => resolve(path as string))),
    ),
  ];
}

async function runLdd(program: string): Promise<string> {
  try {
    return (await promisify(execFile)('ldd', [program])).stdout;
  } catch (error) {
    const { message } = error as Error;
    if (message.includes('not a dynamic executable')) return '';
    throw new DockerFailed(`cannot build an image because ldd could not list the libraries of ${program}: ${message}`);
  }
}

export const digestOf = (content: string | Buffer): string => sha256Of(content).slice(0, 16);

export async function exists(docker: Docker, image: string): Promise<boolean> {
  try {
    await docker.getImage(image).inspect();
    return true;
  } catch (error) {
    if ((error as { readonly statusCode?: number }).statusCode === 404) return false;
    throw error;
  }
}

const buildFrom = async (docker: Docker, archive: Buffer, options: Docker.ImageBuildOptions): Promise<void> =>
  awaitProgress(docker, await docker.buildImage(Readable.from([archive]), options));

/** Waits for Docker's progress stream to end. Rejects if the stream reports an error. */
export function awaitProgress(docker: Docker, progress: NodeJS.ReadableStream): Promise<void> {
  return new Promise((resolve, reject) => {
    docker.modem.followProgress(progress, (error, events: readonly { readonly error?: string }[]) => {
      const failed = error ?? events?.find((event) => event.error !== undefined)?.error;
      if (failed) reject(failed instanceof Error ? failed : new Error(String(failed)));
      else resolve();
    });
  });
}

/** Reads a program and its transitive relative imports. Paths are relative to their common folder. */
async function readWithImports(program: string): Promise<readonly TarFile[]> {
  const paths = await closureOf(program);
  const root = commonFolder(paths);
  return Promise.all(paths.map(async (path) => ({ path: pathWithin(root, path), content: await readFile(path) })));
}

async function closureOf(program: string): Promise<readonly string[]> {
  const found = new Set([resolve(program)]);
  for (const path of found) {
    const text = await readFile(path, 'utf8');
    for (const [, specifier] of text.matchAll(/\b(?:from|import)\s*['"](\.[^'"]+)['"]/g)) {
      found.add(resolve(dirname(path), specifier as string));
    }
  }
  return [...found];
}

function commonFolder(paths: readonly string[]): string {
  let folder = dirname(paths[0] as string);
  while (!paths.every((path) => path.startsWith(`${folder}${sep}`))) folder = dirname(folder);
  return folder;
}
