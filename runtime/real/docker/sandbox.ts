/**
 * The container that runs a node's program. It is created once, in its pod's network, and restarted after each kill.
 */

import { relative } from 'node:path/posix';
import type Docker from 'dockerode';
import type { DamagedFile, FileDamage } from '../../../harness/spec/fault.ts';
import type { NodePlan } from '../../../harness/systems/server-definition.ts';
import { withRetries } from '../../interruption.ts';
import type { Attached } from '../../os/shell.ts';
import type { Sandbox, SandboxState } from '../../pods/sandbox.ts';
import { filesToWrite } from '../../servers/planned-files.ts';
import { attach } from './attached.ts';
import { damageFileOf } from './damage.ts';
import { dockerRequest, dockerRequestUnlessGone } from './engine.ts';
import { archiveOf, fileEntry, folderEntry, ownerOf } from './tar.ts';

/** The scheduling period to which a container's CPU quota applies. */
const cpuPeriodUs = 100_000;

type CpuLimit = Pick<Docker.HostConfig, 'NanoCpus' | 'CpuPeriod' | 'CpuQuota'>;

/**
 * Returns the update that limits a container to `percent` of one core, or to its own limit if that is lower or
 * `percent` is 100. It has the same form as the container's own limit, because Docker refuses to mix the two forms.
 */
export function cpuLimitOf({ NanoCpus, CpuPeriod, CpuQuota = 0 }: CpuLimit, percent: number): CpuLimit {
  const cores = percent === 100 ? Number.POSITIVE_INFINITY : percent / 100;
  if (NanoCpus) return { NanoCpus: Math.min(NanoCpus, Math.round(cores * 1e9)) };
  const ownPeriodUs = CpuPeriod || cpuPeriodUs;
  if (CpuQuota > 0 && CpuQuota / ownPeriodUs <= cores) return { CpuPeriod: ownPeriodUs, CpuQuota };
  return { CpuPeriod: cpuPeriodUs, CpuQuota: percent === 100 ? -1 : Math.round(cpuPeriodUs * cores) };
}

const freezeTriesMax = 5;
const freezePauseMs = 100;

export interface Volume {
  readonly name: string;
  /** The mount point in the node's container. */
  readonly folder: string;
  /** A host folder to bind the volume to. By default Docker allocates one. */
  readonly device?: string | undefined;
}

export interface ContainerOptions {
  /** The node's id. */
  readonly id: string;
  readonly docker: Docker;
  /** The id of the pod container whose network this container joins. */
  readonly pod: string;
  /** The container's name. */
  readonly name: string;
  readonly configuration: Docker.ContainerCreateOptions;
  readonly volumes: readonly Volume[];
  /** The files to write into the container. */
  readonly files?: NodePlan['files'] | undefined;
}

/** Injects faults into a node's container, whoever creates it. */
export abstract class ExistingContainer implements Sandbox {
  protected readonly docker: Docker;
  protected readonly id: string;
  readonly #folders: readonly string[];
  /** The container's limits before the first fault. */
  #ownLimits: CpuLimit | undefined;

  /** @param folders the mount points of the volumes whose files may be damaged */
  constructor(docker: Docker, id: string, folders: readonly string[]) {
    this.docker = docker;
    this.id = id;
    this.#folders = folders;
  }

  abstract get container(): Docker.Container;

  abstract create(): Promise<void>;

  attach(line: (line: string) => void): Promise<Attached> {
    return attach(this.docker, this.container, line);
  }

  async start(): Promise<void> {
    await dockerRequest(`start the container of ${this.id}`, this.container.start());
  }

  async kill(): Promise<void> {
    await dockerRequestUnlessGone(`kill ${this.id}`, this.container.kill({ signal: 'SIGKILL' }));
  }

  async terminate(): Promise<void> {
    const { Config: config } = await dockerRequest(`inspect ${this.id}`, this.container.inspect());
    const signal = ('StopSignal' in config && config.StopSignal) || 'SIGTERM';
    await dockerRequestUnlessGone(`stop ${this.id}`, this.container.kill({ signal }));
  }

  async wait(): Promise<number> {
    const { StatusCode: code } = await dockerRequest(`wait for ${this.id} to exit`, this.container.wait());
    return code;
  }

