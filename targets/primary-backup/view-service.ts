/**
 * The view service: it decides who is the primary, and who its backups are. Every node has a member of it, and a majority
 * of them decides. Each change takes the two phases of Paxos: the first learns the last view that may have been decided,
 * the second has the next one accepted, which is made of it. So views follow each other in one line, whoever proposes them
 * (as the registers of Rystsov: CASPaxos, 2018).
 */
import type { Json } from '../../protocol/message.ts';
import type { Outbox } from '../../protocol/outbox.ts';
import { countOf, majorityOf } from '../quorum.ts';
import type {
  AcceptView,
  PrepareView,
  PrimaryBackupBody,
  PromiseView,
  Registration,
  View,
  ViewAccepted,
  ViewRefused,
} from './messages.ts';

const registrationKey = 'view-service';

/** The node, as the view service sees it. */
export interface Replica {
  /** Whether it would have this other node say who serves next. */
  wouldLet(node: string, request: PrepareView): boolean;
  /** The view that it wants after `last`; undefined where it wants none, or may not be the primary. */
  nextView(number: number, last: View): View | undefined;
  /** A view that this node has proposed is in force. */
  decided(view: View): void;
  /** There is, or will be, a later primary than the one that it has followed. */
  termBegan(): void;
}

export class ViewService {
  readonly #id: string;
  readonly #nodeIds: readonly string[];
  readonly #out: Outbox<PrimaryBackupBody>;
  readonly #replica: Replica;
  readonly #mistake: string | null;

  #promised = 0;
  #promisedTo: string | null = null;
  /** The last one that this member has accepted. At first all nodes have all there is, and none is the primary. */
  view: View;
  term = 0;

  /** The greatest number that was heard of. */
  #highest = 0;
  #phase: 0 | 1 | 2 = 0;
  /** What the members are asked in this phase. */
  #question: PrepareView | AcceptView | undefined;
  readonly #answers: Uint8Array;
  /** Of the views that phase 1 has found, the last. */
  #last: View;

  constructor(
    id: string,
    nodeIds: readonly string[],
    out: Outbox<PrimaryBackupBody>,
    replica: Replica,
    mistake: string | null,
  ) {
    this.#id = id;
    this.#nodeIds = nodeIds;
    this.#out = out;
    this.#replica = replica;
    this.#mistake = mistake;
    this.view = { number: 0, term: 0, primary: null, backups: nodeIds };
    this.#last = this.view;
    this.#answers = new Uint8Array(nodeIds.length);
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
    if (this.#mistake === 'forgets-view') return;
    const registration: Registration = { promised: this.#promised, promisedTo: this.#promisedTo, view, term };
    this.#out.save(registrationKey, registration);
  }

  /** The node follows, or becomes, the primary of this term. */
  begin(term: number): void {
    if (term <= this.term) return;
    this.term = term;
    this.#highest = Math.max(this.#highest, term);
    this.#save();
  }

  // Whoever proposes a view.

  get isProposing(): boolean {
    return this.#phase !== 0;
  }

  /** What was proposed may still be accepted, and decided without this node's knowing. */
  giveUp(): void {
    this.#phase = 0;
  }

  /** Begins anew where a proposal is under way. */
  propose(lastIndex: number, lastTerm: number): void {
    this.#phase = 1;
    this.#highest = Math.max(this.#highest, this.#promised) + 1;
    this.#promise(this.#highest, this.#id);
    this.#last = this.view;
    const { view } = this;
    const number = this.#promised;
    this.#ask({ type: 'prepare-view', number, lastIndex, lastTerm });
    // To itself as well, and not at once: its own promise counts when it is on disk.
    this.#out.send(this.#id, { type: 'promise-view', number, view });
  }

  onPromise(src: string, { number, view }: PromiseView): void {
    if (this.#phase !== 1 || number !== this.#promised) return;
    if (view.number > this.#last.number) this.#last = view;
    this.#answered(src);
  }

  onAccepted(src: string, { number }: ViewAccepted): void {
    if (this.#phase === 2 && number === this.view.number) this.#answered(src);
  }

  onRefused({ promised }: ViewRefused): void {
    this.#highest = Math.max(this.#highest, promised);
    if (promised >= this.#promised) this.giveUp();
  }

  #answered(node: string): void {
    this.#answers[this.#nodeIds.indexOf(node)] = 1;
    if (countOf(this.#answers) < majorityOf(this.#nodeIds.length)) return;
    if (this.#phase === 1) this.#sendAccept();
    else {
      this.#phase = 0;
      this.#replica.decided(this.view);
    }
  }

  /**
   * A node that is not in the last view hears the other members too. One of them may have accepted a later view with it,
   * and would for ever leave it the turn that it does not take.
   */
  #sendAccept(): void {
    const view = this.#replica.nextView(this.#promised, this.#mistake === 'old-view' ? this.view : this.#last);
    if (view === undefined) return;
    this.#phase = 2;
    this.#accept(view);
    this.#ask({ type: 'accept-view', view });
    this.#out.send(this.#id, { type: 'view-accepted', number: view.number });
  }

  #ask(question: PrepareView | AcceptView): void {
    this.#question = question;
    this.#answers.fill(0);
    this.askAgain();
  }

  /** Whoever has not answered yet. */
  askAgain(): void {
    if (this.#phase === 0 || this.#question === undefined) return;
    for (const [i, id] of this.#nodeIds.entries()) {
      if (id !== this.#id && this.#answers[i] === 0) this.#out.send(id, this.#question);
    }
  }

  // Every member.

  #promise(number: number, to: string): void {
    this.#promised = number;
    this.#promisedTo = to;
    this.#save();
  }

  /** Whether it has let the other node go ahead. */
  onPrepare(src: string, request: PrepareView): boolean {
    const { number } = request;
    if (!this.#replica.wouldLet(src, request)) return false;
    if (number < this.#promised || (number === this.#promised && src !== this.#promisedTo)) {
      this.#refuse(src);
      return false;
    }
    this.giveUp();
    this.#promise(number, src);
    this.#out.send(src, { type: 'promise-view', number, view: this.view });
    return true;
  }

  onAccept(src: string, { view }: AcceptView): void {
    if (view.number < this.#promised) {
      this.#refuse(src);
      return;
    }
    this.giveUp();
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
