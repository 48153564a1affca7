/** Executes test commands in Docker's containers. */
import { setTimeout as sleep } from 'node:timers/promises';
import {
  type CommandEnding,
  type CommandFile,
  type CommandHost,
  type CommandRequest,
  commandsFolder,
  type RunningCommand,
} from '../../compose/command-runner.ts';
import { linesOf } from '../docker/attached.ts';
import { dockerRequest } from '../docker/engine.ts';
import { podProgramFolder } from '../docker/images.ts';
import { runOnce } from '../docker/run-once.ts';
import { eachFile } from '../docker/tar.ts';
import type { RunningStack } from './running-stack.ts';

/** Docker cannot kill a command. This script kills every process that has the marker in its environment. */
const killScript = `for round in 1 2 3; do for process in /proc/[0-9]*; do
  while IFS= read -r -d '' entry; do [[ $entry == "$1" ]] && kill -9 "\${process#/proc/}"; done < "$process/environ"
done; done 2> /dev/null; true`;

export class DockerCommands implements CommandHost {
  readonly #stack: RunningStack;
  #count = 0;

  constructor(stack: RunningStack) {
    this.#stack = stack;
  }

  async filesOf(id: string): Promise<readonly CommandFile[]> {
    const reading = this.#stack.containerOf(id).getArchive({ path: `${commandsFolder}/.` });
    const archive = await dockerRequest(
      `read the test commands of ${id}`,
      reading.catch((error) => (error.statusCode === 404 ? undefined : Promise.reject(error))),
    );
    return (archive === undefined ? [] : await eachFile(archive))
      .filter(({ type }) => type !== 'directory')
      .map(({ name, type, mode = 0 }) => ({
        name: name.replace(/^\.\//, ''),
        isExecutable: type !== 'file' || (mode & 0o111) !== 0,
      }));
  }

  start(request: CommandRequest): RunningCommand {
    const marker = `FTEST_COMMAND=${++this.#count}`;
    const ended = this.#execute(request, marker);
    return { ended, kill: () => this.#killUntil(ended, request.id, marker) };
  }

  async #execute({ id, command, environment, onLine }: CommandRequest, marker: string): Promise<CommandEnding> {
    const container = this.#stack.containerOf(id);
    const startedAt = async (): Promise<string | undefined> => {
      const { State } = await dockerRequest(`inspect ${id}`, container.inspect());
      return State.Running ? State.StartedAt : undefined;
    };
    const incarnation = await startedAt();
    try {
      const Env = [marker, ...Object.entries(environment).map((pair) => pair.join('='))];
      const exec = await container.exec({ Cmd: [...command], Env, AttachStdout: true, AttachStderr: true });
      let wasPaused = false;
      await linesOf(this.#stack.options.docker, await exec.start({ hijack: true }), (line) => {
        // Docker reports a pause that began just before the start as a failure of the command.
        wasPaused ||= /^OCI runtime exec failed.*paused/.test(line);
        onLine(line);
      });
      let state = await exec.inspect();
      // A command may close its output before it exits.
      for (; state.Running; state = await exec.inspect()) await sleep(50);
      if (state.ExitCode === 0) return 0;
      // Docker may notice a command's death before its container's.
      await sleep(250);
      if (incarnation !== (await startedAt())) return 'killed';
      return wasPaused ? 'not-started' : (state.ExitCode ?? 'not-started');
    } catch (error) {
      const { statusCode } = error as { readonly statusCode?: number };
      // The container is paused or stopped, or it has stopped and Docker has forgotten the command.
      if (statusCode === 409) return 'not-started';
      if (statusCode === 404 || incarnation !== (await startedAt())) return 'killed';
      throw error;
    }
  }

  /** Repeats the kill, because the command may not have started yet and its container may be paused or down. */
  async #killUntil(execution: Promise<unknown>, id: string, marker: string): Promise<void> {
    const { docker, podImage } = this.#stack.options;
    const ended = execution.catch(() => {}).then(() => true);
    for (let attempt = 0; attempt < 10; attempt++) {
      await runOnce(docker, {
        Image: podImage,
        Cmd: [`${podProgramFolder}/bash`, '-c', killScript, 'kill', marker],
        HostConfig: {
          PidMode: `container:${this.#stack.containerOf(id).id}`,
          CapAdd: ['KILL', 'SYS_PTRACE', 'DAC_READ_SEARCH'],
        },
      }).catch(() => {});
      if (await Promise.race([ended, sleep(1000, false, { ref: false })])) return;
    }
  }
}
