/** Builds and starts one run's copy of a stack with Compose, inside pods that ftest has created. */

import { setTimeout as sleep } from 'node:timers/promises';
import type Docker from 'dockerode';
import { RuntimeFailed } from '../../../harness/diagnostics/failures.ts';
import { LogTail, quoteLog } from '../../../harness/results/log-tail.ts';
import type { Announce } from '../../../harness/run/interfaces.ts';
import { displayMs } from '../../../history/display.ts';
import type { Observer } from '../../cluster/observer.ts';
import { runCompose } from '../../compose/command.ts';
import { restartsAfter } from '../../compose/project.ts';
import { describeVoidstar, SdkOutput, voidstarPath } from '../../compose/sdk-output.ts';
import { type Stack, startTimeoutMs } from '../../compose/stack.ts';
import { settleAll, unlessAborted } from '../../interruption.ts';
import type { Labels } from '../../os/labels.ts';
import { addressesOf, type Pod } from '../../pods/pod.ts';
import { fenceRuleset, fenceScript, hasFenceBlocked } from '../../pods/rules.ts';
import { followOutput, hostDefaults } from '../docker/attached.ts';
import { dockerRequest } from '../docker/engine.ts';
import { podProgramFolder } from '../docker/images.ts';
import { projectLabel } from '../docker/leftovers.ts';
import { runOnce } from '../docker/run-once.ts';
import { archiveOfRoots } from './bind-archive.ts';
import { foldersInVolume, outputFolder } from './output-volume.ts';
import { containerName, nameInRun, runProjectOf } from './run-project.ts';

export interface StackOptions {
  readonly docker: Docker;
  readonly podImage: string;
  readonly labels: Labels;
  readonly announce: Announce;
  readonly observer: Observer;
}

const copyTimeoutMs = 600_000;
const inspectEveryMs = 250;
/** The number of lines that are stored from each log if the stack does not start. */
const storedLinesMax = 10_000;

export class RunningStack {
  readonly stack: Stack;
  readonly options: StackOptions;
  /** Warnings for the summary, one sentence each. */
  readonly remarks: string[] = [];
  /** The containers that have a health check. Complete once `up` has resolved. */
  readonly withHealthCheck = new Set<string>();
  readonly fence = new Fence();
  #output: SdkOutput | undefined;

  constructor(stack: Stack, options: StackOptions) {
    this.stack = stack;
    this.options = options;
  }

  /** Available once `up` has resolved. */
  get output(): SdkOutput {
    return this.#output as SdkOutput;
  }

  containerOf(id: string): Docker.Container {
    return this.options.docker.getContainer(containerName(this.options.labels, id));
  }

