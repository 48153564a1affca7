/** Finds the runtimes and faults that work on this machine, and the programs that are missing. */

import { execFile } from 'node:child_process';
import { release } from 'node:os';
import { promisify } from 'node:util';
import { BadInput } from '../../harness/diagnostics/bad-input.ts';
import { unknownName } from '../../harness/diagnostics/did-you-mean.ts';
import type { Runtime } from '../../harness/run/interfaces.ts';
import type { Registry } from '../../harness/run/resolved-test.ts';
import type { FaultName } from '../../harness/spec/fault.ts';
import type { RuntimeName } from '../../harness/spec/spec.ts';
import { type Leak, leaks } from '../../harness/systems/native-leaks.ts';
import { installInstructions, type ServerDefinition } from '../../harness/systems/server-definition.ts';
import type { OfKind, RegisteredSystem } from '../../harness/systems/target-kind.ts';
import { firstPlan, runtimesFor } from '../../harness/systems/validate-target.ts';
import { nemeses } from '../../nemesis/index.ts';
import { findCompose } from '../../runtime/compose/command.ts';
import { faketimePackage, findLibfaketime, findProgram } from '../../runtime/installed.ts';
import { isRoot } from '../../runtime/os/root.ts';
import { connectEngine, DockerForbidden } from '../../runtime/real/docker/engine.ts';
import { ensurePodImage, podBaseImage, podPrograms } from '../../runtime/real/docker/images.ts';
import { probeKernel } from '../../runtime/real/docker/pod.ts';
import { missingDiskPrerequisite } from '../../runtime/real/fuse-disk/prerequisites.ts';
import type { Kernel } from '../../runtime/real/kernel-pods/kernel.ts';
import { missingNamespacePrerequisite, namespaceAlternatives } from '../../runtime/real/namespace/prerequisites.ts';
import { probeKernel as probeLocalKernel } from '../../runtime/real/namespace/runtime.ts';
import { probeSupervisor } from '../../runtime/sim/linux/probe.ts';
import { type NodeSupport, nodeSupportOf } from '../../runtime/sim/nodejs/node-support.ts';
import { findConfig } from '../config/config.ts';
import { createRegistry, fullTargetName } from '../registry.ts';

/** A program or kernel feature that a runtime needs or can use. */
export interface Prerequisite {
  readonly name: string;
  /** Its version or path, or null if it is missing. */
  readonly found: string | null;
  /** The consequence if it is missing, and the remedy. */
  readonly otherwise: string;
}

/** For each runtime and third-party system, the reason why it cannot run a nemesis, or null if it can. */
export interface NemesisRow {
  readonly nemesis: string;
  readonly refusals: Readonly<Record<string, string | null>>;
}

export interface Machine {
  readonly general: readonly Prerequisite[];
  /** The programs that each third-party system needs. */
  readonly bySystem: ReadonlyMap<string, readonly Prerequisite[]>;
  readonly faults: readonly NemesisRow[];
  /** The runtimes that work on this machine. */
  readonly runtimes: readonly RuntimeName[];
  /** Whether the simulator can run programs on this release of Node.js. */
  readonly nodeSupport: NodeSupport;
  /** Present if a target was named. */
  readonly target?: TargetSupport;
}

export interface TargetSupport {
  readonly name: string;
  /** The runtimes that can host the target in principle. */
  readonly runtimes: readonly RuntimeName[];
  /** The image that Docker pulls for it, if it is not built on this machine. */
  readonly image?: string;
  /** The local programs that it needs. `otherwise` has the instructions for installing each. */
  readonly programs: readonly Prerequisite[];
  /** The refusals of those runtimes that work on this machine. */
  readonly faults: readonly NemesisRow[];
}

