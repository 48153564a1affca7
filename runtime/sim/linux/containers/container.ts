/** Prepares a supervised machine for the programs of an image. All of this must happen outside the simulation. */

import { resolve } from 'node:path';
import { SpecError } from '../../../../harness/diagnostics/bad-input.ts';
import type { ContainerSettings } from '../../../../harness/systems/container-settings.ts';
import type { NodePlan } from '../../../../harness/systems/server-definition.ts';
import { storeEntriesOf } from '../../../disk/store-entries.ts';
import { nameServer } from '../../machine/network/name-server.ts';
import { readFileSync, symlinkSync } from '../checkpoint/taped-files.ts';
import type { NativeDisk } from '../files/disk.ts';
import { lstatOf } from '../files/resolve-path.ts';
import type { NativeLaunch } from '../program.ts';
import { withRuntimeDefaults } from '../runtime-defaults.ts';
import { ImageRoot } from './image-root.ts';
import { projectFileOf } from './project-files.ts';
import { sharedFilesOf } from './shared-files.ts';
import { type ContainerUser, encodeCredentials, findUser } from './users.ts';

const defaultPath = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';

/** An entry script hides which of an image's runtimes it starts, so each that is installed gets its defaults. */
const runtimes = ['java', 'node', 'bun', 'python3'];

/** The digest of each image that a run has used, by its name. */
export const imageDigestsOf = (): Map<string, string> => new Map();

export class Container {
  readonly root: ImageRoot;
  readonly #disk: NativeDisk;
  readonly #plan: NodePlan;
  readonly #settings: ContainerSettings;
  #knownUser: ContainerUser | undefined;
  #mainLaunch: NativeLaunch | undefined;

  constructor(disk: NativeDisk, plan: NodePlan, settings: ContainerSettings) {
    const { root } = disk.kernel;
    if (!(root instanceof ImageRoot)) throw mixedVersions(disk.machine.id);
    this.root = root;
    this.#disk = disk;
    this.#plan = plan;
    this.#settings = settings;
  }

  /** Mounts the image and the volumes, unless another program of the node has. */
  create(): void {
    const { root } = this;
    const { machine, kernel } = this.#disk;
    const { image, mounts, hostName = machine.id } = this.#settings;
    if (!root.enter(image)) return;
    machine.world.stateOf(imageDigestsOf).set(image.name, image.digest);
    machine.hostName = hostName;
    machine.projectFileOf = (path) => projectFileOf(this.#settings, path);
    this.#disk.writeSystemFiles({
      '/etc/hostname': `${hostName}\n`,
      '/etc/hosts': this.#hostsFile(),
      '/etc/resolv.conf': `nameserver ${nameServer.address}\noptions ndots:0\n`,
    });
    root.write('/.dockerenv', '', 0o755);
    const mountTable = root.path + root.resolve('/etc/mtab', false);
    if (lstatOf(mountTable) === undefined) symlinkSync('/proc/mounts', mountTable);
    root.addMounts(mounts, machine.world.stateOf(storeEntriesOf));
    root.createFolder(root.resolve(this.#workingFolder));
    machine.world.stateOf(sharedFilesOf).add(kernel, root, this.#disk.mirror !== undefined);
  }

  /** Called before each start of the container's command, once the plan's files are written. */
  prepareStart(): NativeLaunch {
    const { entrypoint = [], command = [], files = {} } = this.#plan;
    if (this.#mainLaunch !== undefined) {
      if (this.#disk.kernel.programs.size === 0) this.root.clearMemory();
      return this.#mainLaunch;
    }

    const words = [...entrypoint, ...command];
    const launch = this.launchOf(words);
    if (launch === undefined) {
      throw SpecError.fileAccess(
        `cannot find ${words[0] ?? 'a command'}, the program of ${this.#disk.machine.id}, in the image ${this.#settings.image.name}`,
      );
    }
    const { id: user, group } = this.#user;
    this.root.setOwners(
      Object.entries(files).map(([path, file]) => [
        path,
        { user, group, mode: typeof file === 'object' && file.secret ? 0o600 : 0o644 },
      ]),
    );
    const installed = runtimes.filter((name) => this.#findProgram(name, launch.env) !== undefined);
    this.#mainLaunch = withRuntimeDefaults(launch, this.#disk.kernel, installed);
    this.root.protectMounts(this.#settings.isReadOnly ?? false);
    return this.#mainLaunch;
  }

  /** Describes a command with the container's user, folder, and variables. Returns undefined if its program does not exist. */
  launchOf([name = '', ...args]: readonly string[], variables: NativeLaunch['env'] = {}): NativeLaunch | undefined {
    const defaults = { PATH: defaultPath, HOSTNAME: this.#disk.machine.hostName, HOME: this.#user.home };
    const env = { ...defaults, ...this.#plan.environment, ...variables };
    const file = this.#findProgram(name, env);
    if (file === undefined) return undefined;
    return {
      file,
      name,
      args,
      cwd: this.#workingFolder,
      env,
      credentials: encodeCredentials(this.#user, this.#settings),
    };
  }

  get #workingFolder(): string {
    return resolve('/', this.#plan.workingFolder ?? '/');
  }

  get #user(): ContainerUser {
    const read = (path: string): string => {
      const place = this.root.placeOf(path);
      return lstatOf(place)?.isFile() ? readFileSync(place, 'utf8') : '';
    };
    this.#knownUser ??= findUser(
      this.#plan.user ?? '',
      { passwd: read('/etc/passwd'), group: read('/etc/group') },
      this.#settings,
    );
    return this.#knownUser;
  }

  #findProgram(name: string, { PATH = '' }: NativeLaunch['env']): string | undefined {
    const statsOf = (path: string) =>
      lstatOf(this.root.placeOf(`${path.startsWith('/') ? '' : this.#workingFolder}/${path}`));
    // A script sees the path with which it was started. If it may not run, execve says so.
    if (name.includes('/')) return statsOf(name)?.isFile() ? name : undefined;
    return PATH.split(':')
      .map((folder) => `${folder || '.'}/${name}`)
      .find((path) => {
        const stats = statsOf(path);
        return stats?.isFile() && Number(stats.mode) & 0o100;
      });
  }

  #hostsFile(): string {
    const { subnets, hostName } = this.#disk.machine;
    const { extraHosts = [], domainName } = this.#settings;
    const ownNames = domainName === undefined ? hostName : `${hostName}.${domainName} ${hostName}`;
    const hosts = [
      ['localhost', '127.0.0.1'],
      ['localhost ip6-localhost ip6-loopback', '::1'],
      ...extraHosts,
      ...subnets.map(({ address }) => [ownNames, address]),
    ];
    return hosts.map(([names, each]) => `${each}\t${names}\n`).join('');
  }
}

export const mixedVersions = (node: string): SpecError =>
  SpecError.unsupported(
    `the simulator cannot switch ${node} between installed programs and an image: give both versions an image, the first with --image`,
  );
