/**
 * The failpoints of one node, which stall or fail a single system call, or stall a thread at a place in a native program's code.
 *
 * Fault model: a failpoint fires once, before its call has had any effect, and stays armed across restarts until then. It uses
 * no time and no random number before it fires. Files in memory, connections within a machine, and the programs of health checks
 * and test commands are never affected.
 */

import { AsyncResource } from 'node:async_hooks';
import { codePrefix } from '../../../harness/recording/code-places.ts';
import { matchesSite, type SiteNames, siteNamesOf } from '../../../harness/recording/site-names.ts';
import type { CallFault, CallHit, FaultOf } from '../../../harness/spec/fault.ts';
import { anyFileCall, type CallKind, errorsOfCall, kindsOfCall } from '../../../harness/spec/system-calls.ts';
import { nsPerMs } from '../../../history/time-units.ts';
import type { NodeFailpoints } from '../../servers/system-node.ts';
import type { Incarnation, Machine } from './incarnation.ts';

/** The effect of a failpoint on its call. */
export type Injection = { readonly stallNs: number } | { readonly error: string };

/** A stall at some consecutive visits of a place in the code. */
export interface PlaceStall {
  /** The name of the place, or the start of the names of several. */
  readonly place: string;
  readonly skip: number;
  readonly count: number;
  readonly stallNs: number;
  /** The time at which it ends at the latest, and after which it no longer fires. */
  readonly endNs?: number;
  /** Whether the visits of a program count. */
  appliesTo(program: Incarnation | undefined): boolean;
  /** Called outside the simulation, with the whole name of the place. */
  onHit(place: string, atNs: number): void;
}

export interface PlaceStalls {
  arm(stall: PlaceStall): void;
  disarmAll(): void;
}

/** The supervisor of a machine with native programs. */
export interface CallInterceptor {
  readonly places: PlaceStalls;
  /** The kinds of file operation that are I/O sites. */
  readonly siteKinds: readonly CallKind[];
  interceptCalls(kinds: readonly CallKind[]): void;
  endStalls(): void;
}

interface Failpoint {
  readonly fault: CallFault;
  readonly kinds: readonly CallKind[];
  readonly onError: (kind: CallKind) => void;
  skipsLeft: number;
}

const socketCallNames = {
  accept: 'accept from',
  connect: 'connect to',
  send: 'send to',
  receive: 'receive from',
} as const;

export type SocketCall = keyof typeof socketCallNames;

export const isSocketCall = (kind: CallKind): kind is SocketCall => kind in socketCallNames;

/** These words match every call of a kind, because programs choose among several equivalent ones. */
const isGeneralName = (call: string): boolean => call === anyFileCall || call === 'sync' || call === 'write';

function canApply(fault: CallFault, [name]: SiteNames): boolean {
  if (fault.f === 'stall') return true;
  // sync(2) always succeeds.
  return name.split(' ')[0] !== 'sync' && (fault.error === undefined || errorsOfCall(name).includes(fault.error));
}

export class Failpoints implements NodeFailpoints {
  readonly #machine: Machine;
  readonly #interceptor: CallInterceptor | undefined;
  readonly #hits: CallHit[] = [];
  /** The functions that end the stalls of a Node.js program's asynchronous calls. */
  readonly #stallEnds = new Set<() => void>();
  #armed: readonly Failpoint[] = [];
  #blockedUntilNs = 0;

  constructor(machine: Machine, interceptor: CallInterceptor | undefined) {
    this.#machine = machine;
    this.#interceptor = interceptor;
  }

  get isArmed(): boolean {
    return this.#armed.length > 0;
  }

