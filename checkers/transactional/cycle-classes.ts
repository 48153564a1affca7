/**
 * Classifies cycles by their edges (Adya 1999, sections 3.1, 4.2, and 5.3; G-nonadjacent: Cerone and Gotsman 2016):
 *
 * | class              | edges                                                  |
 * |--------------------|--------------------------------------------------------|
 * | G0                 | ww                                                     |
 * | G1c                | ww and wr, at least one wr                             |
 * | G-single-item      | ww, wr, and exactly one rw                             |
 * | G-nonadjacent-item | ww, wr, and at least two rw, none of them adjacent     |
 * | G2-item            | ww, wr, and at least two rw, some of them adjacent     |
 *
 * The suffix `-process` or `-realtime` means that at least one edge comes from process order or real-time order, either
 * directly or as a dependency inferred from that order. A ww edge that assumes committed reads counts as wr. `-item`
 * means that the reads are of single items. closed-predicate.ts derives the classes without that suffix from these.
 */
import {
  BY_COMMITTED_READS,
  BY_PROCESS,
  BY_REALTIME,
  JUNCTION_EDGE,
  kindsEnd,
  PROCESS,
  REALTIME,
  RW,
  WR,
  WW,
} from './graph.ts';

export type CycleClass = 'G0' | 'G1c' | 'G-single-item' | 'G-nonadjacent-item' | 'G2-item';

/** The cycle classes, most severe first. */
export const cycleClasses: readonly CycleClass[] = ['G0', 'G1c', 'G-single-item', 'G-nonadjacent-item', 'G2-item'];

/** The anomaly name's suffix: the order, if any, that a cycle needs in addition to data dependencies. */
export type Orders = '' | '-process' | '-realtime';

const allOrders: readonly Orders[] = ['', '-process', '-realtime'];

/**
 * Returns the anomalies that rule out at least the same models as this one: those of the same or a more severe class
 * that need no stronger order. Real-time order includes process order.
 */
export function atLeastAsSevere(cycleClass: CycleClass, orders: Orders): readonly string[] {
  const severeClasses = cycleClasses.slice(0, cycleClasses.indexOf(cycleClass) + 1);
  const weakerOrders = allOrders.slice(0, allOrders.indexOf(orders) + 1);
  return severeClasses.flatMap((each) => weakerOrders.map((suffix) => each + suffix));
}

/** Bit flags for an edge's role in a cycle class. This one marks an edge out of a junction. */
export const FROM_JUNCTION = 1;
/** A step that is not rw. */
export const FORWARD = 2;
export const READS = 4;
export const ANTI = 8;
/** A step that depends on process order or real-time order. */
export const ORDERED = 16;
const rolesEnd = 32;

/** Returns the role flags for each edge kind, or 0 for kinds that the class does not allow. */
export function rolesOf(cycleClass: CycleClass, orders: Orders): Uint8Array {
  const kinds = cycleClass === 'G0' ? WW : cycleClass === 'G1c' ? WW | WR : WW | WR | RW;
  const allowedAssumptions = orders === '' ? 0 : orders === '-process' ? BY_PROCESS : BY_PROCESS | BY_REALTIME;
  const steps = orders === '' ? 0 : orders === '-process' ? PROCESS : PROCESS | REALTIME;
  const roles = new Uint8Array(kindsEnd);
  for (let kind = 0; kind < kindsEnd; kind++) {
    const assumptions = kind & (BY_PROCESS | BY_REALTIME);
    const assumesCommittedReads = (kind & BY_COMMITTED_READS) !== 0;
    const step = kind & (WW | WR | RW | PROCESS | REALTIME);
    if ((assumptions & ~allowedAssumptions) !== 0 || (assumesCommittedReads && cycleClass === 'G0')) continue;
    if (kind === JUNCTION_EDGE) roles[kind] = FROM_JUNCTION;
    else if (kind === PROCESS || kind === REALTIME) {
      if ((step & steps) !== 0) roles[kind] = FORWARD | ORDERED;
    } else if ((step === WW || step === WR || step === RW) && (step & kinds) !== 0) {
      const reads = step === WR || (step === WW && assumesCommittedReads) ? READS : 0;
      roles[kind] = (step === RW ? ANTI : FORWARD) | reads | (assumptions === 0 ? 0 : ORDERED);
    }
  }
  return roles;
}

/** Returns the role of the edge from which to start a search. Every cycle of the class has such an edge. */
export const firstRoleOf = (cycleClass: CycleClass): number =>
  cycleClass === 'G0' ? FORWARD : cycleClass === 'G1c' ? READS : ANTI;

/** The rejecting state. Real states are below 8. */
export const DEAD = 255;

/** A finite automaton over edge roles that recognizes the cycles of one class. */
export interface Automaton {
  readonly initial: number;
  /** The transition table, indexed by `state * 32 + role`. DEAD if no cycle of the class continues this way. */
  readonly next: Uint8Array;
  readonly accepts: readonly boolean[];
  readonly states: number;
}

const ORDERED_SEEN = 1;