  /** Starts the stack and waits for its health checks. From then on, Docker no longer restarts its containers. */
  async up(podOf: (id: string) => string, signal: AbortSignal): Promise<void> {
    const { compose, folder, containers } = this.stack;
    const resources = { labels: this.options.labels, podOf, ...(await this.#createVolumes(signal)) };
    const project = runProjectOf(this.stack, resources);
    const done = new AbortController();
    const stopping = AbortSignal.any([signal, done.signal]);
    let hasStarted = false;
    const starting = runCompose(compose, { folder, project }, ['up', '--detach', '--no-build'], stopping).then(() => {
      hasStarted = true;
    });
    const waiting = this.#untilHealthy(() => hasStarted, stopping);
    try {
      await Promise.all([starting, waiting]);
    } catch (error) {
      signal.throwIfAborted();
      throw await this.#startFailure(error as Error);
    } finally {
      done.abort();
      await Promise.allSettled([starting, waiting]);
    }
    const restarting = containers.filter(({ isNode, service }) => isNode && restartsAfter(service, 1));
    await settleAll(restarting.map(({ id }) => this.#disableRestarts(id, signal)));
    await this.#noteInstrumented();
  }

  /** Warns about the containers in which the SDKs prefer Antithesis's own library to the file that ftest reads. */
  async #noteInstrumented(): Promise<void> {
    for (const { id } of this.stack.containers) {
      const found = this.containerOf(id).infoArchive({ path: voidstarPath });
      const isFound = found.then(
        (response) => response.resume(),
        () => false,
      );
      if (!(await dockerRequest(`inspect ${id}`, isFound))) continue;
      this.remarks.push(describeVoidstar(id));
    }
  }

  async #disableRestarts(id: string, signal: AbortSignal): Promise<void> {
    const container = this.containerOf(id);
    const disable = () =>
      dockerRequest(`disable restarts of ${id}`, container.update({ RestartPolicy: { Name: 'no' } }));
    // The update fails if the container exits at that moment.
    await disable().catch(disable).catch(disable);
    // A restart that Docker has already scheduled may still happen.
    while ((await dockerRequest(`inspect ${id}`, container.inspect())).State.Restarting) {
      await sleep(inspectEveryMs, undefined, { signal });
    }
  }

  /** Creates the volumes for copies of bind mounts and for assertions. */
  async #createVolumes(signal: AbortSignal): Promise<{ readonly copies: string; readonly outputVolume: string }> {
    const { docker, podImage, labels, observer } = this.options;
    const [copyVolume, outputVolume] = [nameInRun(labels, 'copies'), nameInRun(labels, 'output')];
    for (const Name of [copyVolume, outputVolume]) {
      await dockerRequest(`create the volume ${Name}`, docker.createVolume({ Name, Labels: labels }));
    }
    const volumeHolder = await dockerRequest(
      'create a container for the volumes',
      docker.createContainer({
        Image: podImage,
        Cmd: ['bash'],
        Labels: labels,
        HostConfig: {
          ...hostDefaults(),
          NetworkMode: 'none',
          Binds: [`${copyVolume}:/copies`, `${outputVolume}:${outputFolder}`],
        },
      }),
    );
    await this.#copyBindMounts(volumeHolder, signal);
    this.#output = new SdkOutput(foldersInVolume(volumeHolder), observer.assertions, () => observer.now());
    for (const { id } of this.stack.containers) await this.#output.open(id, { node: id });
    return { copies: await this.#pathOf(copyVolume), outputVolume };
  }

  async #copyBindMounts(volumeHolder: Docker.Container, signal: AbortSignal): Promise<void> {
    // The upload stays open if its source fails, and Docker locks the container until it ends.
    const failed = new AbortController();
    const archive = archiveOfRoots(this.stack.copied).on('error', (error) => failed.abort(error));
    // tar-stream closes without an error if an entry fails or is shorter than its header says.
    archive.on('close', () => failed.abort(new Error('a file changed or became unreadable while it was being copied')));
    const abortSignal = AbortSignal.any([signal, failed.signal]);
    const copying = unlessAborted(volumeHolder.putArchive(archive, { path: '/copies', abortSignal }), abortSignal);
    await dockerRequest('copy the bind mounts', copying, copyTimeoutMs);
  }

  /**
   * Returns the path by which services mount parts of the volume of copies. A daemon that takes it for a path outside
   * its virtual machine would give them empty folders without an error.
   */
  async #pathOf(volume: string): Promise<string> {
    const { docker, podImage } = this.options;
    const { Mountpoint: path } = await dockerRequest('inspect a volume', docker.getVolume(volume).inspect());
    if (this.stack.copied.length === 0) return path;
    const { code } = await runOnce(docker, {
      Image: podImage,
      Cmd: [`${podProgramFolder}/bash`, '-c', ': > /by-name/probe && [ -e /by-path/probe ]'],
      HostConfig: { Binds: [`${volume}:/by-name`, `${path}:/by-path`] },
    });
    if (code === 0) return path;
    throw new RuntimeFailed(
      `this Docker daemon cannot mount the copies of ${this.stack.copied.join(', ')}: make these bind mounts read-only, or use named volumes`,
    );
  }

