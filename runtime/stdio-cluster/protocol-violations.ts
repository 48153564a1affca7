/** Collects the protocol violations of a user's program. Serious ones make the run invalid; others are warnings. */
import type { ProgramFailure } from '../../harness/results/execution.ts';
import type { UnexpectedReply } from '../cluster/clients.ts';
import { machineNs } from '../cluster/observer.ts';

/** The maximum number of distinct schema problems to report. */
const schemaErrorsMax = 5;

export class ProtocolViolations {
  readonly #violations: ProgramFailure[] = [];
  readonly #logOf: (node: string) => readonly string[];
  /** The first node that sent each kind of malformed message, by description. */
  readonly #schemaErrors = new Map<string, string>();
  readonly #ended = new AbortController();
  readonly #unsolicited = new Map<string, { count: number; readonly text: string }>();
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
  record(node: string, deed: string): boolean {
    if (this.#begunNs === undefined) return false;
    this.#violations.push({ time: machineNs() - this.#begunNs, node, deed, log: this.#logOf(node) });
    this.#ended.abort();
    return true;
  }

  unexpectedReply({ node, kind, text }: UnexpectedReply): void {
    if (kind === 'unasked') {
      const known = this.#unsolicited.get(node);
      if (known === undefined) this.#unsolicited.set(node, { count: 1, text });
      else known.count++;
    } else if (!this.signal.aborted) this.record(node, `sent an invalid reply: ${text}`);
  }

  /** Records a message that Maelstrom would reject. */
  malformed(node: string, schemaError: string | undefined): void {
    if (schemaError !== undefined && this.#schemaErrors.size < schemaErrorsMax && !this.#schemaErrors.has(schemaError))
      this.#schemaErrors.set(schemaError, node);
  }

  /** The violations, with late logs filled in: stderr is a separate pipe and may lag behind the offending message. */
  get violations(): readonly ProgramFailure[] {
    return this.#violations.map((each) => (each.log.length > 0 ? each : { ...each, log: this.#logOf(each.node) }));
  }

  get remarks(): readonly string[] {
    const unsolicited = [...this.#unsolicited].map(
      ([node, { count, text }]) =>
        `${node} sent ${count} ${count === 1 ? 'reply' : 'replies'} that matched no client request, starting with ${text.slice(0, 200)}: in_reply_to must be the msg_id of the request.`,
    );
    const schemaErrors = [...this.#schemaErrors].map(
      ([schemaError, node]) => `${node} sent ${schemaError}. ftest accepts this, but Maelstrom would reject it.`,
    );
    return [...unsolicited, ...schemaErrors];
  }
}
