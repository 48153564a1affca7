/** The timers of native programs that outlast a system call: alarms, which send a signal, and timer descriptors. */
import { constants } from 'node:os';
import { wallOffsetUs } from '../machine/wall-clock.ts';
import type { Stream } from './kernel.ts';
import type { CallHandlers, NativeProgram } from './program.ts';
import { descriptorFlags } from './sockets/socket.ts';
import { failure, type Outcome, type SystemCall } from './system-call.ts';

const realTimer = 0;
const wallClocks = [0, 8];
const absoluteFlag = 1;

/** Times are nanoseconds on the machine's monotonic clock. */
class Timer {
  readonly #program: NativeProgram;
  readonly #fire: () => void;
  #setting: { readonly dueNs: number; readonly intervalNs: number } | undefined;

  constructor(program: NativeProgram, fire: () => void) {
    this.#program = program;
    this.#fire = fire;
  }

  /** Returns the interval and the remaining time as two `timespec` or `timeval`, depending on the unit. */
  encode(unitNs: number): readonly number[] {
    const { dueNs = 0, intervalNs = 0 } = this.#setting ?? {};
    const remainingNs = Math.max(0, dueNs - this.#program.kernel.monotonicNs);
    return [intervalNs, remainingNs].flatMap((ns) => [Math.floor(ns / 1e9), Math.floor((ns % 1e9) / unitNs)]);
  }

  /** Without a delay, the timer is disarmed. */
  set(delayNs: number | undefined, intervalNs = 0): void {
    const { kernel, machine, now } = this.#program;
    this.#setting = undefined;
    if (delayNs === undefined) return;
    const setting = { dueNs: kernel.monotonicNs + delayNs, intervalNs };
    this.#setting = setting;
    this.#program.after(machine.clock.whenMonotonic(machine.clock.monotonicNs(now) + delayNs, now) - now, () => {
      if (this.#setting !== setting) return;
      this.set(intervalNs || undefined, intervalNs);
      this.#fire();
    });
  }
}

/** The alarm of each process of a program. */
const alarmsOf = (): Map<number, Timer> => new Map();

function alarmOf({ process }: SystemCall, program: NativeProgram): Timer {
  const alarms = program.stateOf(alarmsOf);
  const fire = (): void => program.kernel.send('signal', [process, constants.signals.SIGALRM]);
  if (!alarms.has(process)) alarms.set(process, new Timer(program, fire));
  return alarms.get(process) as Timer;
}

class TimerDescriptor implements Stream {
  readonly owner: NativeProgram;
  readonly id: number;
  readonly timer: Timer;
  readonly #isWallClock: boolean;
  #expirations = 0;

  constructor(owner: NativeProgram, clock: number) {
    this.owner = owner;
    this.id = owner.kernel.allocateIds();
    this.#isWallClock = wallClocks.includes(clock);
    this.timer = new Timer(owner, () => {
      if (this.#expirations++ === 0) owner.kernel.send('send', [this.id], Buffer.of(0));
    });
    owner.kernel.streams.set(this.id, this);
  }

  set(call: SystemCall): Outcome {
    const [intervalS = 0, intervalNs = 0, seconds = 0, nanoseconds = 0] = call.readWords(call.args[2], 4);
    const { kernel, machine, now } = this.owner;
    const wallNs = 1000 * wallOffsetUs(this.owner) + machine.clock.monotonicNs(now);
    const originNs = call.int(1) & absoluteFlag ? (this.#isWallClock ? wallNs : kernel.monotonicNs) : 0;
    const delayNs = Math.max(0, seconds * 1e9 + nanoseconds - originNs);
    call.writeWords(call.args[3], this.timer.encode(1));
    this.take(call);
    this.timer.set(seconds + nanoseconds === 0 ? undefined : delayNs, intervalS * 1e9 + intervalNs);
    return 0;
  }

  /** Returns the number of expirations, and resets it. */
  take(call: SystemCall): number {
    const count = this.#expirations;
    this.#expirations = 0;
    if (count > 0) call.consume();
    return count;
  }

  ended(): void {
    this.timer.set(undefined);
  }
}

const onDescriptor =
  (handle: (call: SystemCall, descriptor: TimerDescriptor) => Outcome): CallHandlers[string] =>
  (call, { kernel }) => {
    const descriptor = kernel.streams.get(call.descriptor.stream);
    return descriptor instanceof TimerDescriptor ? handle(call, descriptor) : undefined;
  };

export const timerCalls: CallHandlers = {
  alarm(call, program) {
    const [, , remainingS = 0] = alarmOf(call, program).encode(1);
    alarmOf(call, program).set(call.int(0) * 1e9 || undefined);
    return remainingS;
  },
  // Computing takes no simulated time, so the timers for CPU time never expire.
  setitimer(call, program) {
    if (call.int(0) !== realTimer) return call.writeWords(call.args[2], [0, 0, 0, 0]);
    const [intervalS = 0, intervalUs = 0, seconds = 0, microseconds = 0] = call.readWords(call.args[1], 4);
    call.writeWords(call.args[2], alarmOf(call, program).encode(1000));
    alarmOf(call, program).set(seconds * 1e9 + microseconds * 1000 || undefined, intervalS * 1e9 + intervalUs * 1000);
    return 0;
  },
  getitimer: (call, program) => call.writeWords(call.args[1], alarmOf(call, program).encode(1000)),
  timerfd_create: (call, program) =>
    call.openStream(new TimerDescriptor(program, call.int(0)).id, call.int(1) & descriptorFlags.all, 'forwarded'),
  timerfd_settime: onDescriptor((call, descriptor) => descriptor.set(call)),
  timerfd_gettime: onDescriptor((call, { timer }) => call.writeWords(call.args[1], timer.encode(1))),
  read: onDescriptor((call, descriptor) => {
    const count = descriptor.take(call);
    return count === 0 ? failure('EAGAIN') : call.writeWords(call.args[1], [count]) + 8;
  }),
};
