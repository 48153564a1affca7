/**
 * The frames that the simulator and the supervisor exchange. A frame has a type, three numbers, and a payload. The order
 * of each list is that of its enumeration in supervisor/supervisor.h. Times are on the machine's monotonic clock.
 */

export const commands = [
  /** The simulator's thread. The launcher starts a supervisor, which reports that it is ready. */
  'begin',
  /** The seed, the rarity of stalls, and the compute limit in seconds. The payload has bytes for `forwards_file_changes`, `stall_doublings`, and `defers_counting`. */
  'configure',
  /** An address at which threads may lose their turn. */
  'yieldAt',
  /** Enables the event `usedPaths`. The value says whether the programs that start afterwards stop at every use of a path. */
  'reportPaths',
  /** The payload has pairs of a source and a target. The supervisor replies. */
  'mount',
  /**
   * The payload has a real folder, the folder of its overlay's layers, the path at which programs will see it, and an image's
   * `ownersFile` or nothing. The reply is 0 or a negated error number.
   */
  'mountProject',
  /** The payload has the path of a mount. The supervisor replies. */
  'makeReadOnly',
  /** The payload has the path of one overlay, whose files are to be copied only at their first write. The supervisor replies. */
  'deferCopies',

  /** Makes users, owners, and inode numbers virtual. The next five commands need that. */
  'becomeContainer',
  /** The payload has the folder of an overlay's layers. The supervisor replies. */
  'enterImage',
  /** The payload has the `first_credentials` of the programs that start afterwards. */
  'setUser',
  /** The payload has pairs of a path and a text like the reply to `describeFile`. The supervisor replies. */
  'setOwners',
  /** The payload has a path. The reply has the fields of a FileStatus as decimal numbers. */
  'describeFile',
  /** The payload has the paths for the event `sharedUse`. */
  'sharePaths',

  /** The payload has the path of a log file. */
  'follow',
  /** Gives a new file the times of a former one. The payload has the former inode number in 64 bits, and the path. */
  'inheritTimes',
  /** The program's id, its first stream, and its number of arguments. The payload has the words of `become_program`. */
  'start',
  /** A program. The supervisor replies once it has gone. */
  'kill',
  /** A program, and a signal for its first process. */
  'signal',
  /** A program, and whether it is paused. */
  'pause',
  /** A program, and the time. */
  'delayParents',
  /** A program. The reply has a line for each timed wait and each signal timer, with an id, its due time, and its length. */
  'listTimers',
  /** A program. The reply has a `stack_header` and the top of the stack for each of its threads. */
  'listStacks',
  // These four take a stream. `close` adds an error number, and `throttle` a flag.
  'send',
  'shutDown',
  'close',
  'throttle',
  /** A stream, and the one at the other end of its connection. Data then goes there without an event, for as long as it fits. */
  'bypass',
  /** A stream, and the index in `streamStates`. */
  'setStreamState',
  /** A bit for each of the `callKinds` that causes the event `intercepted`. */
  'intercept',
  /** The id of an executable. The payload has its further breakpoints, sorted by offset. */
  'addBreakpoints',
  /** Wakes the threads that `stall` or a breakpoint has suspended. */
  'endStalls',
  /** The time, the time of the simulator's next event, and the wall clock's offset in microseconds. */
  'run',
  /** The payload has a path in the folder of images. The supervisor replies, and after that can only end. */
  'save',
  /** The same, for a supervisor that has had no other command. It replies. */
  'restore',
  /** The launcher replies once the machine has gone. */
  'end',
  // The remaining commands are valid during a forwarded call. SystemCall describes them.
  'readMemory',
  'writeMemory',
  'setArgument',
  'execute',
  'openStream',
  'consume',
  'attachStream',
  'replaceStream',
  'takeStreamError',
  'isStreamOpen',
  'streamInode',
  /** A thread, or 0 for the caller. The reply has a `thread_description`. */
  'describeThread',
  /** A thread of a container. The reply has lines for /proc/PID/status. */
  'describeCredentials',
  /** A thread or 0, the index of a setting, and its value. */
  'changeThreadSetting',
  'return',
  'proceed',
  'wait',
  /** A duration, after which an intercepted call is handled as usual. */
  'stall',
] as const;

