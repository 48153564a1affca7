/** The simulator's side of supervisor/breakpoints.c. */
import type { Link } from './checkpoint/tape.ts';
import {
  events,
  FrameBuffer,
  frameBytes,
  headerBytes,
  payloadBytesAt,
  readFrame,
  type Values,
  writeFrame,
} from './frames.ts';

export interface Breakpoint {
  /** The distance from the executable's entry point. */
  readonly offset: number;
  readonly originalByte: number;
  /** Whether its visits may be counted, or may stall a thread. Otherwise only the first one is reported. */
  readonly isCounted?: boolean;
}

/** A thread's arrival at a breakpoint. */
export interface Visit {
  readonly executableId: number;
  readonly offset: number;
  /** The time on the machine's monotonic clock. */
  readonly monotonicNs: number;
  readonly programId: number;
}

export interface VisitDecision {
  /** Whether further visits are reported. */
  readonly stays: boolean;
  readonly stallNs?: number | undefined;
  /** A `go_runtime`, with which only the goroutine stalls. */
  readonly goRuntime?: Uint8Array | undefined;
}

/** Chooses the breakpoints of a machine. Its methods are called outside the simulation, and must not throw. */
export interface BreakpointOwner {
  /**
   * Returns a number for an executable, and its breakpoints.
   *
   * @param place The path under which this process can open the file.
   */
  executed(path: string, place: string): { readonly id: number; readonly breakpoints: readonly Breakpoint[] };
  reached(visit: Visit): VisitDecision;
}

export const noBreakpoints: BreakpointOwner = {
  executed: () => ({ id: 0, breakpoints: [] }),
  reached: () => ({ stays: false }),
};

/** The size of `struct breakpoint`. */
const breakpointBytes = 8;

function sortedByOffset(all: readonly Breakpoint[]): readonly Breakpoint[] {
  // The thousands of function coverage already are.
  if (all.every(({ offset }, index) => index === 0 || all[index - 1]!.offset < offset)) return all;
  return [...new Map(all.map((each) => [each.offset, each])).values()].sort((a, b) => a.offset - b.offset);
}

/** If several breakpoints have the same offset, the last one counts. */
export function encodeBreakpoints(all: readonly Breakpoint[]): Uint8Array {
  const breakpoints = sortedByOffset(all);
  const view = new DataView(new ArrayBuffer(breakpoints.length * breakpointBytes));
  breakpoints.forEach(({ offset, originalByte, isCounted }, index) => {
    view.setInt32(index * breakpointBytes, offset, true);
    view.setUint8(index * breakpointBytes + 4, originalByte);
    view.setUint8(index * breakpointBytes + 5, isCounted ? 1 : 0);
  });
  return new Uint8Array(view.buffer);
}

const questionTypes = [events.indexOf('executed'), events.indexOf('reached')];
const scratch = new FrameBuffer();

/**
 * Answers the supervisor's out-of-band questions, and hides them from its reader, which may be a tape. A question can only be
 * the first frame after a write, and nothing follows it until it has an answer.
 */
export class BreakpointLink implements Link {
  readonly #link: Link;
  readonly #owner: BreakpointOwner;
  readonly #machine: { readonly root: string };
  #hasJustWritten = false;

  constructor(link: Link, owner: BreakpointOwner, machine: { readonly root: string }) {
    this.#link = link;
    this.#owner = owner;
    this.#machine = machine;
  }

  write(bytes: Buffer): void {
    this.#link.write(bytes);
    this.#hasJustWritten = true;
  }

  read(buffer: Buffer, offset: number, needed: number): number {
    for (;;) {
      const count = this.#link.read(buffer, offset, needed);
      this.#hasJustWritten &&= questionTypes.includes(buffer[offset]!);
      if (!this.#hasJustWritten) return count;
      this.#readRest(buffer.copy(scratch.bytes, 0, offset, offset + count));
      this.#answer();
    }
  }

  #readRest(start: number): void {
    for (let end = start; end < headerBytes || end < headerBytes + payloadBytesAt(scratch, 0); )
      end += this.#link.read(scratch.bytes, end, 1);
  }

  #answer(): void {
    const { type, values, payload } = readFrame(scratch, 0);
    if (type === 'reached') {
      const [executableId, offset, monotonicNs] = values;
      const programId = payload.readDoubleLE(0);
      const { stays, stallNs, goRuntime } = this.#owner.reached({ executableId, offset, monotonicNs, programId });
      this.#send([Number(stays), stallNs ?? 0], goRuntime);
    } else {
      const place = `${this.#machine.root}/proc/${values[0]}/exe`;
      const { id, breakpoints } = this.#owner.executed(payload.toString(), place);
      this.#send([id], encodeBreakpoints(breakpoints));
    }
  }

  #send(values: Values, payload?: Uint8Array): void {
    scratch.reserve(frameBytes(payload?.length ?? 0));
    this.#link.write(scratch.bytes.subarray(0, writeFrame(scratch, 0, 'proceed', values, payload)));
  }
}
