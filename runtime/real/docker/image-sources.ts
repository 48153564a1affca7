import { existsSync, realpathSync } from 'node:fs';
import { dirname, relative, resolve } from 'node:path';
import type Docker from 'dockerode';
import type { Announce } from '../../../harness/run/interfaces.ts';
import {
  type ImageSource,
  type Installation,
  installInstructions,
  type MachineProgram,
} from '../../../harness/systems/server-definition.ts';
import { findProgram, pathOf, whyTooOld } from '../../installed.ts';
import { type BuildContext, readBuildContext } from './build-context.ts';
import { openBuildSession } from './build-session.ts';
import { DockerFailed, dockerRequest, reasonOf } from './engine.ts';
import {
  awaitProgress,
  digestOf,
  ensureImageWith,
  ensureMachineImage,
  exists,
  type ImageFile,
  withNotice,
} from './images.ts';
import { registryCredentials, registryOf } from './logins.ts';
import { machineFiles } from './machine-files.ts';
import { runOnce } from './run-once.ts';
import { archivedPath } from './tar.ts';

/** Pulls and builds can take many minutes. */
const pullTimeoutMs = 600_000;
const buildTimeoutMs = 1_800_000;

export interface PreparedImage {
  readonly name: string;
  /**
   * Whether the image contains only this machine's programs, which run without privileges and write only to volumes.
   */
  readonly isMachineImage: boolean;
  /** Names the image or the installed server, for the summary. */
  readonly source: string | undefined;
  /** The default working folder, used if the plan has none. */
  readonly workingFolder?: string;
}

/** Makes an image available locally. Throws a DockerFailed that says what to do if that is impossible. */
export async function ensureImageOf(docker: Docker, source: ImageSource, announce: Announce): Promise<PreparedImage> {
  if ('programs' in source) return machineOrOfficialImage(docker, source, announce);
  if ('image' in source) return registryImage(await pullIfMissing(docker, source.image, announce));
  const name = await buildDockerfile(docker, source.dockerfile, source.context, announce);
  return { name, isMachineImage: false, source: `an image built from ${source.dockerfile}` };
}

const registryImage = (name: string): PreparedImage => ({ name, isMachineImage: false, source: `the image ${name}` });

type MachineSource = Extract<ImageSource, { readonly programs: unknown }>;

async function machineOrOfficialImage(
  docker: Docker,
  source: MachineSource,
  announce: Announce,
): Promise<PreparedImage> {
  const { programs, official, installation, of } = source;
  if (official === undefined) return buildMachineImage(docker, source);
  const subject = of === undefined ? 'the nodes run' : `${of} runs`;
  const useOfficial = async (fallbackAdvice: string): Promise<PreparedImage> => {
    const name = await pullIfMissing(docker, official, announce).catch((error: Error) => {
      throw new DockerFailed(`${error.message}; ${fallbackAdvice}`);
    });
    announce(`${subject} the image ${name}\n`);
    return registryImage(name);
  };
  const missing = programs.filter(({ name }) => findProgram(name) === undefined);
  if (missing.length > 0 || (!installation?.isSelected && (await hasImage(docker, official)))) {
    return useOfficial(`to run without the image: ${missing.map(installInstructions).join(', ')}`);
  }
  try {
    const image = await buildMachineImage(docker, source);
    announce(`${subject} ${image.source ?? "this machine's programs"}, not the image ${official}\n`);
    return image;
  } catch (error) {
    if (!(error instanceof DockerFailed)) throw error;
    const reason = `the installed server was not used: ${error.message}`;
    announce(`${reason}\n`);
    const image = await useOfficial(reason);
    return { ...image, source: `${image.source} (${reason})` };
  }
}

/** Builds an image from this machine's programs. Throws a DockerFailed if the installation is unsupported. */
async function buildMachineImage(
  docker: Docker,
  { programs, files = [], installation }: MachineSource,
): Promise<PreparedImage> {
  const placed = programs.flatMap(imagePathsOf);
  const absent = installation?.layout?.find((path) => !existsSync(path));
  if (installation !== undefined && absent !== undefined) {
    throw new DockerFailed(`${pathOf(installation)} has an unsupported layout, because ${absent} is missing`);
  }
  const base = await ensureMachineImage(docker, 'ftest/machine', placed);
  const name = files.length === 0 ? base : await ensureImageWith(docker, base, await machineFiles(files));
  if (installation !== undefined) await checkInImage(docker, name, installation);
  return {
    name,
    isMachineImage: true,
    source: installation && pathOf(installation),
    ...(files.length === 0 ? {} : { workingFolder: process.cwd() }),
  };
}

