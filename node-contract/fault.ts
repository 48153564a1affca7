/**
 * The faults that a node must expect, as data. Each kind has a member of `Fault` and a descriptor. Schedule files,
 * guarantees, runtimes, checkers, the search, reports, and the manual derive their lists from the descriptors.
 */

/** The one-way link that carries messages from `from` to `to`. The opposite direction is a separate link. */
export type Link = {
  /** The sending node. */
  readonly from: string;
  /** The receiving node. */
  readonly to: string;
};

/** The traffic that a network fault affects: messages to the chosen nodes, from them, or both. */
export type Direction = 'to' | 'from' | 'both';

export const partitionShapes = [
  'one',
  'halves',
  'majority',
  'minority-third',
  'majorities-ring',
  'bridge',
  'primaries',
] as const;
export type PartitionShape = (typeof partitionShapes)[number];

/**
 * A fault to inject, or the inverse that undoes one. The field `f` gives its kind.
 *
 * A fault names its nodes explicitly, so a nemesis must resolve selectors such as `primaries` first. Every fault has an
 * inverse, except damage to files, which is permanent. Network faults affect only links between nodes, never those of
 * clients. `aim` is a label for reports: the roles that the user named, such as `app:db`.
 */
export type Fault =
  /** Drops all messages on the links in `cut`. */
  | {
      readonly f: 'partition';
      /**
       * A label for reports. `swizzle` isolates and reconnects nodes one by one, and `links` is any other set of links.
       */
      readonly shape: PartitionShape | 'swizzle' | 'links';
      /** Reports show it instead of the shape. */
      readonly aim?: string;
      /** Whether messages to the isolated nodes are blocked, from them, or both. */
      readonly direction: Direction;
      /** The blocked links. */
      readonly cut: readonly Link[];
    }
  /** Undoes every partition. */
  | { readonly f: 'heal' }
  /** Delays messages by `timeMs`, with a random variation of up to `jitterMs`. */
  | {
      readonly f: 'delay';
      readonly links: readonly Link[];
      readonly timeMs: number;
      readonly jitterMs: number;
      readonly aim?: string;
    }
  /** Drops `percent` (0 to 100) of the messages. */
  | { readonly f: 'loss'; readonly links: readonly Link[]; readonly percent: number }
  /** Delivers `percent` of the messages twice. */
  | { readonly f: 'duplicate'; readonly links: readonly Link[]; readonly percent: number }
  /** Holds back `percent` of the messages, so that later ones overtake them. */
  | { readonly f: 'reorder'; readonly links: readonly Link[]; readonly percent: number }
  /** Corrupts `percent` of the messages. Their checksums fail, so the receiver drops them. */
  | { readonly f: 'corrupt'; readonly links: readonly Link[]; readonly percent: number }
  /** Limits the bandwidth of the links. */
  | { readonly f: 'rate'; readonly links: readonly Link[]; readonly bitsPerSecond: number }
  /** Holds all messages, without losing any, until `release`. */
  | { readonly f: 'hold'; readonly links: readonly Link[] }
  /** Undoes `hold` and delivers the held messages. */
  | { readonly f: 'release' }
  /**
   * Loses `percent` of the responses on the TCP connections that each link's `from` has opened to its `to`. The request
   * arrives, but the caller receives nothing more. The connection is reset after `silenceMs`, or when the fault is undone.
   */
  | {
      readonly f: 'lose-response';
      readonly links: readonly Link[];
      readonly percent: number;
      readonly silenceMs: number;
      readonly aim?: string;
    }
  /**
   * Resets the TCP connections that each link's `from` has opened to its `to`. Afterwards, `percent` of the requests reset
   * their connection instead of arriving.
   */
  | {
      readonly f: 'reset-connection';
      readonly links: readonly Link[];
      readonly percent: number;
      readonly aim?: string;
    }
  /**
   * Delays `percent` of the TCP connections that carry data along the links, and at least one. `seed` selects them and their
   * delays of up to `timeMs`, which do not elapse while the receiver is paused. The first segments of a backlog arrive up to
   * `gapMs` apart.
   */
  | {
      readonly f: 'delay-connection';
      readonly links: readonly Link[];
      readonly timeMs: number;
      readonly gapMs: number;
      readonly percent: number;
      readonly seed: number;
    }
  /**
   * Undoes `delay`, `loss`, `duplicate`, `reorder`, `corrupt`, `rate`, `hold`, `lose-response`, `reset-connection`, and
   * `delay-connection`. If it undoes one of the last three, its completion has `hits`, the number of connections that each affected.
   */
  | { readonly f: 'restore-packets'; readonly hits?: Readonly<Record<string, number>> }
  /** Crashes nodes, as SIGKILL does. */
  | { readonly f: 'kill'; readonly nodes: readonly string[] }
  /** Sends nodes SIGTERM or their image's stop signal, and kills those that still run after `waitMs`. Default: 10 s. */
  | { readonly f: 'stop'; readonly nodes: readonly string[]; readonly waitMs?: number }
  /** Restarts nodes that are down. With `waitMs`, the next fault may hit a server that is still starting after that time. */
  | { readonly f: 'start'; readonly nodes: readonly string[]; readonly waitMs?: number }
  /** Freezes nodes, as SIGSTOP does. */
  | { readonly f: 'pause'; readonly nodes: readonly string[] }
  /** Undoes `pause`. */
  | { readonly f: 'resume'; readonly nodes: readonly string[] }
  /**
   * Kills one process of a multi-process node, by its name in the node's plan. The other processes keep running.
   * Restarting the whole node restarts all of its processes.
   */
  | { readonly f: 'kill-process'; readonly nodes: readonly string[]; readonly process: string }
  /** Undoes `kill-process` on all nodes. */
  | { readonly f: 'start-process' }
  /** Freezes one process of a multi-process node. Resuming the whole node resumes all of its processes. */
  | { readonly f: 'pause-process'; readonly nodes: readonly string[]; readonly process: string }
  /** Undoes `pause-process` on all nodes. */
  | { readonly f: 'resume-process' }
  /**
   * Arms a failpoint on each node, even if it is down. After `skip` matching system calls, the thread that makes the next one
   * waits for `timeMs` before the call takes effect. `call` is the start of the call's name, such as `fsync /data/wal` or
   * `send to n2`, or `*` for the file operations that are I/O sites. After the word `code`, it is the start of the name of a place in
   * a native program, such as a function.
   */
  | {
      readonly f: 'stall';
      readonly nodes: readonly string[];
      readonly timeMs: number;
      readonly skip: number;
      readonly call: string;
    }
  /**
   * Like `stall`, but the call fails with `error`, such as `EIO`, or else with its most likely error. As any disk fault does,
   * it turns on the disk model for the whole run.
   */
  | {
      readonly f: 'fail-call';
      readonly nodes: readonly string[];
      readonly skip: number;
      readonly call: string;
      readonly error?: string;
    }
  /** Disarms all failpoints, ends their stalls, and restarts the nodes that a failed call has stopped. Its completion has `hits`. */
  | { readonly f: 'restore-calls'; readonly hits?: readonly CallHit[] }
  /** Slows nodes to `percent` of their normal speed. */
  | { readonly f: 'slow'; readonly nodes: readonly string[]; readonly percent: number }
  /** Undoes `slow` on all nodes. */
  | { readonly f: 'restore-speed' }
  /** Makes each listed node's wall clock jump by the given number of milliseconds. */
  | { readonly f: 'bump'; readonly deltaMs: Readonly<Record<string, number>> }
  /** Makes each listed node's wall and monotonic clocks run fast or slow by the given rate. */
  | { readonly f: 'drift'; readonly partsPerMillion: Readonly<Record<string, number>> }
  /** Makes wall clocks jump back and forth by `deltaMs` every `periodMs`, for `durationMs`. */
  | {
      readonly f: 'strobe';
      readonly nodes: readonly string[];
      readonly deltaMs: number;
      readonly periodMs: number;
      readonly durationMs: number;
    }
  /** Undoes `bump`, `drift`, and `strobe`. */
  | { readonly f: 'reset-clock' }
  /** Cuts the power, which loses all unsynced writes. A `kill`, in contrast, may keep some. `start` undoes it. */
  | { readonly f: 'lose-unfsynced'; readonly nodes: readonly string[] }
  /** Cuts the power during a write, so that only part of the write survives. `start` undoes it. */
  | { readonly f: 'torn-write'; readonly nodes: readonly string[] }
  /** Fails `percent` of all syncs with an I/O error. */
  | { readonly f: 'eio'; readonly nodes: readonly string[]; readonly percent: number }
  /** Fills the disk, so that every sync fails. */
  | { readonly f: 'enospc'; readonly nodes: readonly string[] }
  /** Fails the next sync. Later syncs succeed, but the writes of the failed one are never made durable. */
  | { readonly f: 'failed-fsync'; readonly nodes: readonly string[] }
  /** Makes syncs `factor` times slower. */
  | { readonly f: 'slow-disk'; readonly nodes: readonly string[]; readonly factor: number }
  /** Sends the next synced write to the wrong place on disk. */
  | { readonly f: 'misdirect'; readonly nodes: readonly string[] }
  /** Makes syncs report success without doing anything. A crash then loses all later writes and leaves no trace. */
  | { readonly f: 'ignored-fsync'; readonly nodes: readonly string[] }
  /** Undoes all disk faults, and restarts the nodes that stopped because of them. */
  | { readonly f: 'restore-disks' }
  /**
   * Removes the last `dropBytes` bytes from one file of each node that is down. Running nodes are skipped. `seed` (0 to
   * 2^32-1) selects the file. The completion lists the damage as a `FileDamageDone`.
   */
  | { readonly f: 'truncate'; readonly nodes: readonly string[]; readonly dropBytes: number; readonly seed: number }
  /** Flips each bit of one file with `probability`, and at least one bit. Otherwise like `truncate`. */
  | { readonly f: 'bitflip'; readonly nodes: readonly string[]; readonly probability: number; readonly seed: number }
  /**
   * Switches the simulator to any-order mode. The next step may be anything that the node contract allows: any message,
   * timer, sync, or crash.
   */
  | { readonly f: 'any-order' }
  /** Undoes `any-order`. */
  | { readonly f: 'in-order' }
  /** Asks the cluster to remove a member. The change is asynchronous, and other faults may delay it. */
  | { readonly f: 'remove'; readonly node: string }
  /** Adds a removed node back. Without `node`, adds all removed nodes. */
  | { readonly f: 'add'; readonly node?: string }
  /**
   * Restarts nodes one by one with the version `to`, such as `version=3.6` or `bug=stale-read`. A node that is down stays
   * down, and later restarts with the version that the others run by then.
   */
  | { readonly f: 'upgrade'; readonly nodes: readonly string[]; readonly to: string }
  /** Moves all nodes to the version `to`, which defaults to the version of the last upgrade. */
  | { readonly f: 'finish-upgrade'; readonly to?: string }
  /**
   * Starts one of the target's own operations on the nodes that are up, and does not wait for it. Unless `everyMs` is 0,
   * each call is repeated after a pause of that length.
   */
  | { readonly f: 'operate'; readonly operation: string; readonly nodes: readonly string[]; readonly everyMs: number }
  /** Undoes every `operate`, and abandons the calls in flight. Its completion has `calls`. */
  | { readonly f: 'end-operations'; readonly calls?: readonly OperationCalls[] };

