/** Provides simulated machines in place of pods, so that the cluster code of the real runtimes runs unchanged. */

import { basename } from 'node:path';
import { diskModelOf, isSupervised, specOptions } from '../../../../harness/options/spec-options.ts';
import type { Test } from '../../../../harness/parts/test.ts';
import { isClusterMember } from '../../../../harness/run/start-up.ts';
import { databaseOfNode, descriptorOfKind } from '../../../../harness/systems/databases.ts';
import { hasDistinctPorts, sharesLocalhost } from '../../../../harness/systems/localhost.ts';
import { mainPortOf, type NodePlan, type ServerDefinition } from '../../../../harness/systems/server-definition.ts';
import { hostOfNode } from '../../../../harness/systems/stand-ins.ts';
import { needsDiskModel } from '../../../disk/node-disk.ts';
import { LineSplitter } from '../../../host/wire.ts';
import type { StartClient } from '../../../os/start-client.ts';
import { type Attachment, declaredAddressesOf } from '../../../pods/attachments.ts';
import type { Pod, PodMaker, PodSpec } from '../../../pods/pod.ts';
import type { ScenarioScope } from '../../../scenarios/scope.ts';
import { type Certificates, makeCertificates } from '../../../servers/certificates.ts';
import { sandboxForPlan } from '../../../servers/several-programs.ts';
import type { SystemClock, SystemSandbox } from '../../../servers/system-node.ts';
import type { SystemMaker } from '../../../servers/system-nodes.ts';
import { NativeDisk } from '../../linux/files/disk.ts';
import { kernelsOf } from '../../linux/kernel.ts';
import { needsSupervisor } from '../../linux/launch.ts';
import { Failpoints } from '../../machine/failpoints.ts';
import { Machine } from '../../machine/incarnation.ts';
import { type Links, linksOf } from '../../machine/network/links.ts';
import { sharedLocalhostOf } from '../../machine/network/shared-localhost.ts';
import { trafficOf } from '../../machine/network/traffic.ts';
import { stackTagSwitch } from '../../machine/recording/stack-tags.ts';
import { runAs } from '../../machine/running.ts';
import type { World } from '../../machine/world.ts';
import { offload } from '../../nodejs/apis/thread-pool.ts';
import { diskOf } from '../../nodejs/fs/machine-disk.ts';
import { childLauncherOf } from '../../nodejs/private/child-process.ts';
import { changeClock } from '../clock-faults.ts';
import { SimulatedProcess } from '../maelstrom/process.ts';
import { standInSandboxOf } from '../stand-ins/sandbox.ts';
import type { Boot } from './boot.ts';
import { ClientPrograms } from './client-programs.ts';
import { listeningPortsOf } from './port-hints.ts';
import { SimulatedSandbox } from './sandbox.ts';
import { simulatedScope } from './scenario-scope.ts';
import type { DrivenTest, PreparedNode } from './simulation-driver.ts';
import { restoreSnapshot, unpackVolumes } from './snapshots.ts';

const packetBytes = 1400;

const noPod = (): never => {
  throw new Error('simulated machines have no pod to run commands in');
};

function clockOf(machine: Machine): SystemClock {
  const noop = async (): Promise<void> => {};
  return {
    change: async (change) => changeClock(machine, change),
    starting: noop,
    started: noop,
    verify: noop,
  };
}

/** Certificates by the hosts that they name. All runs of a thread share them, because openssl is slow. */
const certificates = new Map<string, Promise<Certificates>>();

export class SimulatedMachines implements PodMaker, SystemMaker {
  readonly network: Links;
  readonly proxies: Links;
  readonly proxyIn = noPod;
  readonly scenarioScope: ScenarioScope;
  /** The networks of a stack's containers, by id. Must be set before any pod is made. */
  attachments: ReadonlyMap<string, readonly Attachment[]> = new Map();
  #addressCount = 0;
  readonly #world: World;
  readonly #machines = new Map<string, Machine>();
  readonly #test: DrivenTest;
  readonly #system: ServerDefinition;
  /** The disks of the nodes that have loaded the code for stack tags. */
  readonly #taggingDisks: NativeDisk[] = [];
  readonly #clientPrograms: ClientPrograms;