/**
 * Returns a program's paths in the image. A program outside the system folders also keeps its original path, because it
 * may locate its libraries relative to it.
 */
function imagePathsOf(program: MachineProgram): readonly ImageFile[] {
  const { name } = program;
  const from = findProgram(name);
  if (from === undefined) {
    throw new DockerFailed(
      `cannot build the image because ${name} is not installed: ${installInstructions(program)}, or name an image with --image`,
    );
  }
  const [real, to] = [realpathSync(from), name.startsWith('/') ? name : `/bin/${name}`];
  if (real === to || /^\/(usr\/)?(s?bin|lib)\//.test(real)) return [{ from, to }];
  return [
    { from: real, to: real },
    { from: real, to, link: real },
  ];
}

/** Runs the version command inside the image, where a wrapper script or a shim fails. */
async function checkInImage(docker: Docker, image: string, installation: Installation): Promise<void> {
  if (installation.version === undefined) return;
  const { command } = installation.version;
  const { code, lines } = await runOnce(docker, { Image: image, Cmd: [...command] }).catch((error) => ({
    code: 127,
    lines: [reasonOf(error)],
  }));
  const reason =
    code === 0
      ? whyTooOld(installation, lines.join('\n'))
      : `${pathOf(installation)} does not run after being copied into an image (${lines.at(-1) ?? `exit code ${code}`})`;
  if (reason !== undefined) throw new DockerFailed(reason);
}

const hasImage = (docker: Docker, name: string): Promise<boolean> =>
  dockerRequest(`look for the image ${name}`, exists(docker, name));

/** Pulls the image unless it is present locally. */
async function pullIfMissing(docker: Docker, name: string, announce: Announce): Promise<string> {
  if (await hasImage(docker, name)) return name;
  try {
    const pulling = dockerRequest(`pull the image ${name}`, pull(docker, name), pullTimeoutMs);
    await withNotice(announce, `pulling the image ${name}, which is not present locally`, pulling);
  } catch (error) {
    throw new DockerFailed(
      `the image ${name} is not present locally, and Docker could not pull it: ${reasonOf(error).replace(/^Docker could not .*?: /, '')}`,
    );
  }
  return name;
}

async function pull(docker: Docker, name: string): Promise<void> {
  const authconfig = await registryCredentials(registryOf(name));
  await awaitProgress(docker, await docker.pull(name, authconfig === undefined ? {} : { authconfig }));
}

/** Builds a Dockerfile. The tag is a digest of the context, so an unchanged context is not rebuilt. */
async function buildDockerfile(
  docker: Docker,
  dockerfile: string,
  contextFolder: string | undefined,
  announce: Announce,
): Promise<string> {
  const file = resolve(dockerfile);
  const folder = resolve(contextFolder ?? dirname(file));
  if (!existsSync(file)) throw new DockerFailed(`the Dockerfile ${dockerfile} does not exist`);
  const path = archivedPath(relative(folder, file));
  if (path.startsWith('..'))
    throw new DockerFailed(`the Dockerfile ${dockerfile} must be inside its context ${folder}`);
  const context = await readBuildContext(folder, path);
  const image = `ftest/built:${digestOf(`${path}\0${context.digest}`)}`;
  if (await hasImage(docker, image)) return image;
  const options = { t: image, dockerfile: path, forcerm: true };
  const building = dockerRequest(`build an image from ${dockerfile}`, build(docker, context, options), buildTimeoutMs);
  await withNotice(announce, `building an image from ${dockerfile}`, building);
  return image;
}

/** Builds with BuildKit, or with the default builder if the daemon lacks BuildKit, as Podman does. */
async function build(docker: Docker, context: BuildContext, options: Docker.ImageBuildOptions): Promise<void> {
  const session = await openBuildSession(docker).catch(() => undefined);
  try {
    // The version must be a number, because dockerode opens its own session for the string '2'.
    const byBuildKit = session === undefined ? {} : { version: 2, session: session.id };
    const progress = await docker.buildImage(context.archive(), { ...options, ...byBuildKit } as typeof options);
    await awaitProgress(docker, progress);
  } finally {
    session?.close();
  }
}