/** A system call at which a failpoint fired. */
export type CallHit = {
  readonly f: 'stall' | 'fail-call';
  readonly node: string;
  /** The full name of the call, as that of an I/O site. */
  readonly call: string;
  /** The time in the history. */
  readonly atNs: number;
  /** The planned length of a stall. */
  readonly timeMs?: number;
  /** The error of a failed call. */
  readonly error?: string;
};

/** The outcomes of the calls that one `operate` fault made on one node. */
export type OperationCalls = {
  readonly operation: string;
  readonly node: string;
  /** The number of calls that succeeded. */
  readonly ok: number;
  /** The number of calls that were rejected or never answered. */
  readonly failed: number;
  /** The number of calls during which the node went down. */
  readonly interrupted: number;
  /** The error of the last call that did not succeed. */
  readonly error?: string;
};

/** The kind of a fault or of an inverse, such as `kill` or `start`. */
export type FaultName = Fault['f'];

export type FaultOf<Name extends FaultName> = Extract<Fault, { readonly f: Name }>;

export type Unit = 'ms' | '%' | 'bit/s' | 'ppm' | 'bytes' | 'times' | '';

/** The syntax of one field of a fault in a schedule. */
export type FieldSyntax<Field = string> = {
  readonly field: Field;
  /** The valid values of a number: 0 to 60 minutes, 0 to 100, or a whole number of calls to skip. Default: all. */
  readonly range?: 'duration' | 'percent' | 'skip';
} & (
  | { readonly is: 'nodes' | 'links' | 'node' | 'node?' | 'name' | 'version' | 'version?' }
  /** A number followed by `unit`, and preceded by the keyword `word` if there is one. */
  | { readonly is: 'amount'; readonly unit: Unit; readonly word?: string | undefined; readonly fallback?: 0 }
  /** A duration that is preceded by the keyword `word`, and may be absent. */
  | { readonly is: 'duration?'; readonly word: string }
  /** The quoted name of a system call, or the optional name of an error, preceded by the keyword `word`. */
  | { readonly is: 'call' | 'errno?'; readonly word: string }
  /** A number for each node: `n1 +300 ms n2 -5 s`. */
  | { readonly is: 'amounts'; readonly unit: Unit }
);

