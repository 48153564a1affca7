/**
 * Confirms leadership from the replies of a quorum. A leader steps down if they stop (Ongaro 2014, §6.2), and serves
 * reads from local state once they confirm it (§6.4). Pending reads share one round of messages, which is sent after
 * they arrive. Reads that arrive during a round wait for the next one.
 */
import { type Electorate, isQuorum } from '../quorum.ts';
import type { ReadMode } from './config.ts';
import type { Command } from './sessions.ts';

export interface LeadershipConfig {
  /** This node's position in the cluster. */
  readonly self: number;
  /** The voters. They may change while the node is leader. */
  readonly electorate: Electorate;
  readonly readMode: ReadMode;
  /** How long after the start of a round no other node can become leader, assuming accurate clocks. */
  readonly leaseMs: number;
}

/** Callbacks into the protocol. */
export interface Leader {
  /** Whether the node has applied everything that earlier leaders may have committed. */
  isCurrent(): boolean;
  /** Whether a round may start now. If not, the protocol must call `confirmReads` later. Default: true. */
  isRoundDue?(): boolean;
  /** Broadcasts a message that carries the current `round`. */
  sendRound(): void;
  answer(read: Command): void;
}

export class Leadership {
  readonly #config: LeadershipConfig;
  readonly #leader: Leader;
  /** The node's wall clock, for leases. */
  nowMs = 0;
  /**
   * Sent with every leader message and echoed in the reply. It restarts at 0 in each incarnation, so callers must
   * filter out replies to messages from earlier terms.
   */
  round = 0;
  readonly #answeredRound: Int32Array;
  /** The followers that have replied since the last call to `hasQuorum`. */
  readonly #answered: Uint8Array;
  #waitingReads: Command[] = [];
  #confirmingReads: Command[] = [];
  #confirmingRound = 0;
  #leaseUntilMs = 0;
  #leaseRound = 0;
  #leaseRoundStartMs = 0;

  constructor(config: LeadershipConfig, leader: Leader) {
    this.#config = config;
    this.#leader = leader;
    this.#answeredRound = new Int32Array(config.electorate.isVoter.length);
    this.#answered = new Uint8Array(config.electorate.isVoter.length);
  }

  begin(): void {
    this.#answeredRound.fill(0);
    this.#answered.fill(0);
    this.#leaseUntilMs = 0;
  }

  /** Drops the pending reads. Their origin nodes retry with the next leader. */
  end(): void {
    this.#waitingReads = [];
    this.#confirmingReads = [];
  }

  /** Starts a new round. Call it before each heartbeat. */
  onHeartbeat(): void {
    this.round++;
    // The lease runs from when the round was sent, not from when it was acknowledged.
    this.#leaseRound = this.round;
    this.#leaseRoundStartMs = this.nowMs;
  }

  /** Records a follower's reply to a message from the current term. */
  answered(from: number, round: number): void {
    this.#answered[from] = 1;
    if (round <= (this.#answeredRound[from] as number)) return;
    this.#answeredRound[from] = round;
    this.#finishRounds();
  }

  /** Whether a quorum has replied since the previous call. */
  hasQuorum(): boolean {
    this.#answered[this.#config.self] = 1;
    const hasQuorum = isQuorum(this.#answered, this.#config.electorate);
    this.#answered.fill(0);
    return hasQuorum;
  }

  read(query: Command): void {
    const { readMode } = this.#config;
    const isLeased = readMode === 'lease' && this.#leader.isCurrent() && this.nowMs < this.#leaseUntilMs;
    if (isLeased || readMode === 'leader-state') {
      this.#leader.answer(query);
    } else {
      this.#waitingReads.push(query);
      this.confirmReads();
    }
  }

  /**
   * Starts a round if reads are waiting for one. Also call it whenever the commit index advances. There is no need to
   * record a read index, because entries are applied in the step that commits them.
   */
  confirmReads(): void {
    if (this.#waitingReads.length === 0 || this.#confirmingReads.length > 0 || !this.#leader.isCurrent()) return;
    if (this.#leader.isRoundDue?.() === false) return;
    this.#confirmingReads = this.#waitingReads;
    this.#waitingReads = [];
    this.onHeartbeat();
    this.#confirmingRound = this.round;
    this.#leader.sendRound();
    if (this.#config.electorate.quorum === 1) this.#finishRounds();
  }

  /** Rechecks the pending round, because the quorum may have shrunk. */
  electorateChanged(): void {
    this.#finishRounds();
  }

  #finishRounds(): void {
    this.#answeredRound[this.#config.self] = this.round;
    if (this.#isConfirmed(this.#leaseRound)) this.#leaseUntilMs = this.#leaseRoundStartMs + this.#config.leaseMs;
    if (this.#confirmingReads.length === 0 || !this.#isConfirmed(this.#confirmingRound)) return;
    const reads = this.#confirmingReads;
    this.#confirmingReads = [];
    for (const read of reads) this.#leader.answer(read);
    this.confirmReads();
  }

  /** Whether a quorum has acknowledged this round or a later one. */
  #isConfirmed(round: number): boolean {
    const { isVoter, quorum } = this.#config.electorate;
    let answers = 0;
    for (let i = 0; i < isVoter.length; i++) {
      if ((this.#answeredRound[i] as number) >= round) answers += isVoter[i] as number;
    }
    return answers >= quorum;
  }
}
