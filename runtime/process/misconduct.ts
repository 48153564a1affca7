/** Protocol violations by a user's program. A misdeed ends the run with an invalid verdict; a remark is only a warning. */
import type { Misdeed } from '../../harness/ports.ts';
import type { StrangeAnswer } from '../real-time/clients.ts';
import { machineNs } from '../real-time/observer.ts';

/** The most kinds of malformed message that are reported. */
const flawsMax = 5;

export class Misconduct {
  readonly #misdeeds: Misdeed[] = [];
  readonly #logOf: (node: string) => readonly string[];
  /** By description, the first node that sent such a message. */
  readonly #flaws = new Map<string, string>();
  readonly #ended = new AbortController();
  readonly #unasked = new Map<string, { count: number; readonly words: string }>();
  #begunNs: number | undefined;

  /** @param logOf the last lines of a node's log so far */
  constructor(logOf: (node: string) => readonly string[]) {
    this.#logOf = logOf;
  }

  /** From now on it is the verdict's business. */
  begin(): void {
    this.#begunNs = machineNs();
  }

  get signal(): AbortSignal {
    return this.#ended.signal;
  }

  /** False where the run has not begun: then it need not begin. */
  misbehaved(node: string, deed: string): boolean {
    if (this.#begunNs === undefined) return false;
    this.#misdeeds.push({ time: machineNs() - this.#begunNs, node, deed, log: this.#logOf(node) });
    this.#ended.abort();
    return true;
  }

  answered({ node, kind, words }: StrangeAnswer): void {
    if (kind === 'unasked') {
      const known = this.#unasked.get(node);
      if (known === undefined) this.#unasked.set(node, { count: 1, words });
      else known.count++;
    } else if (!this.signal.aborted) this.misbehaved(node, `gave an answer that makes no sense: ${words}`);
  }

  /** Notes a message that Maelstrom would reject. */
  malformed(node: string, flaw: string | undefined): void {
    if (flaw !== undefined && this.#flaws.size < flawsMax && !this.#flaws.has(flaw)) this.#flaws.set(flaw, node);
  }

  /** Stderr is a separate pipe, so its first lines may arrive after the message that was wrong. */
  get misdeeds(): readonly Misdeed[] {
    return this.#misdeeds.map((each) => (each.log.length > 0 ? each : { ...each, log: this.#logOf(each.node) }));
  }

  get remarks(): readonly string[] {
    const unasked = [...this.#unasked].map(
      ([node, { count, words }]) =>
        `${node} answered clients ${count} times in reply to nothing that they had asked, first by ${words.slice(0, 200)}: in_reply_to must be the msg_id of the request.`,
    );
    const flaws = [...this.#flaws].map(
      ([flaw, node]) => `${node} sent ${flaw}. ftest accepts this, but Maelstrom would reject it.`,
    );
    return [...unasked, ...flaws];
  }
}