/** The kind of trouble that a fault causes. Reports color faults by family, and list the untested families. */
export type FaultFamily =
  | 'partition'
  | 'packet'
  | 'crash'
  | 'pause'
  | 'slowdown'
  | 'clock'
  | 'disk'
  | 'order'
  | 'administration';

/** The conditions of links. Messages cross a `disturbed` link, but may be lost, late, or duplicated. */
export const linkConditions = ['cut', 'held', 'disturbed'] as const;

/** The conditions in which a running node may be unable to serve. Only `damaged` outlasts the fault's inverse. */
export const impairments = ['faulty-disk', 'damaged', 'slow', 'lacking-process', 'faulty-calls'] as const;

/** The conditions that impair the whole cluster. After a removal, the history does not show the exact membership. */
export const clusterConditions = ['unordered', 'shrunk', 'operating', 'restarting'] as const;

export type Condition =
  | (typeof linkConditions | typeof impairments | typeof clusterConditions)[number]
  | 'down'
  | 'paused'
  | 'skewed';

const serverNeeds = ['connections', 'failpoints', 'processes', 'operations', 'server'] as const;

/** A need that only servers meet. `server` stands for any that has no name of its own. */
export type ServerNeed = (typeof serverNeeds)[number];

/**
 * Something that a target or a runtime must have to get a fault. Servers lack `messages`, because they use TCP streams. A
 * `packet-filter` drops packets silently, so that TCP has to retransmit them. A `disk` lets ftest change the outcome of syncs.
 */
