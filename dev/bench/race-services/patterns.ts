/** The purposes of generated services, each with its sequential test and its invariant, for any database. */

/** A request reads, may refuse, and then writes. */
export interface Action {
  readonly method: 'GET' | 'POST';
  /** The numbered slot that it overwrites. Without one, it appends to a list. */
  readonly slot?: number;
  /** It writes the value after the one that it read, that same value, or the first step whatever it read. */
  readonly writes: 'next' | 'same' | 'constant';
  /** It is refused if this many values exist outside its own slot. */
  readonly limit?: number;
  /** It deletes the list instead of reading it. */
  readonly clears?: true;
  /** It takes a lock even in a service with a race, so that the race needs two different requests. */
  readonly isAlwaysSafe?: true;
}

export interface Pattern {
  readonly actions: Readonly<Record<string, Action>>;
  /** The actions of the sequential test, which is all that ftest gets. */
  readonly test: readonly string[];
  /** The actions that endanger the invariant. The last two run concurrently. */
  readonly stress: readonly string[];
  /** The invariant, given the step of each stored value and the actions that succeeded. */
  holds(steps: readonly number[], succeeded: readonly string[]): boolean;
}

const countsEachAdvance: Pattern['holds'] = ([step = 0], succeeded) =>
  step === succeeded.filter((action) => action === 'advance').length;

const advance: Action = { method: 'POST', slot: 1, writes: 'next' };

const atMost = (limit: number): Pattern => ({
  actions: { join: { method: 'POST', writes: 'constant', limit } },
  test: Array(limit + 1).fill('join'),
  stress: Array(limit + 1).fill('join'),
  holds: (steps) => steps.length === limit,
});

const all = {
  update: { actions: { advance }, test: ['advance'], stress: ['advance', 'advance'], holds: countsEachAdvance },
  allocate: {
    actions: { book: { method: 'POST', writes: 'next' } },
    test: ['book'],
    stress: ['book', 'book'],
    holds: (steps, succeeded) => new Set(steps).size === succeeded.length,
  },
  once: atMost(1),
  limit: atMost(3),
  replace: {
    actions: { save: { method: 'POST', writes: 'constant', clears: true } },
    test: ['save'],
    stress: ['save', 'save'],
    holds: (steps) => steps.length === 1,
  },
  'write-skew': {
    actions: {
      ship: { method: 'POST', slot: 1, writes: 'constant', limit: 1 },
      cancel: { method: 'POST', slot: 2, writes: 'constant', limit: 1 },
    },
    test: ['ship', 'cancel'],
    stress: ['ship', 'cancel'],
    holds: (steps) => steps.length === 1,
  },
  'write-back': {
    actions: { advance: { ...advance, isAlwaysSafe: true }, view: { method: 'GET', slot: 1, writes: 'same' } },
    test: ['advance', 'view', 'advance'],
    stress: ['advance', 'advance', 'view'],
    holds: countsEachAdvance,
  },
} satisfies Record<string, Pattern>;

export type PatternName = keyof typeof all;
export const patterns: Readonly<Record<PatternName, Pattern>> = all;

/** The slot of the periodic job, which no request uses. */
export const jobSlot = 3;

/** The job alternates between two values, so that it never reaches the end of a progression. */
export const jobAction = (tick: number): Action => ({
  method: 'POST',
  slot: jobSlot,
  writes: tick % 2 === 0 ? 'constant' : 'next',
});

/** The patterns whose requests write only once, and so need no transaction to survive a crash. */
export const readingPatterns = ['update', 'allocate', 'once', 'limit', 'write-skew', 'write-back'] as const;

export const usesSlots = (name: PatternName): boolean =>
  Object.values(patterns[name].actions).some(({ slot }) => slot !== undefined);

export const isRefused = ({ limit }: Action, seen: string | null): boolean =>
  limit !== undefined && Number(seen) >= limit;
