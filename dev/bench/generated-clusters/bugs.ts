/** The bugs that a generated cluster can have. The server implements each where it compares `design.bug` with the name. */

import { type Design, lateNodesOf } from './design.ts';

interface Bug {
  /** Whether the bug breaks the guarantee of this design. */
  readonly fits: (design: Design) => boolean;
  /** The words of which an unknown verdict or a refusal needs one, to count as a report of this bug. */
  readonly symptom: RegExp;
}

const isLinearizableStore = ({ data, hasLocalReads }: Design): boolean => data === 'keys' && !hasLocalReads;
const hasFiles = ({ survives }: Design): boolean => survives !== 'partitions';
const hasFixedLeader = ({ topology }: Design): boolean => topology === 'single' || topology === 'primary';
const toleratesAnyLoss = ({ topology }: Design): boolean => topology === 'election' || topology === 'quorum';

const lostData = /\b(lost|missing|differ|diverge|final read)/i;
const wrongRead = /\b(stale|read)/i;
const unformed = /\b(join|formed|replicat|no data|not reach)/i;
const exit = /\b(exit|crash|failed start)/i;

export const bugs = {
  /** A restarted replica keeps its position in the log, but does not apply the entries before it. */
  'replica-loses-data': { fits: (design) => design.hasLocalReads && hasFiles(design), symptom: lostData },
  /** A node acknowledges a change as soon as it has stored it itself. */
  'early-acknowledgment': {
    fits: (design) => toleratesAnyLoss(design) && design.formation === 'immediate',
    symptom: lostData,
  },
  /** The same, in a cluster that cannot fail over in its first seconds. */
  'early-acknowledgment-late-failover': {
    fits: ({ topology, formation, formationMs }) =>
      topology === 'election' && ['followers-join', 'failover-starts'].includes(formation) && formationMs >= 5000,
    symptom: /\b(lost|fail ?over|took over|take ?over|loss of (its|the) leader)/i,
  },
  /** A node that cannot reach the leader or a quorum reads its own state. */
  'stale-fallback-read': {
    fits: (design) => toleratesAnyLoss(design) && isLinearizableStore(design) && design.followers === 'forward',
    symptom: wrongRead,
  },
  /** The leader reads its own state without confirming that it still leads. */
  'stale-leader-read': {
    fits: (design) => design.topology === 'election' && isLinearizableStore(design),
    symptom: wrongRead,
  },
  /** Some reads return a part of the value, or the value with other bytes in it. */
  'garbled-read': { fits: ({ data }) => data === 'keys', symptom: wrongRead },
  /** The first start after a crash throws, and the second succeeds. */
  'crash-at-recovery': { fits: hasFiles, symptom: exit },
  /** An assertion fails some seconds after a restart. */
  'late-assertion': { fits: hasFiles, symptom: exit },
  /** The late nodes never join, while the others serve. */
  'never-joins': {
    fits: (design) =>
      lateNodesOf(design).length > 0 && (design.topology !== 'quorum' || design.formation === 'last-node-joins'),
    symptom: unformed,
  },
  /** Each node forms a cluster of its own. */
  'separate-clusters': {
    fits: (design) => toleratesAnyLoss(design) && isLinearizableStore(design) && design.formation === 'immediate',
    symptom: unformed,
  },
  /** The log is never synced. */
  'no-fsync': { fits: ({ survives }) => survives === 'power-failures', symptom: lostData },
  /** Records stay in the process's memory for a second before they are written. */
  'buffered-log': {
    fits: (design) => hasFiles(design) && ['single', 'quorum'].includes(design.topology),
    symptom: lostData,
  },
  /** Some enqueues are acknowledged and dropped. */
  'dropped-element': { fits: ({ data }) => data === 'queue', symptom: /\b(lost|missing|never dequeued)/i },
  /** Recovery skips dequeues, so their elements are delivered again. */
  'forgotten-dequeue': {
    fits: (design) => design.data === 'queue' && hasFixedLeader(design) && hasFiles(design),
    symptom: /\b(duplicate|twice)/i,
  },
  /** Recovery skips deletes, so their keys return. */
  'forgotten-delete': {
    fits: (design) => design.hasDelete && isLinearizableStore(design) && hasFixedLeader(design) && hasFiles(design),
    symptom: /\b(delete|read)/i,
  },
  /** A compare-and-set only checks that the key exists. */
  'unchecked-cas': { fits: (design) => design.hasCas && isLinearizableStore(design), symptom: /\b(cas\b|compare)/i },
} satisfies Record<string, Bug>;

export type BugName = keyof typeof bugs;

export const bugNames = Object.keys(bugs) as readonly BugName[];