export type Need =
  | ServerNeed
  | 'messages'
  | 'packet-filter'
  | 'disk'
  | 'files'
  | 'membership'
  | 'simulator'
  | 'simulated-state-machine';

interface Wording<Field> {
  /** The fields that follow the name in a schedule. */
  readonly syntax: readonly FieldSyntax<Field>[];
  /** A phrase for the manual that starts with a verb. */
  readonly effect: string;
}

/** The properties of a fault. Only labels are optional. */
export interface FaultDescriptor<Field = string> extends Wording<Field> {
  readonly inverse: InverseName;
  readonly family: FaultFamily;
  /** The condition in which it leaves its nodes or links. Checkers use it to decide which nodes could serve. */
  readonly condition: Condition;
  /** A runtime refuses the fault if it or the target lacks one of these. */
  readonly needs: readonly Need[];
  /**
   * The most durable state that a node can lose. Damage to synced data is `synced` if checksums reveal it, and otherwise
   * `synced-silently`.
   */
  readonly loses: 'nothing' | 'memory' | 'unsynced' | 'synced' | 'synced-silently';
  /** Whether the affected nodes stop running, at once or later, such as at their next sync. */
  readonly stops: 'at-once' | 'later' | false;
  /** Whether it ends some work halfway, instead of changing the order of work. A search tells causes apart by this. */
  readonly interrupts: boolean;
  /** Whether it may be over long before its inverse, so that a trace omits its end. */
  readonly endsUnseen: boolean;
  /**
   * The broader faults that include its effects. A guarantee that lists all of them also covers this one. If there are any,
   * the fault is narrow: a search aims it within episodes, and never adds its nemesis to a run.
   */
  readonly coveredBy: readonly DisruptionName[];
  /** Other families that a run with this fault has also tested. */
  readonly alsoTests?: readonly FaultFamily[];
  /** The name of a narrow fault's nemesis. Default: the fault's name. */
  readonly nemesis?: string;
  /** The noun that reports count, as in `2 power failures`. Default: the fault's name. */
  readonly noun?: string;
}