  async #inspectAll(): Promise<readonly (readonly [id: string, info: Docker.ContainerInspectInfo])[]> {
    const inspected = this.stack.containers.map(({ id }) =>
      dockerRequest(`inspect ${id}`, this.containerOf(id).inspect()).then(
        (info) => [[id, info] as const],
        // Compose has not created it yet.
        () => [],
      ),
    );
    return (await Promise.all(inspected)).flat();
  }

  /** Inspects the containers of pre_start hooks, which Compose keeps only if they fail. */
  async #inspectHooks(): Promise<readonly (readonly [id: string, info: Docker.ContainerInspectInfo])[]> {
    const { docker, labels } = this.options;
    const filters = { label: [`${projectLabel}=${nameInRun(labels)}`, 'com.docker.compose.hook'] };
    const hooks = await dockerRequest('list containers', docker.listContainers({ all: true, filters }));
    return Promise.all(
      hooks.map(async ({ Id, Labels }) => {
        const id = `${Labels['com.docker.compose.service']}-pre_start`;
        return [id, await dockerRequest(`inspect ${id}`, docker.getContainer(Id).inspect())] as const;
      }),
    );
  }

  /** Waits until Compose has started everything and no health check is pending, and announces what it waits for. */
  async #untilHealthy(hasStarted: () => boolean, signal: AbortSignal): Promise<void> {
    const deadlineMs = performance.now() + startTimeoutMs;
    let pending: readonly string[] = [];
    const oneShots = this.stack.containers.filter(({ isNode, service }) => !isNode && !service.network_mode);
    for (;;) {
      const isLast = hasStarted();
      const all = await this.#inspectAll();
      const awaited = all.flatMap(([id, { State, Config }]) => {
        if (!State.Running || State.Restarting) return [];
        if (!isLast && oneShots.some((each) => each.id === id)) return `${id} to finish`;
        if (State.Health?.Status !== 'starting') return [];
        return `the health check of ${id}, which runs every ${displayMs((Config.Healthcheck?.Interval || 30e9) / 1e6)}`;
      });
      const added = awaited.filter((each) => !pending.includes(each));
      pending = awaited;
      if (isLast && awaited.length === 0) {
        for (const [id, { State }] of all) {
          if (State.Health) this.withHealthCheck.add(id);
          if (State.Running && State.Health?.Status === 'unhealthy')
            this.remarks.push(`${id} was unhealthy at the start.`);
        }
        return;
      }
      for (const step of added) this.options.announce(`waiting for ${step}\n`, () => pending.includes(step));
      if (performance.now() > deadlineMs) {
        throw new RuntimeFailed(`the stack did not start within ${displayMs(startTimeoutMs)}: ${awaited.join('; ')}`);
      }
      await sleep(inspectEveryMs, undefined, { signal });
    }
  }

  /** Stores the logs, and returns an error that starts with the containers that failed, the earliest first. */
  async #startFailure(error: Error): Promise<RuntimeFailed> {
    const { docker, observer } = this.options;
    const failures = new Map<string, string>();
    const all = [...(await this.#inspectAll()), ...(await this.#inspectHooks())];
    all.sort(([, a], [, b]) => a.State.FinishedAt.localeCompare(b.State.FinishedAt));
    for (const [id, { Id, State }] of all) {
      const tail = new LogTail();
      const store = (line: string): void => {
        tail.push(line);
        observer.log(id, line);
      };
      await (await followOutput(docker, docker.getContainer(Id), store, storedLinesMax)).ended;
      const failure = failureIn(State);
      if (failure !== undefined) failures.set(id, `${id} ${failure}. ${quoteLog(tail.lines)}`);
    }
    const suspects = [...failures.keys()].map((id) => id.replace(/-pre_start$/, ''));
    // Compose says that it keeps a failed hook's container, but the run removes it.
    const reported = error.message.replace(/ \(hook container \w+ retained for inspection\)/, '');
    const lines = [...failures.values(), reported, ...(await this.fence.describeBlocked(suspects))];
    return new RuntimeFailed(lines.join('\n').replaceAll(containerName(this.options.labels, ''), ''));
  }
}

function failureIn({
  Running,
  Health,
  ExitCode,
  Error: error,
}: Docker.ContainerInspectInfo['State']): string | undefined {
  if (Running && Health?.Status === 'unhealthy')
    return `is unhealthy: its check printed "${Health.Log.at(-1)?.Output.trim()}"`;
  if (error) return `could not be started: ${error}`;
  return ExitCode === 0 ? undefined : `exited with code ${ExitCode}`;
}

/** Keeps a stack's containers from reaching outside addresses, and reports those that tried. */
class Fence {
  #pods: ReadonlyMap<string, Pod> = new Map();

  /** @param pods all pods of the stack, by the id of their container */
  async applyTo(pods: ReadonlyMap<string, Pod>): Promise<void> {
    const ruleset = fenceRuleset([...pods.values()].flatMap(addressesOf));
    await settleAll([...pods.values()].map((pod) => pod.feed('nft -f -', ruleset)));
    this.#pods = pods;
  }

  /** Returns a sentence about those of these containers whose packets were blocked, or none if there are none. */
  async describeBlocked(ids: readonly string[]): Promise<readonly string[]> {
    const blocked: string[] = [];
    for (const [id, pod] of this.#pods) {
      if (ids.includes(id) && hasFenceBlocked(await pod.run(fenceScript).catch(() => ''))) blocked.push(id);
    }
    if (blocked.length === 0) return [];
    return [
      `ftest blocked connections or name lookups from ${blocked.join(', ')} to the outside of the stack. If they are needed, add --allow-network.`,
    ];
  }
}
