/**
 * The cell's replicated state machine: sessions, locks, and small files. Lease timers are not replicated; the master
 * keeps them. The machine also models an independent resource that clients protect with locks.
 */
import type { Json } from '../../../node-contract/message.ts';
import { errorReply, type Reply, type Request, type StateMachine } from '../../shared/machines/machine.ts';
import { registerMachine } from '../../shared/machines/register.ts';
import { classifierOf, isScalar, isWhole, type Scalar } from '../../shared/machines/requests.ts';
import type { LockServiceConfig } from './config.ts';

/** A node's session with the cell. Session numbers increase. */
export type Session = { readonly node: string; readonly session: number };

export type Lock = Session & { readonly client: Scalar; readonly sequencer: number };

/** A server that accepts writes from lock holders. */
type Resource = {
  /** The highest sequencer observed. */
  readonly sequencer: number;
  /** The number of accepted writes. */
  readonly version: number;
};

interface State {
  /** The epoch of the latest master. */
  epoch: number;
  /** Each node's current session. */
  readonly sessions: Map<string, number>;
  /** Each node's most recently ended session. */
  readonly ended: Map<string, number>;
  readonly locks: Map<Scalar, Lock>;
  lastSequencer: number;
  readonly files: ReturnType<typeof registerMachine.init>;
  readonly resources: Map<Scalar, Resource>;
}

type Snapshot = {
  readonly epoch: number;
  readonly sessions: readonly (readonly [string, number])[];
  readonly ended: readonly (readonly [string, number])[];
  readonly locks: readonly (readonly [Scalar, Lock])[];
  readonly lastSequencer: number;
  readonly files: Json;
  readonly resources: readonly (readonly [Scalar, Resource])[];
};

const isString = (value: unknown): boolean => typeof value === 'string';
const session = { node: isString, session: isWhole };
const classifyLockRequest = classifierOf({
  // Sent by the master.
  'begin-epoch': { kind: 'command', fields: { epoch: isWhole } },
  'end-session': { kind: 'command', fields: { ...session, epoch: isWhole } },
  // Sent by a node's client library.
  'open-session': { kind: 'command', fields: session },
  'keep-alive': { kind: 'query', fields: { ...session, epoch: isWhole } },
  acquire: { kind: 'command', fields: { key: isScalar, client: isScalar }, needs: 'key and client' },
  release: { kind: 'command', fields: { key: isScalar, sequencer: isWhole }, needs: 'key and sequencer' },
  store: { kind: 'command', fields: { key: isScalar, sequencer: isWhole }, needs: 'key and sequencer' },
});

const sessionEnded = errorReply('keyDoesNotExist', 'the session has ended');

/** Whether a request operates on a file. */
export const isFileRequest = ({ type }: { readonly type: string }): boolean =>
  type === 'read' || type === 'write' || type === 'cas';

export class Cell implements StateMachine<State> {
  readonly name = 'cell';
  readonly #bug: LockServiceConfig['bug'];
  state = this.init();
  /** Called whenever a session or the epoch changes. */
  changed: (request: Request) => void = () => {};
  /** The number of session changes in this incarnation. */
  sessionChanges = 0;

  constructor(bug: LockServiceConfig['bug']) {
    this.#bug = bug;
  }

  init(): State {
    this.state = {
      epoch: 0,
      sessions: new Map(),
      ended: new Map(),
      locks: new Map(),
      lastSequencer: 0,
      files: registerMachine.init(),
      resources: new Map(),
    };
    return this.state;
  }

  classify: StateMachine['classify'] = (request) =>
    isFileRequest(request) ? registerMachine.classify(request) : classifyLockRequest(request);

  apply(state: State, request: Request): Reply {
    switch (request.type) {
      case 'begin-epoch':
        return this.#beginEpoch(state, request);
      case 'open-session':
        return this.#openSession(state, request);
      case 'end-session':
        return this.#endSession(state, request);
      case 'acquire':
        return this.#acquire(state, request);
      case 'release':
        return this.#release(state, request);
      case 'store':
        return this.#store(state, request);
      default:
        return registerMachine.apply(state.files, request);
    }
  }

  query(state: State, request: Request): Reply {
    if (request.type !== 'keep-alive') {
      const reply = registerMachine.query(state.files, request);
      return request.cachable === true && reply.type === 'read_ok' ? { ...reply, cachable: true } : reply;
    }
    const { node, session } = request as Request & Session;
    if (state.sessions.get(node) !== session) return sessionEnded;
    return { type: 'keep-alive_ok', epoch: state.epoch };
  }

