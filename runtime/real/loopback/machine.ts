/** Runs third-party nodes as plain processes that share this machine's network, files, and user. */

import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { deserialize, serialize } from 'node:v8';
import { SpecError } from '../../../harness/diagnostics/bad-input.ts';
import { RuntimeFailed } from '../../../harness/diagnostics/failures.ts';
import { unprivilegedUser } from '../../../harness/systems/databases.ts';
import {
  type Endpoint,
  identityPorts,
  type Member,
  type NodePlan,
  type Placement,
  type Ports,
  portsOf,
  type ServerDefinition,
} from '../../../harness/systems/server-definition.ts';
import { readTree, writeTree } from '../../disk/file-tree.ts';
import { checkPrograms, fingerprintOf } from '../../installed.ts';
import type { Reaper } from '../../os/reaper.ts';
import { startHere } from '../../os/start-client.ts';
import type { Pod, PodMaker, PodSpec } from '../../pods/pod.ts';
import { fillVolumes, type IsolatedMigration } from '../../servers/initial-data.ts';
import { sandboxForPlan } from '../../servers/several-programs.ts';
import type { SystemSandbox } from '../../servers/system-node.ts';
import type { SystemMaker } from '../../servers/system-nodes.ts';
import { WorkingCopy } from '../../servers/working-copy.ts';
import type { ListeningPort } from '../../servers/wrong-ports.ts';
import { listenersOf, portsOfOtherProcesses } from './connections.ts';
import { FixedPorts, fixedPortsRefusal } from './fixed-ports.ts';
import { freePorts } from './free-ports.ts';
import { LoopbackNetwork } from './network.ts';
import { LoopbackSandbox } from './sandbox.ts';

const address = '127.0.0.1';

/** Discards tail's warnings about files that do not exist yet. */
const followCommand = ['sh', '-c', 'exec tail -q -n +1 -F -- "$@" 2> /dev/null', 'tail'];

/** The check is repeated because a process that is starting or exiting may briefly appear not to belong to its node. */
const checksMax = 5;
const retryMs = 50;

function noPod(): never {
  throw new Error('nodes on the loopback network have no pod to run commands in');
}

export interface LoopbackMachineOptions {
  readonly system: ServerDefinition;
  readonly nodeIds: readonly string[];
  /** The parent of the nodes' folders. */
  readonly folder: string;
  readonly reaper: Reaper;
  /** Returns the way in which a server's migration runs, if that is not the default. */
  migrationOf?(server: Endpoint): IsolatedMigration;
  announce?(notice: string): void;
  /** Called if the run cannot continue. */
  fail(error: Error): void;
}

export class LoopbackMachine implements PodMaker, SystemMaker {
  readonly startClient = startHere;
  readonly #options: LoopbackMachineOptions;
  readonly #sandboxes = new Map<string, LoopbackSandbox[]>();
  readonly #followers: LoopbackSandbox[] = [];
  network: LoopbackNetwork | FixedPorts | undefined;

  constructor(options: LoopbackMachineOptions) {
    this.#options = options;
  }

