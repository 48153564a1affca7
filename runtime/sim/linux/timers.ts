/** The timer descriptors of native programs (timerfd_create(2)). The supervisor has the timers that send signals. */
import { initialUptimeNs } from '../machine/facts.ts';
import type { ProgramTimer } from '../machine/incarnation.ts';
import { wallOffsetUs } from '../machine/wall-clock.ts';
import type { Stream } from './kernel.ts';
import type { CallHandlers, NativeProgram } from './program.ts';
import { descriptorFlags } from './sockets/socket.ts';
import { failure, type Outcome, type SystemCall } from './system-call.ts';

const clocks = { wall: 0, monotonic: 1, boot: 7 };
const privilegedClocks = [8, 9];
const flags = { absolute: 1, cancelOnSet: 2, all: 3 };
const counterBytes = 8;

/** A later expiry is beyond any run, and is not scheduled. */
const delayNsMax = 2 ** 52;

const timespecOf = (ns: number): readonly number[] => [Math.floor(ns / 1e9), ns % 1e9];

const isValidTimespec = (seconds: number, ns: number): boolean => seconds >= 0 && ns >= 0 && ns < 1e9;

/** An event only makes the descriptor readable. Its expirations are counted when it is read. */
class TimerDescriptor implements Stream {
  readonly owner: NativeProgram;
  readonly id: number;
  readonly #isWallClock: boolean;
  /** The first expiry that has not been read, on the monotonic clock. Undefined if the timer is disarmed. */
  #dueNs: number | undefined;
  #intervalNs = 0;
  #setAtNs = 0;
  /** The wall clock's offset for which `dueNs` is right, if the timer is set to a wall time. */
  #wallOffsetUs: number | undefined;
  #cancelsOnJump = false;
  #isCancelled = false;
  #isReadable = false;
  /** Identifies the latest event. Earlier ones are ignored. */
  #lastEvent = 0;

  constructor(owner: NativeProgram, isWallClock: boolean) {
    this.owner = owner;
    this.id = owner.kernel.allocateIds();
    this.#isWallClock = isWallClock;
    owner.kernel.streams.set(this.id, this);
  }

