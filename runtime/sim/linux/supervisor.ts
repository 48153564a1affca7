/**
 * A blocking connection to the supervisor of one machine. Its launcher process is kept for later machines, and ends
 * when this thread does.
 */

import { readlinkSync } from 'node:fs';
import { basename } from 'node:path';
import { getSystemErrorName } from 'node:util';
import { SpecError } from '../../../harness/diagnostics/bad-input.ts';
import type { Leak } from '../../../harness/systems/native-leaks.ts';
import { BreakpointLink, noBreakpoints } from './breakpoint-link.ts';
import type { Link, Tape } from './checkpoint/tape.ts';
import { tapes } from './checkpoint/taped-files.ts';
import {
  type Command,
  type Frame,
  FrameBuffer,
  frameBytes,
  headerBytes,
  leakCodes,
  nullTerminated,
  payloadBytesAt,
  readFrame,
  type Values,
  writeFrame,
} from './frames.ts';
import { Launcher, SupervisorFailed, setUpAdvice } from './launcher.ts';

const idle: Supervisor[] = [];

/** The name of each system call by its number. */
export const callNames: string[] = [];

export class Supervisor {
  /** The machine's root folder, as this process reaches it. */
  root = '';
  leak: Leak | undefined;
  /** The size of a page under the real kernel. */
  pageBytes = 0;
  /** The link without any tape. */
  pipes: Link;
  readonly #launcher: Launcher;
  readonly #imageFolder: string | undefined;
  #link: Link;
  readonly #outgoing = new FrameBuffer();
  #outgoingEnd = 0;
  readonly #incoming = new FrameBuffer();
  #incomingStart = 0;
  #incomingEnd = 0;
  #isReady = false;
  #isDiscarded = false;

  /** Returns a supervisor with an empty machine. Throws a SpecError if this system does not allow one. */
  static acquire(imageFolder?: string, breakpoints = noBreakpoints): Supervisor {
    while (imageFolder !== undefined && idle[0] !== undefined && idle[0].#imageFolder !== imageFolder)
      idle.shift()?.discard();
    const supervisor = idle.shift() ?? new Supervisor(imageFolder);
    supervisor.pipes = new BreakpointLink(supervisor.#launcher, breakpoints, supervisor);
    supervisor.#link = supervisor.pipes;
    try {
      supervisor.#begin();
      return supervisor;
    } catch (error) {
      supervisor.discard();
      throw error;
    }
  }

  private constructor(imageFolder: string | undefined) {
    this.pipes = this.#link = this.#launcher = new Launcher(imageFolder);
    this.#imageFolder = imageFolder;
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
    const failure =
      frame.values[0] === 0 ? frame.payload : `${frame.payload} (${getSystemErrorName(-frame.values[0])})`;
    if (this.#isReady) throw new SupervisorFailed(`the supervisor could not ${failure}`);
    throw SpecError.unavailable(
      `the simulator cannot run native programs here, because it may not ${failure}: ${setUpAdvice}`,
    );
  }

  /** Sends the queued commands. The supervisor must be waiting for them. */
  flush(): void {
    if (this.#isDiscarded) throw new SupervisorFailed('the supervisor of native programs has ended');
    this.#link.write(this.#outgoing.bytes.subarray(0, this.#outgoingEnd));
    this.#outgoingEnd = 0;
  }

  /** Routes the frames and the accesses to the machine's files through a tape, until `save` or `restore`. */
  useTape(tape: Tape): void {
    this.#link = tape;
    tapes.set(this.root, tape);
  }

  /** Writes an image, and replaces the machine with an empty one, which has another `root`. */
  save(image: string): void {
    this.#beforeQueuedCommands(() => {
      this.#request('save', nullTerminated(image));
      this.#request('end');
      this.#begin();
    });
  }

  /** Fills the empty machine from an image. */
  restore(image: string): void {
    this.#beforeQueuedCommands(() => this.#request('restore', nullTerminated(image)));
  }

  /** Destroys the machine, and keeps the launcher. The supervisor must be between two steps. */
  release(): void {
    if (this.#isDiscarded) return;
    this.#removeTape();
    this.#outgoingEnd = this.#incomingStart = this.#incomingEnd = 0;
    this.#isReady = false;
    this.#request('end');
    idle.push(this);
  }

  /** Ends the launcher and all of its processes. */
  discard(): void {
    this.#removeTape();
    if (!this.#isDiscarded) this.#launcher.close();
    this.#isDiscarded = true;
  }

  #begin(): void {
    this.send('begin', [Number(basename(readlinkSync('/proc/thread-self')))]);
    this.flush();
    const { values, payload } = this.receive();
    this.root = `/proc/${values[0]}/root`;
    this.leak = leakCodes[values[1]];
    this.pageBytes = values[2];
    this.#isReady = true;
    if (callNames.length > 0) return;
    for (const [, name = '', number] of payload.toString().matchAll(/(\w+) (\d+)/g)) callNames[Number(number)] = name;
  }

  #request(command: Command, payload?: Uint8Array): void {
    this.send(command, [], payload);
    this.flush();
    this.receive();
  }

  #removeTape(): void {
    this.#link = this.pipes;
    tapes.delete(this.root);
  }

  #beforeQueuedCommands(work: () => void): void {
    const queued = Buffer.from(this.#outgoing.bytes.subarray(0, this.#outgoingEnd));
    this.#outgoingEnd = 0;
    this.#removeTape();
    try {
      work();
    } catch (error) {
      this.discard();
      throw error;
    }
    this.#outgoingEnd = queued.copy(this.#outgoing.bytes);
  }

  #fill(bytes: number): void {
    const end = this.#incomingStart + bytes;
    this.#incoming.reserve(end);
    while (this.#incomingEnd < end)
      this.#incomingEnd += this.#link.read(this.#incoming.bytes, this.#incomingEnd, end - this.#incomingEnd);
  }
}