function automaton(
  initial: number,
  states: number,
  step: (state: number, role: number) => number | undefined,
  accepts: (state: number) => boolean,
): Automaton {
  const next = new Uint8Array(states * rolesEnd).fill(DEAD);
  for (let state = 0; state < states; state++) {
    for (let role = 1; role < rolesEnd; role++) {
      next[state * rolesEnd + role] = (role & FROM_JUNCTION) !== 0 ? state : (step(state, role) ?? DEAD);
    }
  }
  return { initial, next, accepts: Array.from({ length: states }, (_, state) => accepts(state)), states };
}

/**
 * Returns an automaton for paths that close a cycle whose first edge has the class's first role. `ordered` says whether
 * that edge already depends on an order, as some edge of a suffixed class must. If `needsSeveralRw` is false,
 * G-nonadjacent-item also accepts a single rw.
 */
export function closingAutomaton(
  cycleClass: CycleClass,
  orders: Orders,
  ordered: boolean,
  needsSeveralRw = true,
): Automaton {
  const trackOrder = (state: number, role: number): number => ((role & ORDERED) !== 0 ? state | ORDERED_SEEN : state);
  const hasRequiredOrder = (state: number): boolean => orders === '' || (state & ORDERED_SEEN) !== 0;
  const initial = ordered ? ORDERED_SEEN : 0;
  switch (cycleClass) {
    case 'G0':
    case 'G1c':
      return automaton(initial, 2, trackOrder, hasRequiredOrder);
    case 'G-single-item':
      return automaton(
        initial,
        2,
        (state, role) => ((role & ANTI) !== 0 ? undefined : trackOrder(state, role)),
        hasRequiredOrder,
      );
    case 'G-nonadjacent-item': {
      // The first edge is rw, so the path can neither start nor end with rw.
      const [LAST, SEVERAL] = [2, 4];
      return automaton(
        initial | LAST,
        8,
        (state, role) => {
          if ((role & ANTI) === 0) return trackOrder(state & ~LAST, role);
          return (state & LAST) === 0 ? trackOrder(state | LAST | SEVERAL, role) : undefined;
        },
        (state) => hasRequiredOrder(state) && (state & LAST) === 0 && (!needsSeveralRw || (state & SEVERAL) !== 0),
      );
    }
    case 'G2-item': {
      // Require rw directly after the first edge. Every cycle of this class has such a pair to start from.
      const PAIR_SEEN = 2;
      return automaton(
        initial,
        4,
        (state, role) =>
          (state & PAIR_SEEN) === 0 && (role & ANTI) === 0 ? undefined : trackOrder(state | PAIR_SEEN, role),
        (state) => hasRequiredOrder(state) && (state & PAIR_SEEN) !== 0,
      );
    }
  }
}

/** Returns an automaton for paths from any node that become a cycle of the class when one order step closes them. */
export function bridgingAutomaton(cycleClass: CycleClass): Automaton {
  switch (cycleClass) {
    case 'G0':
      return automaton(
        0,
        1,
        () => 0,
        () => true,
      );
    case 'G1c':
      return automaton(
        0,
        2,
        (state, role) => ((role & READS) !== 0 ? 1 : state),
        (state) => state === 1,
      );
    case 'G-single-item':
      return automaton(
        0,
        2,
        (state, role) => ((role & ANTI) === 0 ? state : state === 0 ? 1 : undefined),
        (state) => state === 1,
      );
    case 'G-nonadjacent-item': {
      // States: 0 no rw; 1 one rw, as the last step; 2 one rw, earlier; 3 several, one of them last; 4 several,
      // earlier.
      return automaton(
        0,
        5,
        (state, role) => {
          if ((role & ANTI) === 0) return [0, 2, 2, 4, 4][state];
          return [1, undefined, 3, undefined, 3][state];
        },
        (state) => state >= 3,
      );
    }
    case 'G2-item':
      // States: 0 the last step was not rw; 1 it was rw; 2 two adjacent rw were seen.
      return automaton(
        0,
        3,
        (state, role) => (state === 2 ? 2 : (role & ANTI) === 0 ? 0 : state + 1),
        (state) => state === 2,
      );
  }
}

/** Classifies a cycle by the kinds of its steps. Returns undefined if it contains no data dependency. */
export function classOf(kinds: readonly number[]): CycleClass | undefined {
  const isAnti = kinds.map((kind) => (kind & RW) !== 0);
  const rwCount = isAnti.filter((isRw) => isRw).length;
  if (rwCount === 1) return 'G-single-item';
  if (rwCount > 1) {
    return isAnti.some((isRw, i) => isRw && isAnti[(i + 1) % isAnti.length]) ? 'G2-item' : 'G-nonadjacent-item';
  }
  if (kinds.some((kind) => (kind & (WR | BY_COMMITTED_READS)) !== 0)) return 'G1c';
  return kinds.some((kind) => (kind & WW) !== 0) ? 'G0' : undefined;
}

/** Returns the strongest order that a cycle's steps depend on. */
export function ordersOf(kinds: readonly number[]): Orders {
  if (kinds.some((kind) => (kind & (REALTIME | BY_REALTIME)) !== 0)) return '-realtime';
  return kinds.some((kind) => (kind & (PROCESS | BY_PROCESS)) !== 0) ? '-process' : '';
}