const nodes = { is: 'nodes', field: 'nodes' } as const;
const links = { is: 'links', field: 'links' } as const;
const processName = { is: 'name', field: 'process' } as const;
const amount = <Field extends string>(field: Field, unit: Unit, word?: string) =>
  ({ is: 'amount', field, unit, word }) as const;
/** A duration that is 0 if it is omitted. */
const optionalMs = <Field extends string>(field: Field, word: string) =>
  ({ ...amount(field, 'ms', word), fallback: 0 }) as const;
const percent = amount('percent', '%');
const seed = amount('seed', '', 'seed');
const wait = { is: 'duration?', field: 'waitMs', word: 'wait' } as const;
const skip = { ...amount('skip', '', 'skip'), fallback: 0, range: 'skip' } as const;
const call = { is: 'call', field: 'call', word: 'in' } as const;

/** The inverses, in the order in which a run heals its faults. */
const inverseTable = {
  heal: { syntax: [], effect: 'ends the partition' },
  release: { syntax: [], effect: 'delivers the held messages' },
  'restore-packets': { syntax: [], effect: 'ends all packet faults' },
  'restore-calls': {
    syntax: [],
    effect: 'disarms all failpoints, ends stalls, and restarts the nodes that a failed call stopped',
  },
  start: {
    syntax: [nodes, wait],
    effect: 'restarts nodes that are down, and waits until they are ready, or at most for the given time',
  },
  resume: { syntax: [nodes], effect: 'resumes paused nodes' },
  'start-process': { syntax: [], effect: 'restarts all killed processes' },
  'resume-process': { syntax: [], effect: 'resumes all paused processes' },
  'restore-speed': { syntax: [], effect: 'restores the speed of all nodes' },
  'reset-clock': { syntax: [], effect: 'ends all clock faults' },
  'in-order': { syntax: [], effect: 'returns to the timed simulator' },
  add: { syntax: [{ is: 'node?', field: 'node' }], effect: 'adds a removed node back, or all of them' },
  'finish-upgrade': { syntax: [{ is: 'version?', field: 'to' }], effect: 'upgrades the remaining nodes' },
  'end-operations': { syntax: [], effect: 'stops all operations, without waiting for the calls in flight' },
  'restore-disks': { syntax: [], effect: 'ends all disk faults, and restarts the nodes that they stopped' },
} as const satisfies { readonly [Name in FaultName]?: Wording<keyof FaultOf<Name>> };

export type InverseName = keyof typeof inverseTable;

/** The kind of a fault that is not an inverse. */
export type DisruptionName = Exclude<FaultName, InverseName>;

