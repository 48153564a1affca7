/**
 * A blocking connection to the supervisor of one machine. Its launcher process is kept for later machines, and ends
 * when this thread does.
 */
import { spawn } from 'node:child_process';
import { closeSync, existsSync, openSync, readlinkSync, readSync, writeSync } from 'node:fs';
import { basename } from 'node:path';
import { getSystemErrorName } from 'node:util';
import { SpecError } from '../../../harness/spec/spec.ts';
import { supervisorExecutable } from './executable.ts';
import {
  type Command,
  type Frame,
  FrameBuffer,
  frameBytes,
  headerBytes,
  payloadBytesAt,
  readFrame,
  type Values,
  writeFrame,
} from './frames.ts';

const startTimeoutMs = 60_000;

/** The descriptors that `open_channel` offers. */
const farEnds = { commands: 100, events: 101 };

export const setUpAdvice =
  'the supervisor needs Linux 5.12 and user namespaces. On Ubuntu, run sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0; in Docker, pass --security-opt with each of seccomp=unconfined, apparmor=unconfined, and systempaths=unconfined; or use --runtime process';

const idle: Supervisor[] = [];

/** The name of each system call by its number. */
export const callNames: string[] = [];

export class Supervisor {
  /** The machine's root folder, as this process reaches it. */
  root = '';
  readonly #commands: number;
  readonly #events: number;
  readonly #outgoing = new FrameBuffer();
  #outgoingEnd = 0;
  readonly #incoming = new FrameBuffer();
  #incomingStart = 0;
  #incomingEnd = 0;
  #isReady = false;

  /** Returns a supervisor with an empty machine. Throws a SpecError if this system does not allow one. */
  static acquire(): Supervisor {
    const supervisor = idle.shift() ?? new Supervisor();
    try {
      supervisor.send('begin', [Number(basename(readlinkSync('/proc/thread-self')))]);
      supervisor.flush();
      const { values, payload } = supervisor.receive();
      supervisor.root = `/proc/${values[0]}/root`;
      supervisor.#isReady = true;
      if (callNames.length > 0) return supervisor;
      for (const [, name = '', number] of payload.toString().matchAll(/(\w+) (\d+)/g)) callNames[Number(number)] = name;
      return supervisor;
    } catch (error) {
      supervisor.discard();
      throw error;
    }
  }

  private constructor() {
    const launcher = spawn(supervisorExecutable(), { stdio: 'ignore', env: {} });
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

  get hasQueuedCommands(): boolean {
    return this.#outgoingEnd > 0;
  }

  /** Queues a command, which is sent at the next `flush`. */
  send(command: Command, values: Values = [], payload?: Uint8Array): void {
    this.#outgoing.reserve(this.#outgoingEnd + frameBytes(payload?.length ?? 0));
    this.#outgoingEnd += writeFrame(this.#outgoing, this.#outgoingEnd, command, values, payload);
  }

  /** Waits for the next event. */
  receive(): Frame {
    if (this.#incomingStart === this.#incomingEnd) this.#incomingStart = this.#incomingEnd = 0;
    this.#fill(headerBytes);
    const length = frameBytes(payloadBytesAt(this.#incoming, this.#incomingStart));
    this.#fill(length);
    const frame = readFrame(this.#incoming, this.#incomingStart);
    this.#incomingStart += length;
    if (frame.type !== 'failed') return frame;
    const failure = `${frame.payload} (${getSystemErrorName(-frame.values[0] || -1)})`;
    if (this.#isReady) throw new Error(`the supervisor could not ${failure}`);
    throw SpecError.unavailable(
      `the simulator cannot run native programs here, because it may not ${failure}: ${setUpAdvice}`,
    );
  }

  /** Sends the queued commands. The supervisor must be waiting for them. */
  flush(): void {
    for (let at = 0; at < this.#outgoingEnd; ) {
      at += writeSync(this.#commands, this.#outgoing.bytes, at, this.#outgoingEnd - at);
    }
    this.#outgoingEnd = 0;
  }

  /** Destroys the machine, and keeps the launcher. The supervisor must be between two steps. */
  release(): void {
    this.#outgoingEnd = 0;
    this.#isReady = false;
    this.send('end');
    this.flush();
    this.receive();
    idle.push(this);
  }

  /** Ends the launcher and all of its processes. */
  discard(): void {
    closeSync(this.#commands);
    closeSync(this.#events);
  }

  #fill(bytes: number): void {
    this.#incoming.reserve(this.#incomingStart + bytes);
    while (this.#incomingEnd - this.#incomingStart < bytes) {
      const buffer = this.#incoming.bytes;
      const count = readSync(this.#events, buffer, this.#incomingEnd, buffer.length - this.#incomingEnd, null);
      if (count === 0) throw new Error('the supervisor of native programs exited unexpectedly');
      this.#incomingEnd += count;
    }
  }
}