export const events = [
  /** The supervisor's process id, the index in `leakCodes`, and the page size. The payload lists the system calls. */
  'ready',
  /**
   * The time, the next time at which a thread can run or -1, and twice the time for which threads ran, plus 1 if a log was
   * written. The payload lists the step's calls.
   */
  'idle',
  /** The time, the program, and the call's number. The payload is a `call_description`. */
  'call',
  /** Like `call`, but before the call is handled. `proceed` then leaves it to its usual handler. */
  'intercepted',
  'reply',
  /** An error number. The payload names the action. */
  'failed',
  /** A program, and the call in which it is blocked, or -1 if it computes, and a yield point for its loop, 0 if there is none, or -1 if it has one. The payload names the process. */
  'hung',
  // The supervisor continues after the remaining events. Each ends with its time, and the first three start with a stream.
  /** The stream of the request that the writer was serving, or 0. */
  'received',
  /** The index in `endings`. */
  'ended',
  /** Whether data waits for the program to read. */
  'congested',
  /** A program and its exit code. */
  'exited',
  /** The payload has absolute paths, separated by null bytes. Each follows the digit of its index in `pathUses`. */
  'usedPaths',
  /** Zero, and an error number or 0. The payload has a line with a feature, and one with the name of a process. */
  'unmodelled',
  /** The index in `sharedUses`, and the offset of a write or -1. The payload has one or two paths. */
  'sharedUse',
  /** A connected TCP stream. The payload has the level, the number, and the value of a valid option, in 32 bits each. */
  'optionSet',
  // These two are out of band, and are answered with `proceed`. See breakpoint-link.ts.
  /** A process with a new executable. The payload has the path. The answer has an id, and the breakpoints as its payload. */
  'executed',
  /**
   * That id, the offset of a breakpoint, and the time. The payload has the program.
   * The answer says whether the breakpoint stays, and how long the thread stalls. With a `go_runtime` as its payload, only the goroutine does.
   */
  'reached',
] as const;

/** See `enum leak` in supervisor/processor.h. */
export const leakCodes = [undefined, 'hardware-random', 'timer-register'] as const;

export const sharedUses = ['changed', 'renamed', 'linked', 'coordinated', 'mapped'] as const;

export const pathUses = ['tested', 'opened', 'listed'] as const;

/** The simulator handles the reads and writes of a forwarded stream itself, and sends data only to make it readable. */
export const streamStates = ['unconnected', 'listening', 'connecting', 'connected', 'forwarded'] as const;

export type StreamState = (typeof streamStates)[number];

/** A program resets a connection by closing it with unread data. */
export const endings = ['shutDown', 'closed', 'reset'] as const;

export type Ending = (typeof endings)[number];
export type Command = (typeof commands)[number];
export type Values = readonly [number?, number?, number?];

export interface Frame {
  readonly type: (typeof events)[number];
  readonly values: readonly [number, number, number];
  /** Valid until the next frame is read. */
  readonly payload: Buffer;
}

/** Memory for frames. Until the code is optimized, a DataView is much faster than the methods of Buffer. */
export class FrameBuffer {
  bytes: Buffer = Buffer.alloc(65_536);
  view = new DataView(this.bytes.buffer);

  reserve(length: number): void {
    if (length <= this.bytes.length) return;
    this.bytes = Buffer.concat([this.bytes], 2 * length);
    this.view = new DataView(this.bytes.buffer, this.bytes.byteOffset);
  }
}

export const headerBytes = 32;

/** Payloads are padded to a multiple of 8 bytes. */
export const frameBytes = (payloadBytes: number): number => headerBytes + Math.ceil(payloadBytes / 8) * 8;

/** Returns the length of the frame. */
export function writeFrame(
  to: FrameBuffer,
  at: number,
  command: Command,
  values: Values,
  payload?: Uint8Array,
): number {
  to.view.setUint32(at, commands.indexOf(command), true);
  to.view.setUint32(at + 4, payload?.length ?? 0, true);
  for (let i = 0; i < 3; i++) to.view.setFloat64(at + 8 + 8 * i, values[i] ?? 0, true);
  if (payload === undefined || payload.length === 0) return headerBytes;
  const length = frameBytes(payload.length);
  // The padding is cleared, because a tape compares whole frames.
  to.view.setFloat64(at + length - 8, 0);
  to.bytes.set(payload, at + headerBytes);
  return length;
}

export const payloadBytesAt = (from: FrameBuffer, at: number): number => from.view.getUint32(at + 4, true);

export const readFrame = (from: FrameBuffer, at: number): Frame => ({
  type: events[from.view.getUint32(at, true)] as Frame['type'],
  values: [
    from.view.getFloat64(at + 8, true),
    from.view.getFloat64(at + 16, true),
    from.view.getFloat64(at + 24, true),
  ],
  payload: from.bytes.subarray(at + headerBytes, at + headerBytes + payloadBytesAt(from, at)),
});

/** Encodes strings for C. */
export const nullTerminated = (...words: readonly string[]): Buffer =>
  Buffer.from(words.map((word) => `${word}\0`).join(''));