/** A broad fault whose nodes keep running, with their state and their work in flight. */
const benign = { loses: 'nothing', stops: false, interrupts: false, endsUnseen: false, coveredBy: [] } as const;
const packet = { ...benign, family: 'packet', inverse: 'restore-packets', condition: 'disturbed' } as const;
const message = { ...packet, needs: ['messages'] } as const;
const connection = { ...packet, needs: ['connections'] } as const;
const clock = { ...benign, family: 'clock', inverse: 'reset-clock', condition: 'skewed', needs: [] } as const;
const down = { inverse: 'start', condition: 'down', interrupts: true, endsUnseen: false, coveredBy: [] } as const;
const crash = { ...down, family: 'crash', needs: [], syntax: [nodes] } as const;
const powerFailure = { ...crash, alsoTests: ['disk'], loses: 'unsynced' } as const;
const pause = { ...benign, family: 'pause' } as const;
const slowdown = { ...benign, family: 'slowdown' } as const;
const administration = { ...benign, family: 'administration' } as const;
const oneProcess = { condition: 'lacking-process', needs: ['processes'], syntax: [processName, nodes] } as const;
const failpoint = { inverse: 'restore-calls', condition: 'faulty-calls', needs: ['failpoints', 'simulator'] } as const;
const disk = { ...benign, family: 'disk', inverse: 'restore-disks', needs: ['disk'], syntax: [nodes] } as const;
const diskError = { ...disk, condition: 'faulty-disk', loses: 'unsynced', stops: 'later' } as const;
/** Damage to files is permanent. Its inverse is `start`, because the node resumes with the damaged files then. */
const fileDamage = { ...disk, inverse: 'start', condition: 'damaged', needs: ['files'], alsoTests: ['crash'] } as const;