  async makeNetwork(): Promise<void> {
    const { system, nodeIds, fail } = this.#options;
    if (system.fixedPorts) {
      this.network = new FixedPorts(system, nodeIds);
      return this.network.open((notice) => this.#options.announce?.(notice));
    }
    const ports = portsOf(system);
    const free = await freePorts(nodeIds.length * ports.length);
    const portsOfNode = (node: number): Ports =>
      Object.fromEntries(ports.map((port, index) => [port, free[node * ports.length + index] as number]));
    this.network = await new LoopbackNetwork({
      listening: new Map(nodeIds.map((id, index) => [id, portsOfNode(index)])),
      processesOf: (id) => this.#processesOf(id),
      fail,
    }).open();
  }

  async makePod({ id }: PodSpec): Promise<Pod> {
    const network = this.network!;
    const shell = { ended: new Promise<void>(() => {}), run: noPod, feed: noPod };
    if (network instanceof FixedPorts) {
      const own = network.addressOf(id);
      return { ...shell, address: own, host: own, ports: this.#portsFor(id, id) };
    }
    const listeningPorts = network.portsFor(id, id);
    // The system may advertise any of the node's proxy ports. Clients map each one to the node's real port.
    const proxyMappings = this.#options.nodeIds.flatMap((from) =>
      Object.entries(network.portsFor(from, id)).map(
        ([port, proxyPort]) => [proxyPort, listeningPorts[Number(port)] as number] as const,
      ),
    );
    return {
      address,
      host: address,
      ports: { ...Object.fromEntries(proxyMappings), ...listeningPorts },
      ...shell,
    };
  }

  placeOf(id: string, members: readonly Member[]): Pick<Placement, 'ports' | 'folder' | 'members'> {
    return {
      ports: this.#portsFor(id, id),
      folder: join(this.#options.folder, id),
      members: members.map((member) => ({ ...member, ports: this.#portsFor(id, member.id) })),
    };
  }

  #portsFor(from: string, to: string): Ports {
    return this.proxies?.portsFor(from, to) ?? identityPorts(this.#options.system);
  }

  async sandboxOf(id: string, plan: NodePlan): Promise<SystemSandbox> {
    const fixed = this.network instanceof FixedPorts ? this.network : undefined;
    await fixed?.checkFree(id, plan);
    const { folder } = this.#options;
    const copy = WorkingCopy.of(id, plan, folder);
    const create = (each: NodePlan) => this.#createSandbox(id, copy?.apply(each) ?? each);
    const { volumes = [] } = plan;
    const discardData = async (): Promise<void> => {
      for (const volume of volumes) await rm(volume, { recursive: true, force: true });
      copy?.reset();
    };
    return {
      ...create(plan),
      upgraded: async (next) => create(next).sandbox,
      // Any other folder is not ftest's to remove.
      discardData: volumes.every((volume) => volume.startsWith(`${folder}/`)) ? discardData : undefined,
      checkFiles: () => copy?.check() ?? [],
      hostOf: fixed && (async (port) => fixed.hostOf(id, port, await this.#processesOf(id))),
      listeningPorts: fixed && (() => this.#listeningPortsOf(id)),
    };
  }

  async #listeningPortsOf(id: string): Promise<readonly ListeningPort[]> {
    return (await listenersOf(await this.#processesOf(id))).map(({ port }) => ({ port, isReachable: true }));
  }

  #createSandbox(id: string, plan: NodePlan): Omit<SystemSandbox, 'upgraded'> {
    if (plan.user !== undefined && plan.user !== unprivilegedUser)
      throw SpecError.unsupported(
        `the plan of ${id} sets a user, but the process runtime runs all nodes as the current user`,
      );
    checkPrograms(plan);
    const { reaper } = this.#options;
    const checkNoneEscaped = (): Promise<void> => this.#checkNoneEscaped(id);
    const sandboxes: LoopbackSandbox[] = [];
    this.#sandboxes.set(id, sandboxes);
    const sandboxFor = ({ image, entrypoint = [], command = [], ...plan }: NodePlan): LoopbackSandbox => {
      const created = new LoopbackSandbox({ id, command: [...entrypoint, ...command], plan, reaper, checkNoneEscaped });
      sandboxes.push(created);
      return created;
    };
    const { sandbox, first } = sandboxForPlan(plan, sandboxFor);
    return {
      sandbox,
      initialize: async (endpoint, announce) => {
        if (plan.preparation === undefined) return;
        return fillVolumes(plan, endpoint, {
          announce,
          migration: this.#options.migrationOf?.(endpoint),
          installation: `process ${fingerprintOf(plan)}`,
          sandboxFor,
          pack: async (folder) => serialize(readTree(folder)),
          unpack: async (folder, archive) => {
            writeTree(folder, deserialize(archive));
            await first.giveToUser(folder);
          },
        });
      },
      followLogs: (onLine) => this.#followLogs(id, plan.logFiles ?? [], onLine),
    };
  }

  async #processesOf(id: string): Promise<readonly number[]> {
    const all = await Promise.all((this.#sandboxes.get(id) ?? []).map((sandbox) => sandbox.listProcesses()));
    return all.flat().map(({ pid }) => pid);
  }

  /** Throws if a process that is not known to belong to a node listens on its ports, since no fault would reach it. */
  async #checkNoneEscaped(id: string): Promise<void> {
    const ports = Object.values(this.#portsFor(id, id));
    const owners = this.network instanceof FixedPorts ? this.#options.nodeIds : [id];
    for (let attempt = 1; ; attempt++) {
      const pids = await Promise.all(owners.map((owner) => this.#processesOf(owner)));
      const [port] = await portsOfOtherProcesses(pids.flat(), ports);
      if (port === undefined) return;
      if (attempt === checksMax) {
        throw new RuntimeFailed(
          `a process that detached from ${id} listens on 127.0.0.1:${port}, where faults cannot reach it: keep it in the foreground, or use --runtime namespace or docker`,
        );
      }
      await sleep(retryMs);
    }
  }

  async #followLogs(id: string, files: readonly string[], onLine: (line: string) => void): Promise<void> {
    if (files.length === 0) return;
    const { reaper } = this.#options;
    const follower = new LoopbackSandbox({ id, command: [...followCommand, ...files], plan: {}, reaper });
    this.#followers.push(follower);
    await follower.attach(onLine);
    await follower.start();
  }

  get proxies(): LoopbackNetwork | undefined {
    return this.network instanceof LoopbackNetwork ? this.network : undefined;
  }

  proxyIn(): never {
    throw SpecError.unsupported(fixedPortsRefusal);
  }

  /** Kills all processes and waits for them to exit. */
  async close(): Promise<void> {
    await Promise.allSettled([...this.#sandboxes.values(), this.#followers].flat().map((sandbox) => sandbox.kill()));
    this.network?.close();
  }
}
