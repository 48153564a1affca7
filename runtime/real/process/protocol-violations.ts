/** Collects the protocol violations of a user's program. Serious ones make the run invalid; others are warnings. */
import type { ProgramFailure } from '../../../harness/ports.ts';
import type { UnexpectedReply } from '../real-time/clients.ts';
import { machineNs } from '../real-time/observer.ts';

/** The maximum number of distinct schema problems to report. */
const flawsMax = 5;

export class ProtocolViolations {
  readonly #violations: ProgramFailure[] = [];
  readonly #logOf: (node: string) => readonly string[];
  /** The first node that sent each kind of malformed message, by description. */
  readonly #flaws = new Map<string, string>();
  readonly #ended = new AbortController();
  readonly #unasked = new Map<string, { count: number; readonly words: string }>();
  #begunNs: number | undefined;

  /** @param logOf Returns the last lines of a node's log. */
  constructor(logOf: (node: string) => readonly string[]) {
    this.#logOf = logOf;
  }

  /** Marks the start of the run. Later violations affect the verdict. */
  begin(): void {
    this.#begunNs = machineNs();
  }

  get signal(): AbortSignal {
    return this.#ended.signal;
  }

  /**
   * Records a violation and ends the run. Returns false before the run starts, so that the caller fails the startup.
   */
  misbehaved(node: string, deed: string): boolean {
    if (this.#begunNs === undefined) return false;
    this.#violations.push({ time: machineNs() - this.#begunNs, node, deed, log: this.#logOf(node) });
    this.#ended.abort();
    return true;
  }

  answered({ node, kind, words }: UnexpectedReply): void {
    if (kind === 'unasked') {
      const known = this.#unasked.get(node);
      if (known === undefined) this.#unasked.set(node, { count: 1, words });
      else known.count++;
    } else if (!this.signal.aborted) this.misbehaved(node, `sent an invalid reply: ${words}`);
  }

  /** Records a message that Maelstrom would reject. */
  malformed(node: string, flaw: string | undefined): void {
    if (flaw !== undefined && this.#flaws.size < flawsMax && !this.#flaws.has(flaw)) this.#flaws.set(flaw, node);
  }

  /** The violations, with late logs filled in: stderr is a separate pipe and may lag behind the offending message. */
  get misdeeds(): readonly ProgramFailure[] {
    return this.#violations.map((each) => (each.log.length > 0 ? each : { ...each, log: this.#logOf(each.node) }));
  }

  get remarks(): readonly string[] {
    const unasked = [...this.#unasked].map(
      ([node, { count, words }]) =>
        `${node} sent ${count} ${count === 1 ? 'reply' : 'replies'} that matched no client request, starting with ${words.slice(0, 200)}: in_reply_to must be the msg_id of the request.`,
    );
    const flaws = [...this.#flaws].map(
      ([flaw, node]) => `${node} sent ${flaw}. ftest accepts this, but Maelstrom would reject it.`,
    );
    return [...unasked, ...flaws];
  }
}