  /** The interval and the remaining time, as the words of an `itimerspec`. */
  get setting(): readonly number[] {
    const nextNs = (this.#dueNs ?? 0) + this.#expirations * this.#intervalNs;
    return [this.#intervalNs, Math.max(0, nextNs - this.owner.kernel.monotonicNs)].flatMap(timespecOf);
  }

  get timer(): ProgramTimer | undefined {
    if (this.#dueNs === undefined) return undefined;
    const leftNs = this.#dueNs - this.owner.kernel.monotonicNs;
    return { id: `timerfd ${this.id}`, leftNs, lengthNs: this.#intervalNs || this.#dueNs - this.#setAtNs };
  }

  get #expirations(): number {
    if (this.#dueNs === undefined) return 0;
    const lateNs = this.owner.kernel.monotonicNs - this.#dueNs;
    // The wall clock may have gone back since the expiry.
    if (lateNs < 0) return Number(this.#isReadable && !this.#isCancelled);
    return this.#intervalNs === 0 ? 1 : 1 + Math.floor(lateNs / this.#intervalNs);
  }

  set(call: SystemCall): Outcome {
    if (call.args[2] === 0) return failure('EFAULT');
    const [intervalS = 0, intervalNs = 0, seconds = 0, ns = 0] = call.readWords(call.args[2], 4);
    const isValid = isValidTimespec(intervalS, intervalNs) && isValidTimespec(seconds, ns);
    if (!isValid || call.int(1) & ~flags.all) return failure('EINVAL');
    call.writeWords(call.args[3], this.setting);
    const isAbsolute = (call.int(1) & flags.absolute) !== 0;
    this.#wallOffsetUs = isAbsolute && this.#isWallClock ? wallOffsetUs(this.owner) : undefined;
    this.#cancelsOnJump = (call.int(1) & flags.cancelOnSet) !== 0;
    this.#setAtNs = this.owner.kernel.monotonicNs;
    this.#intervalNs = intervalS * 1e9 + intervalNs;
    this.#dueNs = seconds + ns === 0 ? undefined : this.#monotonicNsOf(seconds, isAbsolute) + ns;
    this.#restart(call);
    return 0;
  }

  read(call: SystemCall, address: number, length: number): Outcome {
    if (length < counterBytes) return failure('EINVAL');
    const [count, wasCancelled] = [this.#expirations, this.#isCancelled];
    if (count === 0 && !wasCancelled) return failure('EAGAIN');
    if (count > 0)
      this.#dueNs = this.#intervalNs === 0 ? undefined : (this.#dueNs as number) + count * this.#intervalNs;
    this.#restart(call);
    return wasCancelled ? failure('ECANCELED') : call.writeWords(address, [count]) + counterBytes;
  }

  clockChanged(): void {
    const offsetUs = wallOffsetUs(this.owner);
    if (this.#wallOffsetUs !== undefined && this.#wallOffsetUs !== offsetUs) {
      if (this.#dueNs !== undefined) this.#dueNs -= 1000 * (offsetUs - this.#wallOffsetUs);
      this.#wallOffsetUs = offsetUs;
      this.#isCancelled = this.#cancelsOnJump;
    }
    this.#schedule();
  }

  ended(): void {
    this.#lastEvent++;
  }

  #monotonicNsOf(seconds: number, isAbsolute: boolean): number {
    // A wall time in nanoseconds would not be a safe integer.
    if (this.#wallOffsetUs !== undefined) return 1000 * (seconds * 1e6 - this.#wallOffsetUs) + initialUptimeNs;
    return seconds * 1e9 + (isAbsolute ? 0 : this.owner.kernel.monotonicNs);
  }

  #restart(call: SystemCall): void {
    if (this.#isReadable) call.consume();
    this.#isReadable = this.#isCancelled = false;
    this.#schedule();
  }

  #schedule(): void {
    const { kernel, machine, now } = this.owner;
    const event = ++this.#lastEvent;
    if (this.#isReadable) return;
    if (this.#isCancelled || this.#expirations > 0) {
      this.#isReadable = true;
      kernel.send('send', [this.id], Buffer.of(0));
    } else if (this.#dueNs !== undefined && this.#dueNs - kernel.monotonicNs < delayNsMax) {
      this.owner.after(machine.clock.whenMonotonic(this.#dueNs - initialUptimeNs, now) - now, () => {
        if (event === this.#lastEvent) this.#schedule();
      });
    }
  }
}

function create(call: SystemCall, program: NativeProgram): Outcome {
  const clock = call.int(0);
  if (privilegedClocks.includes(clock)) return failure('EPERM');
  if (!Object.values(clocks).includes(clock) || call.int(1) & ~descriptorFlags.all) return failure('EINVAL');
  return call.openStream(new TimerDescriptor(program, clock === clocks.wall).id, call.int(1), 'forwarded');
}

/** @param otherwise The outcome for any other descriptor. */
const onTimer =
  (handle: (call: SystemCall, timer: TimerDescriptor) => Outcome, otherwise?: Outcome): CallHandlers[string] =>
  (call, { kernel }) => {
    const stream = kernel.streams.get(call.descriptor.stream);
    return stream instanceof TimerDescriptor ? handle(call, stream) : otherwise;
  };

export const timerCalls: CallHandlers = {
  timerfd_create: create,
  timerfd_settime: onTimer((call, timer) => timer.set(call), 'proceed'),
  timerfd_gettime: onTimer((call, timer) => call.writeWords(call.args[1], timer.setting), 'proceed'),
  read: onTimer((call, timer) => timer.read(call, call.args[1], call.args[2])),
  readv: onTimer((call, timer) => {
    const [address = 0, length = 0] = call.readWords(call.args[1], 2);
    return timer.read(call, address, length);
  }),
  write: onTimer(() => failure('EINVAL')),
};
