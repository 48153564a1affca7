/**
 * The view service decides which node is the primary and which are its backups. Every node runs a member, and a
 * majority of members decides.
 *
 * Each view change runs both phases of Paxos. Phase 1 finds the latest view that may have been decided, and phase 2
 * proposes a successor derived from it. Views therefore form a single chain, whichever nodes propose them, like the
 * values of a register in CASPaxos (Rystsov, 2018).
 */
import type { Json } from '../../../node-contract/message.ts';
import type { Outbox } from '../../../node-contract/outbox.ts';
import { countOf, majorityOf } from '../../shared/quorum.ts';
import type { Messages, PrimaryBackupBody, Registration, View } from './messages.ts';

const registrationKey = 'view-service';

/** The view service's callbacks into its node. */
export interface Replica {
  /** Whether this node allows `node` to propose the next view. */
  allowsProposer(node: string, request: Messages['prepare-view']): boolean;
  /** Returns the view to propose after `last`, or undefined if this node has none or may not be the primary. */
  nextView(number: number, last: View): View | undefined;
  /** Called when a view that this node proposed is decided. */
  decided(view: View): void;
  /** Called when this member accepts a view with a later term. */
  termBegan(): void;
}

export class ViewService {
  readonly #id: string;
  readonly #nodeIds: readonly string[];
  readonly #out: Outbox<PrimaryBackupBody>;
  readonly #replica: Replica;
  readonly #bug: string | null;

  #promised = 0;
  #promisedTo: string | null = null;
  /** The latest accepted view. Initially every node is a backup and there is no primary. */
  view: View;
  term = 0;

  /** The highest view number seen. */
  #highest = 0;
  #phase: 0 | 1 | 2 = 0;
  /** The current phase's request, kept for retransmission. */
  #request: Messages['prepare-view'] | Messages['accept-view'] | undefined;
  readonly #responded: Uint8Array;
  /** The latest view reported in phase 1. */
  #last: View;

  constructor(
    id: string,
    nodeIds: readonly string[],
    out: Outbox<PrimaryBackupBody>,
    replica: Replica,
    bug: string | null,
  ) {
    this.#id = id;
    this.#nodeIds = nodeIds;
    this.#out = out;
    this.#replica = replica;
    this.#bug = bug;
    this.view = { number: 0, term: 0, primary: null, backups: nodeIds };
    this.#last = this.view;
    this.#responded = new Uint8Array(nodeIds.length);
  }

  restore(values: ReadonlyMap<string, Json>): void {
    const saved = values.get(registrationKey) as Registration | undefined;
    if (saved === undefined) return;
    this.#promised = saved.promised;
    this.#promisedTo = saved.promisedTo;
    this.view = saved.view;
    this.term = saved.term;
    this.#highest = saved.promised;
  }

  #save(): void {
    const { view, term } = this;
    if (this.#bug === 'forgets-view') return;
    const registration: Registration = { promised: this.#promised, promisedTo: this.#promisedTo, view, term };
    this.#out.save(registrationKey, registration);
  }

  /** Advances to `term` when the node follows or becomes that term's primary. */
  begin(term: number): void {
    if (term <= this.term) return;
    this.term = term;
    this.#highest = Math.max(this.#highest, term);
    this.#save();
  }

  // Proposer.

  get isProposing(): boolean {
    return this.#phase !== 0;
  }

  /** Abandons the current proposal. It may still be decided without this node's knowledge. */
  abandon(): void {
    this.#phase = 0;
  }

  /** Starts phase 1, abandoning any proposal in progress. */
  propose(lastIndex: number, lastTerm: number): void {
    this.#phase = 1;
    this.#highest = Math.max(this.#highest, this.#promised) + 1;
    this.#promise(this.#highest, this.#id);
    this.#last = this.view;
    const { view } = this;
    const number = this.#promised;
    this.#broadcast({ type: 'prepare-view', number, lastIndex, lastTerm });
    // Send our own promise as a message, so that it counts only once it is durable.
    this.#out.send(this.#id, { type: 'promise-view', number, view });
  }

  onPromise(src: string, { number, view }: Messages['promise-view']): void {
    if (this.#phase !== 1 || number !== this.#promised) return;
    if (view.number > this.#last.number) this.#last = view;
    this.#recordResponse(src);
  }

  onAccepted(src: string, { number }: Messages['view-accepted']): void {
    if (this.#phase === 2 && number === this.view.number) this.#recordResponse(src);
  }

  onRefused({ promised }: Messages['view-refused']): void {
    this.#highest = Math.max(this.#highest, promised);
    if (promised >= this.#promised) this.abandon();
  }

  #recordResponse(node: string): void {
    this.#responded[this.#nodeIds.indexOf(node)] = 1;
    if (countOf(this.#responded) < majorityOf(this.#nodeIds.length)) return;
    if (this.#phase === 1) this.#sendAccept();
    else {
      this.#phase = 0;
      this.#replica.decided(this.view);
    }
  }

  /**
   * Starts phase 2. If the replica has no view to propose, phase 1 stays open for more promises. One of them may report
   * a later view that includes this node, and its sender would otherwise defer to this node forever.
   */
  #sendAccept(): void {
    const view = this.#replica.nextView(this.#promised, this.#bug === 'old-view' ? this.view : this.#last);
    if (view === undefined) return;
    this.#phase = 2;
    this.#accept(view);
    this.#broadcast({ type: 'accept-view', view });
    this.#out.send(this.#id, { type: 'view-accepted', number: view.number });
  }

  #broadcast(request: Messages['prepare-view'] | Messages['accept-view']): void {
    this.#request = request;
    this.#responded.fill(0);
    this.resend();
  }

  /** Resends the current request to the members that have not replied. */
  resend(): void {
    if (this.#phase === 0 || this.#request === undefined) return;
    for (const [i, id] of this.#nodeIds.entries()) {
      if (id !== this.#id && this.#responded[i] === 0) this.#out.send(id, this.#request);
    }
  }

  // Acceptor.

  #promise(number: number, to: string): void {
    this.#promised = number;
    this.#promisedTo = to;
    this.#save();
  }

  /** Handles phase 1 and returns whether the promise was granted. */
  onPrepare(src: string, request: Messages['prepare-view']): boolean {
    const { number } = request;
    if (!this.#replica.allowsProposer(src, request)) return false;
    if (number < this.#promised || (number === this.#promised && src !== this.#promisedTo)) {
      this.#refuse(src);
      return false;
    }
    this.abandon();
    this.#promise(number, src);
    this.#out.send(src, { type: 'promise-view', number, view: this.view });
    return true;
  }

  onAccept(src: string, { view }: Messages['accept-view']): void {
    if (view.number < this.#promised) {
      this.#refuse(src);
      return;
    }
    this.abandon();
    this.#promised = view.number;
    this.#promisedTo = src;
    this.#accept(view);
    this.#out.send(src, { type: 'view-accepted', number: view.number });
  }

  #accept(view: View): void {
    this.view = view;
    if (view.term > this.term) {
      this.begin(view.term);
      this.#replica.termBegan();
    } else this.#save();
  }

  #refuse(src: string): void {
    this.#out.send(src, { type: 'view-refused', promised: this.#promised });
  }
}