  constructor(world: World, test: Test, system: ServerDefinition, boot: Boot) {
    this.#system = system;
    this.#test = test;
    this.#world = world;
    this.scenarioScope = {
      ...simulatedScope(world, test.system, boot),
      beginStackTags: () => {
        for (const { kernel } of this.#taggingDisks)
          runAs(undefined, () => kernel.root.writeScratch('', 0o444, basename(stackTagSwitch)));
      },
    };
    this.#clientPrograms = new ClientPrograms(world.harness.machine, isSupervised(test.spec));
    world.stateOf(childLauncherOf).launch = (command) => this.#clientPrograms.prepare(command);
    this.network = this.proxies = world.stateOf(linksOf);
    // Real networks hardly ever split a packet, so a server that relies on that would fail only here, and without any fault.
    if (system.clusterFile !== undefined) this.network.unsplitBytesMax = packetBytes;
  }

  async makeNetwork(): Promise<void> {}

  async makePod({ id, hostNames, ports }: PodSpec): Promise<Pod> {
    const machine = new Machine(this.#world, id, this.#nextAddress(), this.attachments.get(id));
    const { address } = machine;
    this.#machines.set(id, machine);
    this.network.add(machine, [...hostNames, ...(this.#test.driver?.connect(machine, this.#system) ?? [])]);
    this.#shareLocalhost(machine);
    const identityPorts = Object.fromEntries(ports.map((port) => [port, port]));
    return { address, host: address, ports: identityPorts, ended: new Promise(() => {}), run: noPod, feed: noPod };
  }

  #shareLocalhost(machine: Machine): void {
    const nodeIds = this.#test.nodeIds.filter((id) => hostOfNode(this.#system, id) === undefined);
    if (!nodeIds.includes(machine.id) || !sharesLocalhost(this.#system, nodeIds)) return;
    const localhost = this.#world.stateOf(sharedLocalhostOf);
    localhost.hasDistinctPorts = hasDistinctPorts(this.#system, nodeIds);
    const hasPorts = this.#system.clientPortsOf?.(machine.id).length !== 0;
    localhost.mainPorts.set(machine, hasPorts ? mainPortOf(this.#system, machine.id) : undefined);
  }

  #nextAddress(): string {
    const number = this.#addressCount++;
    const address = `10.0.${Math.floor(number / 250)}.${(number % 250) + 1}`;
    return declaredAddressesOf(this.attachments.values()).includes(address) ? this.#nextAddress() : address;
  }

  readonly makeCertificates: typeof makeCertificates = (hosts) => {
    const key = JSON.stringify([...hosts]);
    return offload(this.#world.harness, () => {
      if (!certificates.has(key)) certificates.set(key, makeCertificates(hosts));
      return certificates.get(key) as Promise<Certificates>;
    });
  };

  readonly startClient: StartClient = (command, events, environment) => {
    const start = this.#clientPrograms.prepareNative({ command, environment });
    return new SimulatedProcess(this.#world.harness.machine, start, events);
  };

  async sandboxOf(id: string, plan: NodePlan): Promise<SystemSandbox> {
    const machine = this.#machines.get(id) as Machine;
    const host = hostOfNode(this.#system, id);
    if (host !== undefined)
      return { ...standInSandboxOf(machine, host, this.#system.standIns![host]!), clock: clockOf(machine) };
    const isNative = needsSupervisor(plan) || isSupervised(this.#test.spec);
    const disk = isNative
      ? new NativeDisk(machine, needsDiskModel(this.#test), plan.container !== undefined)
      : diskOf(machine);
    const sandboxFor = (each: NodePlan) =>
      sandboxForPlan(each, (programPlan) => new SimulatedSandbox(disk, programPlan));
    machine.failpoints = new Failpoints(machine, disk instanceof NativeDisk ? disk.kernel : undefined);
    disk.disk.model = diskModelOf(this.#test.spec);
    disk.keepsAllFiles = plan.keepsAllFiles === true;
    disk.tracksData = disk.keepsAllFiles || (isClusterMember(this.#test, id) && plan.initialize === undefined);
    const { driver } = this.#test;
    const prepared: PreparedNode = driver?.prepareNode(disk, plan, this.#system) ?? { plan };
    if (prepared.hasStackTags && disk instanceof NativeDisk) this.#taggingDisks.push(disk);
    let latest = sandboxFor(prepared.plan);
    for (const { path, bytes, mode } of prepared.files ?? []) disk.writeDurably(path, bytes, mode);
    const database = databaseOfNode(this.#system, id);
    // The programs of a container cannot see that shared files have other inode numbers in each command.
    const mayShare = driver ?? (plan.container && specOptions(this.#test.spec).bootSeed !== undefined);
    const sharesVolumes = mayShare && database && descriptorOfKind(database).hasUnusedFiles;
    const imageFolder = sharesVolumes ? this.#world.stateOf(kernelsOf).imageFolder : undefined;
    return {
      sandbox: latest.sandbox,
      async upgraded(next) {
        latest = sandboxFor(next);
        return latest.sandbox;
      },
      discardData: async () => disk.discardData(),
      checkFiles: () => disk.describeOldData(),
      listeningPorts: async () => listeningPortsOf(machine),
      callCount: () => this.#world.stateOf(trafficOf).callsOf(machine.id),
      ...(this.#system.clusterFile !== undefined && {
        arrivalsFrom: (peer: string) => this.#world.stateOf(trafficOf).arrivals(peer, machine.id),
      }),
      source: () => latest.first.file,
      async initialize() {
        const migrated = plan.preparation?.migrate && prepared.migrated;
        if (migrated !== undefined && disk instanceof NativeDisk) {
          unpackVolumes(disk, plan, migrated, imageFolder);
          return migrated.prepared;
        }
        return disk instanceof NativeDisk && (plan.initialize ?? plan.container?.firstStartPort) !== undefined
          ? restoreSnapshot(disk, plan, imageFolder)
          : undefined;
      },
      clock: clockOf(machine),
      disk,
      failpoints: machine.failpoints,
      followLogs: async (line) => {
        for (const path of plan.logFiles ?? []) {
          const lines = new LineSplitter((text) =>
            disk instanceof NativeDisk
              ? this.#world.at(disk.kernel.now, this.#world.harness, () => line(text))
              : runAs(this.#world.harness, () => line(text)),
          );
          disk.follow(path, (bytes) => lines.push(bytes));
        }
      },
    };
  }
}