/** Seeds depend on the order, so append new faults. */
const faultTable = {
  partition: {
    ...benign,
    family: 'partition',
    inverse: 'heal',
    condition: 'cut',
    needs: ['packet-filter'],
    syntax: [{ is: 'links', field: 'cut' }],
    effect: 'blocks these links',
  },
  delay: {
    ...packet,
    needs: [],
    syntax: [links, amount('timeMs', 'ms', 'by'), optionalMs('jitterMs', 'jitter')],
    effect: 'delays messages',
  },
  loss: { ...packet, needs: ['packet-filter'], syntax: [links, percent], effect: 'drops this share of messages' },
  duplicate: { ...message, syntax: [links, percent], effect: 'delivers this share of messages twice' },
  reorder: { ...message, syntax: [links, percent], effect: 'delivers this share of messages late' },
  corrupt: { ...message, syntax: [links, percent], effect: 'corrupts this share of messages' },
  rate: { ...packet, needs: [], syntax: [links, amount('bitsPerSecond', 'bit/s')], effect: 'limits bandwidth' },
  hold: {
    ...message,
    inverse: 'release',
    condition: 'held',
    alsoTests: ['partition'],
    syntax: [links],
    effect: 'holds messages back',
  },
  'lose-response': {
    ...connection,
    interrupts: true,
    syntax: [links, percent, optionalMs('silenceMs', 'silence')],
    noun: 'lost-response fault',
    effect: 'loses responses to the caller, and resets after the silence; `app>db` names the caller first',
  },
  'reset-connection': {
    ...connection,
    interrupts: true,
    syntax: [links, percent],
    noun: 'reset fault',
    effect: 'resets open connections, then this share of requests',
  },
  kill: { ...crash, loses: 'memory', stops: 'at-once', effect: 'crashes nodes' },
  pause: {
    ...pause,
    inverse: 'resume',
    condition: 'paused',
    needs: [],
    stops: 'at-once',
    syntax: [nodes],
    effect: 'freezes nodes',
  },
  'kill-process': {
    ...crash,
    ...oneProcess,
    inverse: 'start-process',
    loses: 'memory',
    stops: false,
    effect: 'kills a process',
  },
  'pause-process': { ...pause, ...oneProcess, inverse: 'resume-process', effect: 'freezes a process' },
  slow: {
    ...slowdown,
    inverse: 'restore-speed',
    condition: 'slow',
    needs: [],
    syntax: [nodes, percent],
    effect: 'slows nodes to this speed',
  },
  bump: { ...clock, syntax: [{ is: 'amounts', field: 'deltaMs', unit: 'ms' }], effect: 'moves wall clocks' },
  drift: { ...clock, syntax: [{ is: 'amounts', field: 'partsPerMillion', unit: 'ppm' }], effect: 'sets clock rates' },
  strobe: {
    ...clock,
    syntax: [
      nodes,
      amount('deltaMs', 'ms', 'by'),
      amount('periodMs', 'ms', 'every'),
      amount('durationMs', 'ms', 'for'),
    ],
    effect: 'flips wall clocks back and forth',
  },
  'lose-unfsynced': { ...powerFailure, stops: 'at-once', noun: 'power failure', effect: 'cuts the power' },
  'torn-write': { ...powerFailure, stops: 'later', noun: 'torn write', effect: 'cuts the power during a write' },
  misdirect: {
    ...disk,
    condition: 'damaged',
    loses: 'synced',
    effect: 'sends the next synced write to the wrong place',
  },
  eio: { ...diskError, syntax: [nodes, percent], effect: 'fails this share of syncs' },
  enospc: { ...diskError, effect: 'fills disks' },
  'failed-fsync': { ...diskError, effect: 'fails the next sync' },
  'ignored-fsync': { ...disk, condition: 'damaged', loses: 'synced-silently', effect: 'ignores syncs' },
  'slow-disk': { ...disk, condition: 'faulty-disk', syntax: [nodes, amount('factor', 'times')], effect: 'slows syncs' },
  truncate: {
    ...fileDamage,
    loses: 'synced-silently',
    syntax: [nodes, amount('dropBytes', 'bytes'), seed],
    effect: 'truncates a file of a stopped node',
  },
  bitflip: {
    ...fileDamage,
    loses: 'synced',
    syntax: [nodes, amount('probability', '', 'probability'), seed],
    effect: 'flips bits in a file of a stopped node',
  },
  'any-order': {
    ...benign,
    family: 'order',
    inverse: 'in-order',
    condition: 'unordered',
    needs: ['simulated-state-machine'],
    alsoTests: ['partition', 'packet', 'pause', 'clock'],
    loses: 'unsynced',
    syntax: [],
    noun: 'any-order period',
    effect: 'switches to the any-order simulator',
  },
  remove: {
    ...administration,
    inverse: 'add',
    condition: 'shrunk',
    needs: ['membership'],
    syntax: [{ is: 'node', field: 'node' }],
    effect: 'removes a member from the cluster',
  },
  upgrade: {
    ...administration,
    inverse: 'finish-upgrade',
    condition: 'restarting',
    needs: [],
    loses: 'memory',
    endsUnseen: true,
    syntax: [nodes, { is: 'version', field: 'to' }],
    effect: 'restarts nodes in another version',
  },
  operate: {
    ...administration,
    inverse: 'end-operations',
    condition: 'operating',
    needs: ['operations'],
    endsUnseen: true,
    syntax: [{ is: 'name', field: 'operation' }, nodes, optionalMs('everyMs', 'every')],
    noun: 'operation fault',
    effect: "starts one of the target's own operations",
  },
  'delay-connection': {
    ...connection,
    needs: ['connections', 'simulator'],
    coveredBy: ['delay'],
    syntax: [
      links,
      { ...percent, range: 'percent' },
      { ...amount('timeMs', 'ms', 'by'), range: 'duration' },
      { ...optionalMs('gapMs', 'gap'), range: 'duration' },
      seed,
    ],
    nemesis: 'slow-connection',
    noun: 'connection delay',
    effect: 'delays this share of the connections, and at least one',
  },
  stall: {
    ...slowdown,
    ...failpoint,
    coveredBy: ['pause'],
    syntax: [nodes, { ...amount('timeMs', 'ms', 'for'), range: 'duration' }, skip, call],
    effect: 'stalls one thread before a system call, or at a place in its code',
  },
  'fail-call': {
    ...diskError,
    ...failpoint,
    interrupts: true,
    endsUnseen: true,
    coveredBy: ['failed-fsync', 'eio', 'enospc', 'reset-connection'],
    syntax: [nodes, { is: 'errno?', field: 'error', word: 'with' }, skip, call],
    nemesis: 'call-error',
    noun: 'failed call',
    effect: 'fails one system call',
  },
  stop: {
    ...down,
    family: 'administration',
    needs: ['server'],
    loses: 'memory',
    stops: 'later',
    coveredBy: ['kill'],
    syntax: [nodes, { ...wait, range: 'duration' }],
    effect: 'stops nodes gracefully, and kills them after 10 s or the given time',
  },
} as const satisfies { readonly [Name in DisruptionName]: FaultDescriptor<keyof FaultOf<Name>> };