/** Throws a BadInput if `targetName` is given and unknown. */
export async function inspectMachine(config: string | undefined, targetName?: string): Promise<Machine> {
  const registry = createRegistry({ custom: (await findConfig(config)) ?? {} });
  const system = targetName === undefined ? undefined : registry.targets.get(fullTargetName(targetName));
  if (targetName !== undefined && system === undefined) {
    throw BadInput.unknownName(unknownName('target', targetName, registry.targets.keys()));
  }
  const tools = process.platform === 'linux' ? [...Object.entries(podPrograms), ['ldd', 'libc-bin'] as const] : [];
  const programs = await Promise.all(tools.map(findPodProgram));
  const docker = await findDocker();
  const namespaces = await findNamespaces();
  const pods = docker.found === null ? undefined : await probeDockersKernel();
  const kernel = pods?.kernel ?? namespaces.kernel;
  const prerequisites = [
    { name: 'node', found: process.versions.node, otherwise: '' },
    docker,
    ...(pods?.failure === undefined ? [] : [pods.failure]),
    await findDockerCompose(),
    namespaces.finding,
    ...programs,
    ...(kernel === undefined ? [] : kernelPrerequisites(kernel)),
    {
      name: 'libfaketime',
      found: findLibfaketime() ?? null,
      otherwise: `needed for clock faults in third-party systems: apt-get install ${faketimePackage}`,
    },
    findDisks(),
    { name: 'kernel', found: release(), otherwise: '' },
  ];
  const isDockerUsable = prerequisites.every(
    ({ found, name }) =>
      found !== null || optionalForDocker.includes(name) || programs.some((each) => each.name === name),
  );
  const runtimes: RuntimeName[] = ['sim', 'process'];
  if (isDockerUsable) runtimes.push('docker');
  if (namespaces.kernel !== undefined) runtimes.push('namespace');
  const loaded = new Map<RuntimeName, Runtime>();
  for (const name of [...runtimes, 'external' as const]) loaded.set(name, await registry.runtimes.get(name)!());
  const columnsOf = (each: RegisteredSystem): readonly RuntimeColumn[] =>
    runtimesFor(each).flatMap((name) => (loaded.has(name) ? [[name, loaded.get(name)!, each] as const] : []));
  // Each runtime gets a column, and so does each third-party system, in its preferred available runtime.
  const faults = refusalsByNemesis([
    ...runtimes.map((name): RuntimeColumn => [name, loaded.get(name)!]),
    ...serverTargets(registry).flatMap((each) =>
      columnsOf(each)
        .slice(0, 1)
        .map(([, runtime]): RuntimeColumn => [each.name, runtime, each]),
    ),
  ]);
  const source = system?.kind === 'server' ? firstPlan(system).image : undefined;
  const target = system && {
    name: system.name,
    runtimes: runtimesFor(system),
    ...(source && 'image' in source && { image: source.image }),
    programs: system.kind === 'server' ? findPrograms(system) : [],
    faults: refusalsByNemesis(columnsOf(system)),
  };
  const general = [...prerequisites, ...findSupervisor(), ...findOptionPrograms()];
  const bySystem = new Map(
    serverTargets(registry).map((system) => [
      system.name,
      findPrograms(system).map((each) => withSystemName(each, system.name)),
    ]),
  );
  return { general, bySystem, faults, runtimes, nodeSupport: nodeSupportOf(), ...(target && { target }) };
}

/** Containers work without these, although some faults and the namespace runtime do not. */
const optionalForDocker: readonly string[] = [
  'compose',
  'namespaces',
  'kernel: numgen',
  'kernel: tbf',
  'kernel: redirect',
  'kernel: netem',
  'libfaketime',
  'disks',
];

const serverTargets = (registry: Registry): readonly OfKind<'server'>[] =>
  [...registry.targets.values()].filter((system) => system.kind === 'server');

/** Finds the local programs from which a system's image is built. */
function findPrograms(system: ServerDefinition): readonly Prerequisite[] {
  const { image } = firstPlan(system);
  if (image === undefined || !('programs' in image)) return [];
  return image.programs.map((program) => ({
    name: program.name,
    found: findProgram(program.name) ?? null,
    otherwise: installInstructions(program),
  }));
}

/** Names the system in the finding for one of its programs. */
const withSystemName = ({ name, found, otherwise }: Prerequisite, system: string): Prerequisite => ({
  name: `${system}: ${name}`,
  found,
  otherwise: `the target ${system} needs its image or this program: ${otherwise}`,
});

/** Finds the programs that single options need. Each is in the Debian package of the same name. */
const findOptionPrograms = (): readonly Prerequisite[] =>
  Object.entries({ openssl: '--tls', haproxy: '--balance haproxy without its image' }).map(([name, option]) => ({
    name,
    found: findProgram(name) ?? null,
    otherwise: `needed for ${option}: apt-get install ${name}`,
  }));

const describeLeak = (leak: Leak): Prerequisite => ({
  name: leaks[leak].missingFeature,
  found: null,
  otherwise: `${leaks[leak].description}, so a simulated native program that uses it may not repeat`,
});

function findSupervisor(): readonly Prerequisite[] {
  const name = 'supervisor';
  try {
    const { leak } = probeSupervisor();
    const supervisor = { name, found: isRoot() ? 'there' : 'there, even without root', otherwise: '' };
    return leak === undefined ? [supervisor] : [supervisor, describeLeak(leak)];
  } catch (error) {
    return [{ name, found: null, otherwise: (error as Error).message }];
  }
}

