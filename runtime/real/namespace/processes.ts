import { appendFile, mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { RuntimeFailed } from '../../../harness/diagnostics/failures.ts';
import type { NodePlan } from '../../../harness/systems/server-definition.ts';
import { faketimeLibrary, findProgram, fingerprintOf, serverOf } from '../../installed.ts';
import { settleAll } from '../../interruption.ts';
import type { Volume } from '../../os/damage.ts';
import { type Labels, runLabel } from '../../os/labels.ts';
import { startProgram } from '../../os/program.ts';
import { type Command, runAsRoot } from '../../os/root.ts';
import type { Attach } from '../../os/shell.ts';
import { startHere } from '../../os/start-client.ts';
import type { Pod, PodMaker, PodSpec } from '../../pods/pod.ts';
import type { Sandbox } from '../../pods/sandbox.ts';
import { listenersIn } from '../../pods/sockets.ts';
import { proxyGroupId } from '../../servers/delay-proxies.ts';
import {
  clockEnvironment,
  clockFolder,
  FakeClock,
  neutralSetting,
  requireLibfaketime,
  settingFile,
  settingText,
} from '../../servers/fake-clock.ts';
import { fillVolumes } from '../../servers/initial-data.ts';
import { type PlanSandbox, sandboxForPlan } from '../../servers/several-programs.ts';
import type { SystemClock, SystemSandbox } from '../../servers/system-node.ts';
import type { SystemMaker } from '../../servers/system-nodes.ts';
import { WorkingCopy } from '../../servers/working-copy.ts';
import type { Disks } from '../fuse-disk/disks.ts';
import { dataFolder } from '../kernel-pods/state-machine-node.ts';
import { checkInstallation } from './installation.ts';
import { folderOf, linkOf, ownerFile } from './leftovers.ts';
import { type Namespaces, openNamespaces } from './namespaces.ts';
import { findAddresses, prefixLength } from './range.ts';
import { type ProcessOptions, ProcessSandbox } from './sandbox.ts';

const ip = (...args: readonly string[]): Promise<string> => runAsRoot('ip', ...args);

/** IPv6 traffic would bypass the fault rules. */
const withoutIpv6 = `for each in /proc/sys/net/ipv6/conf/{all,default}/disable_ipv6; do
  [ ! -e "$each" ] || echo 1 > "$each"
done`;

/** Discards tail's warnings about files that do not exist yet. */
const followCommand: Command = ['bash', '-c', 'exec tail -q -n +1 -F -- "$@" 2> /dev/null', 'tail'];

const onlyVolumesWarning =
  "Disk faults affected only the nodes' volumes. If their data is elsewhere, move it there, or use --runtime sim.";

export interface ProcessesOptions {
  readonly labels: Labels;
  /** The path of a JavaScript bundle of cli/proxy.ts. */
  readonly proxyProgram: string;
  /** The faulty disks that back the volumes, if the test injects disk faults. */
  readonly disks?: Disks | undefined;
}

export class Processes implements PodMaker, SystemMaker {
  readonly startClient = startHere;
  readonly #options: ProcessesOptions;
  readonly #run: string;
  readonly #folder: string;
  readonly #namespaces = new Map<string, Namespaces>();
  readonly #sandboxes: ProcessSandbox[] = [];
  /** The state-machine nodes whose mounts an earlier sandbox has set up. */
  readonly #mountedNodes = new Set<string>();
  #nextAddress: (() => string) | undefined;
  #bridge: Namespaces | undefined;
  #closed = false;

  constructor(options: ProcessesOptions) {
    this.#options = options;
    this.#run = options.labels[runLabel] as string;
    this.#folder = folderOf(this.#run);
  }

  async makeNetwork(): Promise<void> {
    await mkdir(join(this.#folder, 'root'), { recursive: true, mode: 0o700 });
    await writeFile(join(this.#folder, ownerFile), JSON.stringify(this.#options.labels));
    await writeFile(join(this.#folder, 'hosts'), '127.0.0.1 localhost\n');
    this.#nextAddress = await findAddresses(this.#run);
    const link = linkOf(this.#run);
    const address = `${this.#nextAddress()}/${prefixLength}`;
    const bridge = await this.#open('bridge');
    this.#bridge = bridge;
    // The loopback interface starts out down if ftest itself runs in a new network namespace.
    await ip('link', 'set', 'lo', 'up');
    await bridge.shell.run(`${withoutIpv6}\nip link add bridge type bridge && ip link set bridge up`);
    await ip('link', 'add', link, 'type', 'veth', 'peer', 'name', 'host', 'netns', String(bridge.pid));
    await bridge.shell.run('ip link set host master bridge up');
    await ip('link', 'set', link, 'addrgenmode', 'none', 'up');
    await ip('address', 'add', address, 'dev', link);
  }

  async makePod({ id, hostNames, ports, tcpRetries }: PodSpec): Promise<Pod> {
    const address = this.#nextAddress!();
    await appendFile(join(this.#folder, 'hosts'), `${[address, id, ...hostNames].join(' ')}\n`);
    const { shell, pid } = await this.#open(id);
    const bridge = this.#bridge as Namespaces;
    await shell.run(withoutIpv6);
    await ip(
      ...['link', 'add', 'eth0', 'netns', String(pid), 'type', 'veth'],
      ...['peer', 'name', id, 'netns', String(bridge.pid)],
    );
    await bridge.shell.run(`ip link set ${id} master bridge up`);
    const settings = [
      // Let unprivileged nodes listen on any port.
      ['net/ipv4/ip_unprivileged_port_start', '0'],
      ...(tcpRetries === undefined ? [] : [['net/ipv4/tcp_retries2', tcpRetries]]),
    ].map(([name, value]) => `echo ${value} > /proc/sys/${name}`);
    await shell.run(
      [`hostname ${id}`, `ip address add ${address}/${prefixLength} dev eth0`, 'ip link set eth0 up', ...settings].join(
        ' && ',
      ),
    );
    return { ...shell, address, host: address, ports: Object.fromEntries(ports.map((port) => [port, port])) };
  }

  /** Returns the sandbox for a state-machine node. */
  hostedSandboxFor(id: string, command: Command): Sandbox {
    const volumes = [{ source: join(this.#folder, id), folder: dataFolder }];
    const sharesFiles = this.#mountedNodes.has(id);
    this.#mountedNodes.add(id);
    return this.#sandbox({ id, volumes, command, sharesFiles });
  }

  async sandboxOf(id: string, plan: NodePlan, needsClock: boolean): Promise<SystemSandbox> {
    await checkInstallation(id, plan);
    const { volumes: folders = [], logFiles = [] } = plan;
    const clock =
      plan.clock === undefined || !needsClock
        ? undefined
        : await makeClock(join(this.#folder, id, 'clock'), id, this.#namespacesOf(id), () => current.first);
    const disk = await this.#options.disks?.add(id, folders.length);
    const volumes = folders.map((folder, index) => ({
      source: disk?.folders[index] ?? join(this.#folder, id, `volume${index + 1}`),
      folder,
    }));
    const mounts = clock === undefined ? [] : [clock.mount];
    const copy = WorkingCopy.of(id, plan, this.#folder);
    const make = (planned: NodePlan, isUpgrade: boolean): PlanSandbox<ProcessSandbox> =>
      sandboxForPlan(copy?.apply(planned) ?? planned, (each, _, isFirst) =>
        this.#sandbox({
          id,
          volumes,
          mounts,
          environment: { ...each.environment, ...clock?.environment(each.environment) },
          user: each.user,
          workingFolder: each.workingFolder,
          command: [...(each.entrypoint ?? []), ...(each.command ?? [])],
          ...(isFirst ? { files: each.files } : {}),
          sharesFiles: isUpgrade || !isFirst,
        }),
      );
    let [current, latest] = [make(plan, false), plan];
    const followLogs = async (line: (line: string) => void): Promise<void> => {
      const followed = logFiles.map((file) => sourceOf(file, volumes));
      if (followed.length > 0) startProgram(this.#namespacesOf(id).enterNetwork([...followCommand, ...followed]), line);
    };
    return {
      sandbox: current.sandbox,
      upgraded: async (next) => {
        await checkInstallation(id, next);
        [current, latest] = [make(next, true), next];
        return current.sandbox;
      },
      initialize: async (endpoint, announce) => {
        const installation = plan.initialize && (plan.preparation || findProgram('tar')) && fingerprintOf(plan);
        if (!installation) return;
        return fillVolumes(plan, endpoint, {
          announce,
          installation,
          sandboxFor: ({ entrypoint: command = [], environment, user, workingFolder, files }) =>
            this.#sandbox({ id, volumes, command, environment, user, workingFolder, files, sharesFiles: true }),
          pack: (folder) => current.first.tar(folder),
          unpack: async (folder, archive) => void (await current.first.tar(folder, archive)),
        });
      },
      async discardData() {
        for (const { source } of volumes) await runAsRoot('find', source, '-mindepth', '1', '-delete');
        copy?.reset();
      },
      checkFiles: () => [...(copy?.check() ?? []), ...(copy && disk ? [onlyVolumesWarning] : [])],
      listeningPorts: async () =>
        (await listenersIn(this.#namespacesOf(id).shell)).map(({ port, isLoopback }) => ({
          port,
          isReachable: !isLoopback,
        })),
      source: () => serverOf(latest),
      disk,
      clock,
      followLogs,
    };
  }

  proxyIn(id: string): Attach {
    const group = ['setpriv', `--regid=${proxyGroupId}`, '--clear-groups', '--no-new-privs', '--'];
    const command = [...group, process.execPath, this.#options.proxyProgram];
    return (line) => Promise.resolve(startProgram(this.#namespacesOf(id).enterNetwork(command), line));
  }

  /** Kills all processes and waits for them to exit. No pods can be created afterwards. */
  async close(): Promise<void> {
    this.#closed = true;
    // Kill the nodes first, so that their connections are closed while their network still exists.
    await Promise.allSettled(this.#sandboxes.map((sandbox) => sandbox.kill()));
    await settleAll([...this.#namespaces.values()].map((namespaces) => namespaces.close()));
  }

  async #open(name: string): Promise<Namespaces> {
    const namespaces = await openNamespaces();
    this.#namespaces.set(name, namespaces);
    if (!this.#closed) return namespaces;
    await namespaces.close();
    throw new RuntimeFailed('the run has ended');
  }

  #sandbox(options: Omit<ProcessOptions, 'namespaces' | 'runFolder'>): ProcessSandbox {
    const sandbox = new ProcessSandbox({
      ...options,
      namespaces: this.#namespacesOf(options.id),
      runFolder: this.#folder,
    });
    this.#sandboxes.push(sandbox);
    return sandbox;
  }

  #namespacesOf(id: string): Namespaces {
    return this.#namespaces.get(id) as Namespaces;
  }
}

/** Translates a path in a node's volume to its path on this machine. */
function sourceOf(file: string, volumes: readonly Volume[]): string {
  const { source, folder } = volumes.find((volume) => file.startsWith(`${volume.folder}/`)) as Volume;
  return join(source, file.slice(folder.length));
}

interface ProcessClock extends SystemClock {
  /** The mount through which the node reads its clock setting. */
  readonly mount: Volume;
  /** Adds the variables that make a node's programs use the fake clock. */
  environment(environment?: Readonly<Record<string, string>>): Readonly<Record<string, string>>;
}

/** Creates a fake clock (see fake-clock.ts) whose settings are in `folder`. Throws a RuntimeFailed if libfaketime is not installed. */
async function makeClock(
  folder: string,
  id: string,
  namespaces: Namespaces,
  currentSandbox: () => ProcessSandbox,
): Promise<ProcessClock> {
  const library = requireLibfaketime();
  const file = join(folder, settingFile);
  await mkdir(folder, { recursive: true });
  await writeFile(file, settingText(neutralSetting));
  const variables = Object.entries(clockEnvironment(library, {})).map(([name, value]) => `${name}=${value}`);

  // The setting is overwritten in place with one write, so that it is never missing or partial.
  const clock = new FakeClock((setting) => writeFile(file, settingText(setting), { flag: 'r+' }));
  const program = {
    name: id,
    isRunning: async () => (await currentSandbox().state()).running,
    hasLibrary: async () => (await currentSandbox().hasLoaded(faketimeLibrary)) !== false,
    date: () => runAsRoot(...namespaces.enter(['env', ...variables, 'date', '+%s.%N'])),
  };
  const started = (): Promise<void> => clock.started(Date.now());

  return {
    mount: { source: folder, folder: clockFolder },
    environment: (environment = {}) => clockEnvironment(library, environment),
    change: (change) => clock.change(change),
    starting: started,
    started,
    verify: () => clock.verify(program),
  };
}