  // Sessions (§2.8, §2.9).

  #beginEpoch(state: State, request: Request): Reply {
    const epoch = request.epoch as number;
    if (epoch <= state.epoch) return errorReply('preconditionFailed', `the epoch is ${state.epoch}`);
    state.epoch = epoch;
    if (this.#bug === 'sequencer-by-master') state.lastSequencer = 0;
    this.changed(request);
    return { type: 'begin-epoch_ok' };
  }

  /**
   * Opens a session and ends the node's previous one, which the node has abandoned or lost in a crash. A late or
   * duplicate request must not revive an ended session, because the node may believe that it still holds that session's
   * locks.
   */
  #openSession(state: State, request: Request): Reply {
    const { node, session } = request as Request & Session;
    const before = state.sessions.get(node) ?? 0;
    if (session < before || session <= (state.ended.get(node) ?? 0)) return sessionEnded;
    if (before < session) {
      this.#end(state, node);
      state.sessions.set(node, session);
      this.sessionChanges++;
      this.changed(request);
    }
    return { type: 'open-session_ok' };
  }

  /**
   * Ends an expired session. Requests from earlier epochs are rejected, because a later master may have renewed the
   * lease.
   */
  #endSession(state: State, request: Request): Reply {
    const { node, session } = request as Request & Session;
    if (request.epoch !== state.epoch || state.sessions.get(node) !== session)
      return errorReply('preconditionFailed', 'is renewed');
    this.#end(state, node);
    this.sessionChanges++;
    this.changed(request);
    return { type: 'end-session_ok' };
  }

  #end(state: State, node: string): void {
    const session = state.sessions.get(node);
    if (session === undefined) return;
    state.sessions.delete(node);
    state.ended.set(node, session);
    for (const [key, lock] of state.locks) if (lock.node === node) state.locks.delete(key);
  }

  // Locks and sequencers (§2.4).

  /**
   * Acquires a lock. A client that already holds it, perhaps unknowingly, gets a new sequencer. With the old one, a
   * delayed release could free the lock while the client is using it.
   */
  #acquire(state: State, request: Request): Reply {
    const { node, session } = request as Request & Session;
    const key = request.key as Scalar;
    const client = request.client as Scalar;
    if (state.sessions.get(node) !== session) return errorReply('abort', 'the session has ended');
    const lock = state.locks.get(key);
    if (lock !== undefined && (lock.node !== node || lock.client !== client)) {
      return errorReply('preconditionFailed', `client ${lock.client} of ${lock.node} holds the lock ${key}`);
    }
    const sequencer = ++state.lastSequencer;
    state.locks.set(key, { node, session, client, sequencer });
    return { type: 'acquire_ok', key, session, sequencer };
  }

  /** Releases a lock only if the sequencer matches, so that a late release cannot free another holder's lock. */
  #release(state: State, request: Request): Reply {
    const key = request.key as Scalar;
    if (state.locks.get(key)?.sequencer !== request.sequencer) {
      return errorReply('preconditionFailed', `the lock ${key} is not held with sequencer ${request.sequencer}`);
    }
    state.locks.delete(key);
    return { type: 'release_ok' };
  }

  /** §2.4: the resource has no session, so it compares each sequencer with the highest that it has observed. */
  #store(state: State, request: Request): Reply {
    const key = request.key as Scalar;
    const sequencer = request.sequencer as number;
    const before = state.resources.get(key);
    if (before !== undefined && sequencer < before.sequencer && this.#bug !== 'sequencer-ignored') {
      return errorReply('preconditionFailed', `sequencer ${sequencer} is stale: ${before.sequencer} was used before`);
    }
    const version = (before?.version ?? 0) + 1;
    state.resources.set(key, { sequencer, version });
    return { type: 'store_ok', version, replaced: before?.sequencer ?? null };
  }

  snapshot({ epoch, sessions, ended, locks, lastSequencer, files, resources }: State): Json {
    const snapshot: Snapshot = {
      epoch,
      sessions: [...sessions],
      ended: [...ended],
      locks: [...locks],
      lastSequencer,
      files: registerMachine.snapshot(files),
      resources: [...resources],
    };
    return snapshot;
  }

  restore(snapshot: Json): State {
    const { epoch, sessions, ended, locks, lastSequencer, files, resources } = snapshot as Snapshot;
    this.sessionChanges++;
    this.state = {
      epoch,
      sessions: new Map(sessions),
      ended: new Map(ended),
      locks: new Map(locks),
      lastSequencer,
      files: registerMachine.restore(files),
      resources: new Map(resources),
    };
    return this.state;
  }
}