function findDisks(): Prerequisite {
  const name = 'disks';
  const missing = missingDiskPrerequisite();
  if (missing === undefined) return { name, found: 'there', otherwise: '' };
  return { name, found: null, otherwise: `disk faults in third-party systems need ${missing}` };
}

async function findDocker(): Promise<Prerequisite> {
  const otherwise = 'install Docker and start it; --runtime docker and --compose need it';
  try {
    return { name: 'docker', found: (await connectEngine()).version, otherwise };
  } catch (error) {
    return { name: 'docker', found: null, otherwise: error instanceof DockerForbidden ? error.message : otherwise };
  }
}

const findDockerCompose = (): Promise<Prerequisite> =>
  findCompose().then(
    ({ version }) => ({ name: 'compose', found: version, otherwise: '' }),
    ({ message }) => ({ name: 'compose', found: null, otherwise: message }),
  );

/** Checks whether namespaces work, and if so, which kernel features they have. */
async function findNamespaces(): Promise<{ readonly finding: Prerequisite; readonly kernel?: Kernel }> {
  const name = 'namespaces';
  const missing = missingNamespacePrerequisite();
  const unavailable = (reason: string) => ({
    finding: {
      name,
      found: null,
      otherwise: `--runtime namespace is unavailable: ${reason}; ${namespaceAlternatives}`,
    },
  });
  if (missing !== undefined) return unavailable(`it needs ${missing}`);
  try {
    const kernel = await probeLocalKernel();
    return { finding: { name, found: isRoot() ? 'there' : 'there, even without root', otherwise: '' }, kernel };
  } catch (error) {
    return unavailable((error as Error).message);
  }
}

const gnuTools: readonly string[] = ['bash', 'tail', 'ldd'];

async function findPodProgram([name, debianPackage]: readonly [string, string]): Promise<Prerequisite> {
  const otherwise = `without it, Docker must download ${podBaseImage} once: apt-get install ${debianPackage}`;
  const path = findProgram(name);
  if (path === undefined) return { name, found: null, otherwise };
  // Only the GNU tools have a version flag.
  const flag = gnuTools.includes(name) ? '--version' : '-V';
  const { stdout } = await promisify(execFile)(path, [flag]).catch(() => ({ stdout: path }));
  return { name, found: (stdout.split('\n')[0] as string).trim(), otherwise };
}

const kernelFeatureUses: Readonly<Record<keyof Kernel, string>> = {
  nftables: 'needed for partitions in containers and namespaces',
  numgen: 'needed for packet loss in containers and namespaces',
  tbf: 'needed for rate limits in containers and namespaces',
  redirect: 'needed for delays in third-party systems',
  netem: 'not needed, because ftest implements delays itself',
};

async function probeDockersKernel(): Promise<{ readonly kernel?: Kernel; readonly failure?: Prerequisite }> {
  try {
    const engine = await connectEngine();
    return { kernel: await probeKernel(engine, await ensurePodImage(engine.docker)) };
  } catch (error) {
    const otherwise = `needed for --runtime docker, but ${(error as Error).message}`;
    return { failure: { name: 'pod image', found: null, otherwise } };
  }
}

const kernelPrerequisites = (kernel: Kernel): readonly Prerequisite[] =>
  Object.entries(kernelFeatureUses).map(([name, otherwise]) => {
    const problem = kernel[name as keyof Kernel];
    return { name: `kernel: ${name}`, found: problem === undefined ? 'there' : null, otherwise };
  });

type RuntimeColumn = readonly [column: string, runtime: Runtime, system?: RegisteredSystem];

function refusalsByNemesis(columns: readonly RuntimeColumn[]): readonly NemesisRow[] {
  const triggers = columns.map(([host, runtime, system]) => {
    // Every runtime supports a server's triggers on its log.
    if (system?.kind === 'server') return [host, null] as const;
    const targetRefusal = system === undefined || system.kind === 'state-machine' ? null : 'it has no triggers';
    return [host, runtime.refusesTriggers ?? targetRefusal] as const;
  });
  return [
    ...[...nemeses.values()].map(({ name, faults }) => ({
      nemesis: name,
      refusals: Object.fromEntries(columns.map(([host, runtime, system]) => [host, refusal(runtime, faults, system)])),
    })),
    { nemesis: 'any, at a moment', refusals: Object.fromEntries(triggers) },
  ];
}

const refusal = (runtime: Runtime, faults: readonly FaultName[], system?: RegisteredSystem): string | null =>
  faults.map((fault) => runtime.refuses(fault, system)).find((reason) => reason !== undefined) ?? null;
