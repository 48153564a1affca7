/** The blocking pipes to a launcher process, which starts one supervisor at a time and ends when this thread does. */
import { spawn } from 'node:child_process';
import { closeSync, existsSync, openSync, readSync, writeSync } from 'node:fs';
import { SpecError } from '../../../harness/diagnostics/bad-input.ts';
import type { Link } from './checkpoint/tape.ts';
import { supervisorExecutable } from './executable.ts';

const startTimeoutMs = 60_000;

/** The descriptors that `open_channel` offers. */
const farEnds = { commands: 100, events: 101 };

export const setUpAdvice =
  'the supervisor needs Linux 5.12 and user namespaces. On Ubuntu, run sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0; in Docker, pass --security-opt with each of seccomp=unconfined, apparmor=unconfined, and systempaths=unconfined; or use --runtime process';

/** The supervisor has exited, and its machine with it. */
export class SupervisorFailed extends Error {}

export class Launcher implements Link {
  readonly #commands: number;
  readonly #events: number;

  /** The launcher gets the folder of images as its standard input, because it cannot reach it by path. */
  constructor(imageFolder: string | undefined) {
    const input = imageFolder === undefined ? 'ignore' : openSync(imageFolder, 'r');
    const launcher = spawn(supervisorExecutable(), { stdio: [input, 'ignore', 'ignore'], env: {} });
    if (input !== 'ignore') closeSync(input);
    launcher.on('error', () => {}).unref();
    const pathOf = (fd: number): string => `/proc/${launcher.pid}/fd/${fd}`;
    const sleeper = new Int32Array(new SharedArrayBuffer(4));
    for (let waitedMs = 0; !existsSync(pathOf(farEnds.events)); waitedMs++) {
      if (waitedMs === startTimeoutMs || !existsSync(pathOf(0))) {
        throw SpecError.unavailable(`cannot start ${supervisorExecutable()}: ${setUpAdvice}`);
      }
      Atomics.wait(sleeper, 0, 0, 1);
    }
    this.#commands = openSync(pathOf(farEnds.commands), 'w');
    this.#events = openSync(pathOf(farEnds.events), 'r');
  }

  write(bytes: Buffer): void {
    for (let at = 0; at < bytes.length; ) at += writeSync(this.#commands, bytes, at, bytes.length - at);
  }

  read(buffer: Buffer, offset: number): number {
    const count = readSync(this.#events, buffer, offset, buffer.length - offset, null);
    if (count === 0) throw new SupervisorFailed('the supervisor of native programs exited unexpectedly');
    return count;
  }

  /** Ends the launcher and all of its processes. */
  close(): void {
    closeSync(this.#commands);
    closeSync(this.#events);
  }
}