  arm(fault: CallFault, onError: Failpoint['onError']): void {
    if (fault.f === 'stall' && fault.call.startsWith(codePrefix)) {
      this.#armPlace(fault);
      return;
    }
    const kinds = (fault.call === anyFileCall && this.#interceptor?.siteKinds) || kindsOfCall(fault.call);
    this.#setArmed([...this.#armed, { fault, kinds, onError, skipsLeft: fault.skip }]);
  }

  async restore(): Promise<readonly CallHit[]> {
    const { world } = this.#machine;
    if (this.isArmed) this.#setArmed([]);
    this.#interceptor?.places.disarmAll();
    if (this.#hits.some(({ f }) => f === 'stall')) this.#interceptor?.endStalls();
    for (const endStall of this.#stallEnds) endStall();
    if (this.#blockedUntilNs > world.now)
      await new Promise<void>((resolve) => world.at(this.#blockedUntilNs, world.harness, resolve));
    return this.#hits.splice(0);
  }

  /** @param texts The call as a step shows it, and any other spellings. */
  atFileCall(program: Incarnation, kind: CallKind, ...[text, ...others]: SiteNames): Injection | undefined {
    const spellings = others.flatMap((other) => [other, ...siteNamesOf({ text: other })]);
    return this.#visit(program, kind, [...siteNamesOf({ text }), text, ...spellings]);
  }

  atSocketCall(program: Incarnation, kind: SocketCall, peer: Machine | undefined): Injection | undefined {
    if (!this.isArmed || peer === undefined || peer === this.#machine) return undefined;
    return this.#visit(program, kind, [`${socketCallNames[kind]} ${peer.id}`]);
  }

  /** Stalls the main thread of a Node.js program. Its event goes on with a later clock, so the stall cannot end early. */
  block(program: Incarnation, stallNs: number): void {
    program.busyUntilNs = program.now + stallNs;
    this.#blockedUntilNs = Math.max(this.#blockedUntilNs, program.busyUntilNs);
  }

  /** Stalls a request in the thread pool of a Node.js program. */
  defer(program: Incarnation, stallNs: number, work: () => void): void {
    const proceed = AsyncResource.bind(work);
    const endStall = (): void => {
      if (!this.#stallEnds.delete(endStall)) return;
      program.after(0, () => {
        program.refs--;
        proceed();
      });
    };
    program.refs++;
    this.#stallEnds.add(endStall);
    program.after(stallNs, endStall);
  }

  /** A Node.js program has no places, so the stall never fires there. */
  #armPlace({ f, call, skip, timeMs }: FaultOf<'stall'>): void {
    const { id: node, world } = this.#machine;
    this.#interceptor?.places.arm({
      place: call.slice(codePrefix.length),
      skip,
      count: 1,
      stallNs: Math.round(timeMs * nsPerMs),
      appliesTo: (program) => program?.failpoints === this,
      onHit: (place, atNs) =>
        this.#hits.push({ f, node, call: codePrefix + place, atNs: atNs - world.historyStartNs, timeMs }),
    });
  }

  /** If several failpoints are due, the oldest fires, and the others wait for the next call. */
  #visit(program: Incarnation, kind: CallKind, names: SiteNames): Injection | undefined {
    const matching = this.#armed.filter(
      ({ fault, kinds }) =>
        kinds.includes(kind) && (isGeneralName(fault.call) || matchesSite(names, fault.call)) && canApply(fault, names),
    );
    const due = matching.find(({ skipsLeft }) => skipsLeft <= 0);
    for (const point of matching) point.skipsLeft--;
    if (due === undefined) return undefined;

    this.#setArmed(this.#armed.filter((point) => point !== due));
    const { fault } = due;
    const { id: node, world } = this.#machine;
    const hit = { f: fault.f, node, call: names[0], atNs: program.now - world.historyStartNs };
    if (fault.f === 'stall') {
      this.#hits.push({ ...hit, timeMs: fault.timeMs });
      return { stallNs: Math.round(fault.timeMs * nsPerMs) };
    }
    const error = fault.error ?? errorsOfCall(hit.call)[0]!;
    this.#hits.push({ ...hit, error });
    due.onError(kind);
    return { error };
  }

  #setArmed(points: readonly Failpoint[]): void {
    this.#armed = points;
    this.#interceptor?.interceptCalls(points.flatMap(({ kinds }) => kinds));
  }
}