  /** Pauses with the cgroup freezer. Retries, because Docker gives up if a busy process escapes the freezer. */
  pause(): Promise<void> {
    const pause = (): Promise<void> => dockerRequestUnlessGone(`pause ${this.id}`, this.container.pause());
    return withRetries(freezeTriesMax, freezePauseMs, pause);
  }

  async resume(): Promise<void> {
    await dockerRequestUnlessGone(`resume ${this.id}`, this.container.unpause());
  }

  async state(): Promise<SandboxState> {
    const { State: state } = await dockerRequest(`inspect ${this.id}`, this.container.inspect());
    return { running: state.Running, paused: state.Paused, summary: state.Status };
  }

  async limitCpu(percent: number): Promise<void> {
    this.#ownLimits ??= (await dockerRequest(`inspect ${this.id}`, this.container.inspect())).HostConfig;
    await dockerRequest(`limit the CPU of ${this.id}`, this.container.update(cpuLimitOf(this.#ownLimits, percent)));
  }

  damage(fault: FileDamage): Promise<DamagedFile | undefined> {
    return damageFileOf(this.container, this.#folders, this.id, fault);
  }
}

export class ContainerSandbox extends ExistingContainer {
  readonly #options: ContainerOptions;
  #container: Docker.Container | undefined;
  #hasStarted = false;

  constructor(options: ContainerOptions) {
    super(
      options.docker,
      options.id,
      options.volumes.map(({ folder }) => folder),
    );
    this.#options = options;
  }

  /** Available after `create`. */
  get container(): Docker.Container {
    return this.#container as Docker.Container;
  }

  async create(): Promise<void> {
    const { docker, pod, name, configuration, volumes } = this.#options;
    const { Labels = {} } = configuration;
    for (const { name: Name, device } of volumes) {
      const bindOptions = device === undefined ? {} : { DriverOpts: { type: 'none', o: 'bind', device } };
      await dockerRequest(`create the volume ${Name}`, docker.createVolume({ Name, Labels, ...bindOptions }));
    }
    this.#container = await dockerRequest(
      `create the container ${name}`,
      docker.createContainer({
        ...configuration,
        name,
        HostConfig: {
          ...configuration.HostConfig,
          NetworkMode: `container:${pod}`,
          Mounts: [
            // Repeat the labels, because Docker creates a new volume if this one has been removed.
            ...volumes.map(({ name: Source, folder: Target }) => ({
              Type: 'volume' as const,
              Source,
              Target,
              VolumeOptions: { NoCopy: false, Labels, DriverConfig: { Name: '', Options: {} } },
            })),
            ...(configuration.HostConfig?.Mounts ?? []),
          ],
        },
      }),
    );
    await this.#chownVolumes();
  }

  /**
   * Makes the container's user the owner of its volumes. Docker gives a volume to root if the image lacks its folder.
   */
  async #chownVolumes(): Promise<void> {
    const { id, volumes, configuration } = this.#options;
    const owner = ownerOf(configuration.User ?? '');
    if (owner === undefined || owner.uid === 0) return;
    for (const { folder } of volumes) {
      // Extract at /, because Docker ignores an archive's entry for the destination folder itself.
      const upload = this.container.putArchive(await archiveOf([folderEntry(relative('/', folder), owner)]), {
        path: '/',
      });
      await dockerRequest(`change the owner of ${folder} on ${id}`, upload);
    }
  }

  async remove(): Promise<void> {
    await dockerRequest(`remove the container ${this.#options.name}`, this.container.remove({ force: true }));
  }

  override async start(): Promise<void> {
    await this.#writeFiles();
    await super.start();
  }

  async #writeFiles(): Promise<void> {
    const { id, volumes, files = {}, configuration } = this.#options;
    const plan = { files, volumes: volumes.map(({ folder }) => folder) };
    const written = filesToWrite(plan, !this.#hasStarted);
    this.#hasStarted = true;
    // Write to each volume by its own path, because the root file system may be read-only. Use one archive for each,
    // because the node is down until this finishes.
    for (const root of new Set(written.map(({ volume = '/' }) => volume))) {
      const within = written.filter(({ volume = '/' }) => volume === root);
      const entries = within.map(({ path, text, secret }) =>
        fileEntry(relative(root, path), text, configuration.User, secret),
      );
      const archive = await archiveOf(entries);
      const paths = within.map(({ path }) => path).join(', ');
      await dockerRequest(`write ${paths} on ${id}`, this.container.putArchive(archive, { path: root }));
    }
  }
}