/** The descriptors by name. Histories from other tools have faults without one. */
export const faultDescriptors: ReadonlyMap<string, FaultDescriptor> = new Map(Object.entries(faultTable));

/** The syntax and effect of every fault and inverse. */
export const faultWording: Readonly<Record<FaultName, Wording<string>>> = { ...faultTable, ...inverseTable };

export const inverseOf = (fault: DisruptionName): InverseName => faultTable[fault].inverse;

/** Returns the faults whose descriptors match, without inverses. */
export const faultsWhere = (matches: (fault: FaultDescriptor) => boolean | undefined): readonly DisruptionName[] =>
  (Object.keys(faultTable) as DisruptionName[]).filter((name) => matches(faultTable[name]));

/** All kinds of fault except the inverses. These are the names that a guarantee can list. */
export const faultNames: readonly string[] = faultsWhere(() => true);

export const damagesSyncedData = ({ loses }: FaultDescriptor): boolean =>
  loses === 'synced' || loses === 'synced-silently';

/** Whether a fault preserves a node's memory and its place in the cluster. */
export const preservesMemory = ({ loses, family }: FaultDescriptor): boolean =>
  loses === 'nothing' && family !== 'administration';

/** The faults that lose or change synced data. A guarantee with `under: 'all'` does not cover them. */
export const durabilityFaults: ReadonlySet<string> = new Set(faultsWhere(damagesSyncedData));

/** Maps each inverse to the faults that it ends. `restore-packets` also ends those that have a narrower inverse. */
export const inverses: Readonly<Partial<Record<FaultName, readonly FaultName[]>>> = Object.fromEntries(
  Object.keys(inverseTable).map((name) => [
    name,
    faultsWhere(({ inverse, family }) => inverse === name || (name === 'restore-packets' && family === 'packet')),
  ]),
);

export const beginsFault = (f: string): boolean => !(f in inverses);

/** The faults that have one of these needs. */
export type FaultNeeding<Needed extends Need> = {
  [Name in DisruptionName]: (typeof faultTable)[Name]['needs'][number] & Needed extends never ? never : Name;
}[DisruptionName];

/** Returns the faults that have a need, and the inverses that end only those. */
export function faultsNeeding(need: Need): readonly FaultName[] {
  const faults: readonly FaultName[] = faultsWhere(({ needs }) => needs.includes(need));
  const names = Object.keys(inverses) as InverseName[];
  return [...faults, ...names.filter((name) => inverses[name]!.every((f) => faults.includes(f)))];
}

export const hasNeed = <Needed extends Need>(fault: Fault, need: Needed): fault is FaultOf<FaultNeeding<Needed>> =>
  faultDescriptors.get(fault.f)?.needs.includes(need) === true;

export const needsServers = ({ needs }: FaultDescriptor): boolean => serverNeeds.some((need) => needs.includes(need));

export const isClockFault = (f: string): boolean => faultDescriptors.get(f)?.family === 'clock';

/** Whether a fault takes effect only at a later system call, which the completion of `restore-calls` reports. */
export const armsFailpoint = (f: string): boolean => faultDescriptors.get(f)?.inverse === 'restore-calls';

export const powerFailures: readonly FaultName[] = faultsWhere(
  ({ family, loses }) => family === 'crash' && loses === 'unsynced',
);

export const diskErrors: readonly FaultName[] = faultsWhere(
  ({ family, loses }) => family === 'disk' && loses === 'unsynced',
);

/** The crashes that happen exactly when they are injected, so that a trigger can aim them. */
export const instantCrashes: readonly string[] = faultsWhere(
  ({ family, stops }) => family === 'crash' && stops === 'at-once',
);
