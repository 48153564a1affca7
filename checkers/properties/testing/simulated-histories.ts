/**
 * Generates histories by running clients against a simulated object, driven by a tape of random numbers. An op takes
 * effect atomically between its invocation and completion, fails without effect, or crashes and takes effect later or
 * never. At the end one client runs the object's final ops, during which crashed ops may still take effect.
 */
import fc from 'fast-check';
import { History } from '../../../history/history.ts';
import type { Op } from '../../../history/op.ts';
import type { Value } from '../../../history/value.ts';
import { readable } from './readable.ts';

/** Returns a random integer in [0, below). */
export type Draw = (below: number) => number;

export interface ClientRequest {
  readonly f: string;
  readonly value: Value;
  readonly key?: Value;
}

/** A simulated object. */
export interface SimulatedObject {
  /** Chooses the process's next request, or returns undefined if it has none. */
  ask(process: number): ClientRequest | undefined;
  /** Applies a request and returns its result, or undefined if it is rejected without effect. */
  apply(asked: ClientRequest, process: number): Value | undefined;
  /** Final ops, which run sequentially at the end. */
  readonly last?: readonly ClientRequest[];
  /** Called when an op crashes, after which its process never returns. */
  crashed?(process: number): void;
}

interface Setting {
  readonly processes: number;
  readonly calls: number;
  /** The probability that an op crashes at each of its steps is `crashes / crashesIn`. */
  readonly crashes: number;
  /** Default: 16. */
  readonly crashesIn?: number;
  /** Whether every crashed op has an `info` line. By default, a quarter of them never complete. */
  readonly completesAll?: boolean;
  /** The probability that an op fails, in sixteenths. */
  readonly failures: number;
}

interface Pending {
  readonly asked: ClientRequest;
  readonly process: number;
  result: Value | undefined;
  isApplied: boolean;
}

/** Runs concurrent clients against the object. A crashed op may already have taken effect, or do so later, or never. */
export function play(object: SimulatedObject, setting: Setting, draw: Draw): History {
  const { processes, calls, crashes, crashesIn = 16, completesAll = false, failures } = setting;
  const ops: Op[] = [];
  let time = 0;
  const record = (process: number, type: Op['type'], { f, key }: ClientRequest, value: Value): void => {
    time += 1 + draw(1000);
    ops.push({ index: ops.length, time, process, type, f, value, ...(key === undefined ? {} : { key }) });
  };
  const apply = (pending: Pending): void => {
    if (pending.isApplied) return;
    pending.isApplied = true;
    pending.result = object.apply(pending.asked, pending.process);
  };
  const finish = (pending: Pending): void => {
    apply(pending);
    const { asked, process, result } = pending;
    if (result === undefined) record(process, 'fail', asked, asked.value);
    else record(process, 'ok', asked, result);
  };

  const crashed: Pending[] = [];
  const applyLate = (): void => {
    if (crashed.length > 0 && draw(3) === 0) apply(crashed[draw(crashed.length)]!);
  };
  const processOf = Array.from({ length: processes }, (_, thread) => thread);
  const pendingOf = new Map<number, Pending>();
  let invoked = 0;
  for (let idle = 0; (invoked < calls || pendingOf.size > 0) && idle < 100; ) {
    const thread = draw(processes);
    const pending = pendingOf.get(thread);
    if (pending === undefined) {
      applyLate();
      const process = processOf[thread]!;
      const asked = invoked < calls ? object.ask(process) : undefined;
      idle = asked === undefined ? idle + 1 : 0;
      if (asked === undefined) continue;
      invoked++;
      record(process, 'invoke', asked, asked.value);
      pendingOf.set(thread, { asked, process, result: undefined, isApplied: false });
    } else if (draw(crashesIn) < crashes) {
      if (completesAll || draw(4) > 0) record(pending.process, 'info', pending.asked, pending.asked.value);
      crashed.push(pending);
      object.crashed?.(pending.process);
      processOf[thread]! += processes;
      pendingOf.delete(thread);
    } else if (!pending.isApplied && draw(16) < failures) {
      record(pending.process, 'fail', pending.asked, pending.asked.value);
      pendingOf.delete(thread);
    } else if (!pending.isApplied && draw(2) === 0) {
      apply(pending);
    } else {
      finish(pending);
      pendingOf.delete(thread);
    }
  }
  const process = processOf[draw(processes)]!;
  for (const asked of object.last ?? []) {
    record(process, 'invoke', asked, asked.value);
    applyLate();
    finish({ asked, process, result: undefined, isApplied: false });
  }
  return readable(History.from(ops));
}

export interface Played<State> {
  readonly history: History;
  /** The object in its final state. */
  readonly object: State;
}

/** Generates histories of up to `callsMax` ops by up to five processes, on an object created by `make`. */
export function simulatedHistories<State extends SimulatedObject>(
  make: (draw: Draw) => State,
  callsMax: number,
): fc.Arbitrary<Played<State>> {
  return fc
    .tuple(
      fc.record({
        processes: fc.integer({ min: 1, max: 5 }),
        calls: fc.integer({ min: 1, max: callsMax }),
        crashes: fc.constantFrom(0, 0, 1, 4),
        failures: fc.constantFrom(0, 0, 1, 3),
      }),
      fc.noBias(fc.array(fc.nat(0xffff), { minLength: 8, maxLength: callsMax * 12 })),
    )
    .map(([setting, tape]) => {
      let at = 0;
      const draw: Draw = (below) => {
        // Each pass over the tape adds a different offset, so that a short tape cannot cause an endless loop.
        const number = (tape[at % tape.length]! + 7919 * Math.floor(at / tape.length)) & 0xffff;
        at++;
        return number % below;
      };
      const object = make(draw);
      const history = play(object, setting, draw);
      return { history, object, [fc.toStringMethod]: () => fc.stringify(history) };
    });
}
