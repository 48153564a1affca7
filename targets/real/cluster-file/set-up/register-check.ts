/**
 * Writes and reads a few keys before any fault. This shows that the lines work, and gives examples of replies whose meaning is
 * certain: a write has succeeded if a read returns its value.
 */
import type { SetUpFailed } from '../../../../harness/diagnostics/failures.ts';
import type { Endpoint } from '../../../../harness/systems/server-definition.ts';
import { control } from '../data-client.ts';
import type { Meaning, ReplyReader } from '../replies/reply-reader.ts';
import { type Exchange, type Exchanges, pollUntil, succeeded, wasAnswered } from './exchanges.ts';

interface Entry {
  readonly key: number;
  readonly value: number;
}

/** A counter in a reply needs three examples to be recognized. */
const exampleCount = 3;
const plainReadsMax = 2;
/** How long a replica may take to return a write, if only an example depends on that. */
const replicationMs = 2000;
/** A read of a missing key may be refused, or may go to a node that does not own the key. */
const missingAttemptsMax = 30;

/** One attempt. A SetUpFailed ends it, and its reader must then be discarded. */
export class RegisterCheck {
  readonly #exchanges: Exchanges;
  readonly #reader: ReplyReader;
  readonly #endpoints: readonly Endpoint[];
  /** How long a write may take to become visible. */
  readonly #lagMs: number;
  /** The node that has accepted the latest write. */
  #leader: Endpoint;
  /** The first key that each node has returned. */
  readonly #confirmed = new Map<Endpoint, number>();

  constructor(exchanges: Exchanges, reader: ReplyReader, lagMs: number) {
    this.#exchanges = exchanges;
    this.#reader = reader;
    this.#endpoints = exchanges.requests.endpoints;
    this.#lagMs = lagMs;
    this.#leader = this.#endpoints[0]!;
  }

  async run(): Promise<void> {
    const { settings } = this.#exchanges.requests;
    // The first write is not an example, because it may have waited for an election, and succeeded despite an error.
    await this.#write(control);
    for (let i = 0; i < exampleCount; i++) await this.#learnOverwrite(await this.#learnWriteAndMissing());
    for (let i = 0; i < exampleCount && settings.cas !== undefined; i++) await this.#learnCas();
    for (let i = 0; i < exampleCount && settings.delete !== undefined; i++) await this.#learnDelete();
    const leader = this.#leader;
    for (const node of this.#endpoints) if (node !== leader) await this.#checkOtherNode(node, leader);
  }

  /** Reads until the node returns the value. Resolves with the last read if it never does, and otherwise with undefined. */
  async #readWithout(node: Endpoint, { key, value }: Entry, withinMs = this.#lagMs): Promise<Exchange | undefined> {
    this.#reader.sent(value);
    const hasValue = ({ fields }: Exchange): boolean => this.#reader.learnValue(fields, value);
    const read = await this.#readUntil(node, key, hasValue, withinMs);
    if (!hasValue(read)) return read;
    this.#exchanges.participation.served(node);
    return undefined;
  }

  #readUntil(
    node: Endpoint,
    key: number,
    isDone: (read: Exchange) => boolean,
    withinMs = this.#lagMs,
  ): Promise<Exchange> {
    let count = 0;
    const read = async (): Promise<Exchange> => {
      // Some systems apply or serve an entry only after the next one.
      if (++count > plainReadsMax && this.#confirmed.size > 0)
        await this.#exchanges.data(this.#leader, 'write', control);
      return this.#exchanges.data(node, 'read', { key });
    };
    return pollUntil(read, isDone, withinMs);
  }

  /** Writes to each node in turn, until a read confirms it. */
  async #write(entry: Entry): Promise<Exchange> {
    const failed: Exchange[] = [];
    for (const node of new Set([this.#leader, ...this.#endpoints])) {
      // Otherwise a late effect of an earlier attempt could confirm this one.
      const own = entry === control || failed.length === 0 ? entry : { ...entry, value: this.#exchanges.fresh().value };
      const write = await this.#exchanges.data(node, 'write', own);
      const read = succeeded(write) ? await this.#readWithout(node, own) : write;
      if (read === undefined) {
        this.#leader = node;
        if (!this.#confirmed.has(node)) this.#confirmed.set(node, entry.key);
        return write;
      }
      failed.push(...new Set([write, read]));
    }
    throw this.#noWrite(failed);
  }

  #noWrite(failed: readonly Exchange[]): SetUpFailed {
    const exchanges = this.#exchanges;
    const [write, read, client] = [exchanges.name('write'), exchanges.name('read'), exchanges.name('client')];
    const ifNoLeader = `If the replies or the log show that there is no leader, remove any data that the server has left in the project, or ${this.#howToJoin}`;
    const ending = exchanges.requests.kind === 'line' ? ' If a reply is not exactly one line, add "end: TEXT".' : '';
    if (!failed.some(wasAnswered))
      return exchanges.failure(
        'no node answered a write',
        failed,
        `Check the kind and port in ${client}. ${ifNoLeader}${ending}`,
      );
    const unanswered = failed.find((each) => !wasAnswered(each));
    if (unanswered !== undefined) {
      const { endpoint, request } = unanswered;
      const advice = `If it is the leader, it may be unable to reach the other nodes, or have a bug: try the request on real processes. Otherwise correct ${exchanges.name(request.name)}, or ${this.#howToJoin}`;
      return exchanges.failure(
        `${endpoint.node} did not answer a ${request.name}, and no other node served`,
        [...new Set([unanswered, ...failed])],
        advice,
      );
    }
    if (!failed.some(succeeded))
      return exchanges.failure('no node accepted a write', failed, `Correct ${write}. ${ifNoLeader}`);
    const advice = `If a node has accepted the write, correct ${read}, and otherwise ${write}. If both are right, the server acknowledges writes that it has not applied. ${ifNoLeader}${ending}`;
    return exchanges.failure('no read returned the value that was written', failed, advice);
  }

  get #howToJoin(): string {
    const { settings } = this.#exchanges.requests;
    const keys = (['firstFlags', 'joinFlags', 'init', 'join', 'add'] as const).filter((key) => key in settings);
    const place = keys[0]?.endsWith('Flags') ? ' Flags go to the end of the start line, unless it has {flags}.' : '';
    if (keys.length > 0) return `correct ${keys.map((key) => this.#exchanges.name(key)).join(' or ')}.${place}`;
    return `correct the peers in ${this.#exchanges.name('start')}, or add firstFlags, joinFlags, init, join, or add.`;
  }

  #learn(meaning: Meaning, exchange: Exchange): void {
    this.#reader.learn(meaning, exchange.fields);
    if (this.#reader.means(meaning, exchange.fields)) return;
    if (exchange.fields.reply.isAcceptance && this.#exchanges.requests.settings.ok === undefined) {
      const advice = `Change ${this.#exchanges.name('write')} to a request that waits for its result. If this reply does promise that the write is stored, add "ok: HTTP 202".`;
      throw this.#exchanges.failure('a write was only accepted, not acknowledged', [exchange], advice);
    }
    const key = meaning === 'missing' ? 'missing' : 'ok';
    const advice = `Correct or remove ${this.#exchanges.name(key)}.`;
    throw this.#exchanges.failure(`the text in ${key} is not in this reply`, [exchange], advice);
  }

  /** Whether the node returns data at this moment, so that its previous reply was not a refusal. */
  async #serves(node: Endpoint): Promise<boolean> {
    const read = await this.#exchanges.data(node, 'read', { key: this.#confirmed.get(node) ?? control.key });
    return this.#reader.valueIn(read.fields) !== undefined;
  }

  /** A reply for a missing key is an example only if the same node serves a read, and then accepts that key. Returns the key. */
  async #learnWriteAndMissing(): Promise<number> {
    for (let attempt = 1; ; attempt++) {
      const [entry, node] = [this.#exchanges.fresh(), this.#leader];
      const read = await this.#exchanges.data(node, 'read', { key: entry.key });
      const wasServing = await this.#serves(node);
      const write = await this.#write(entry);
      this.#learn('write', write);
      if (wasServing && write.endpoint === node) {
        this.#learnMissing(read);
        return entry.key;
      }
      if (attempt < missingAttemptsMax) continue;
      const advice = `Check that ${this.#exchanges.name('read')} leaves its key unchanged, and that the cluster keeps its leader.`;
      throw this.#exchanges.failure('no node has returned the same key twice', [read, write], advice);
    }
  }

  #learnMissing(read: Exchange): void {
    if (!wasAnswered(read) || this.#reader.valueIn(read.fields) !== undefined) {
      const advice = `Change ${this.#exchanges.name('read')} to a request that looks up only {key}, without waiting.`;
      throw this.#exchanges.failure('a read of a missing key did not say that it is missing', [read], advice);
    }
    this.#learn('missing', read);
    const { kind, text } = read.fields.reply;
    const isSilent = kind === 'success' && text.trim() === '';
    if ((kind === 'error' || isSilent) && this.#exchanges.requests.settings.missing === undefined)
      this.#reader.isMissingAmbiguous = true;
  }

  async #learnOverwrite(key: number): Promise<void> {
    const advice = `Change ${this.#exchanges.name('write')} to a request that also replaces a value.`;
    const entry = { key, value: this.#exchanges.fresh().value };
    const write = await this.#exchanges.data(this.#leader, 'write', entry);
    const read = await this.#readWithout(this.#leader, entry);
    if (read !== undefined || !succeeded(write))
      throw this.#exchanges.failure(
        'a second write to a key did not replace its value',
        [write, read ?? []].flat(),
        advice,
      );
    this.#learn('write', write);
  }

  async #learnCas(): Promise<void> {
    const exchanges = this.#exchanges;
    const { key } = exchanges.fresh();
    await this.#write({ key, value: exchanges.fresh().value });
    const expected = this.#reader.valueIn((await exchanges.data(this.#leader, 'read', { key })).fields) ?? 0;
    const next = { key, value: exchanges.fresh().value };
    const change = await exchanges.data(this.#leader, 'cas', { ...next, expected });
    const unchanged = await this.#readWithout(this.#leader, next);
    const mismatch = await exchanges.data(this.#leader, 'cas', { key, expected, value: exchanges.fresh().value });
    const read = unchanged ?? (await this.#readWithout(this.#leader, next));
    const advice = `Correct or remove ${exchanges.name('cas')}.`;
    const shown = [change, mismatch, read ?? []].flat();
    if (read !== undefined || !succeeded(change))
      throw exchanges.failure('of two compare-and-sets, exactly the first must take effect', shown, advice);
    this.#reader.learn('cas', change.fields);
    this.#reader.learn('mismatch', mismatch.fields);
    if (this.#reader.means('cas', mismatch.fields))
      throw exchanges.failure('the reply to a compare-and-set does not show whether it took effect', shown, advice);
  }

  async #learnDelete(): Promise<void> {
    const { key, value } = this.#exchanges.fresh();
    await this.#write({ key, value });
    const removal = await this.#exchanges.data(this.#leader, 'delete', { key });
    const isGone = ({ fields }: Exchange): boolean => this.#reader.valueIn(fields) === undefined;
    const read = await this.#readUntil(this.#leader, key, isGone);
    const advice = `Correct or remove ${this.#exchanges.name('delete')}.`;
    if (!succeeded(removal) || !isGone(read))
      throw this.#exchanges.failure('a delete did not remove its key', [removal, read], advice);
    if (!(await this.#serves(this.#leader))) return;
    this.#reader.learn('delete', removal.fields);
    this.#learnMissing(read);
  }

  /** A node may serve or refuse, but it must belong to the cluster, and its refusals must not look like answers. */
  async #checkOtherNode(node: Endpoint, leader: Endpoint): Promise<void> {
    const exchanges = this.#exchanges;
    const entry = exchanges.fresh();
    const write = await exchanges.data(node, 'write', entry);
    const looksAccepted = this.#reader.means('write', write.fields);
    const lagMs = looksAccepted ? this.#lagMs : 0;
    const onLeader = succeeded(write) ? await this.#readWithout(leader, entry, lagMs) : write;
    const onNode = succeeded(write) ? await this.#readWithout(node, entry, 0) : write;
    const isOnlyAccepted = write.fields.reply.isAcceptance && !looksAccepted;
    if (onLeader === undefined && !isOnlyAccepted) this.#learn('write', write);
    if (onLeader === undefined) return this.#checkReadsOf(node);
    if (looksAccepted && onNode !== undefined) {
      const advice = `Change ${exchanges.name('write')} to a request whose reply shows a refusal, or add "ok: TEXT" with text that only a success has.`;
      throw exchanges.failure(
        `${node.node} replied as to a successful write, but no read returns it`,
        [write, onLeader],
        advice,
      );
    }
    if (looksAccepted && this.#reader.means('missing', onLeader.fields)) {
      const advice = `The nodes have not formed one cluster: ${this.#howToJoin}`;
      throw exchanges.failure(`a write to ${node.node} did not reach ${leader.node}`, [write, onLeader], advice);
    }
    await this.#checkReadsOf(node);
  }

  async #checkReadsOf(node: Endpoint): Promise<void> {
    const exchanges = this.#exchanges;
    const hasValue = ({ fields }: Exchange): boolean => this.#reader.learnValue(fields, control.value);
    const looksMissing = (each: Exchange): boolean =>
      !hasValue(each) && this.#reader.means('missing', each.fields) && !this.#reader.isMissingAmbiguous;
    const read = await this.#readUntil(node, control.key, (each) => !looksMissing(each));
    if (hasValue(read)) {
      exchanges.participation.served(node);
      await this.#learnMissingOn(node);
    }
    if (!looksMissing(read)) return;
    const advice = `If ${node.node} has not joined, ${this.#howToJoin} If this is how it refuses a read, add "missing: ambiguous".`;
    throw exchanges.failure(`${node.node} says that a key is missing which another node has`, [read], advice);
  }

  /**
   * A node may have a reply of its own for a missing key. It is an example only if the node serves a read before and after it, and
   * gives it for several keys, because a node of a sharded store may refuse just those that it does not own.
   */
  async #learnMissingOn(node: Endpoint): Promise<void> {
    const exchanges = this.#exchanges;
    if (exchanges.requests.settings.missing !== undefined) return;
    const examples: Exchange[] = [];
    while (examples.length < exampleCount) {
      const read = await exchanges.data(node, 'read', { key: exchanges.fresh().key });
      const { reply, outline } = read.fields;
      const isNew = wasAnswered(read) && reply.kind !== 'error' && !this.#reader.means('missing', read.fields);
      if (!isNew || outline !== (examples[0] ?? read).fields.outline || !(await this.#serves(node))) return;
      examples.push(read);
    }
    // The node must also return such a key once it exists.
    const entry = { key: exchanges.fresh().key, value: exchanges.fresh().value };
    const before = await exchanges.data(node, 'read', { key: entry.key });
    const write = await exchanges.data(this.#leader, 'write', entry);
    const isSame = before.fields.outline === examples[0]!.fields.outline;
    if (!isSame || !succeeded(write) || (await this.#readWithout(node, entry, replicationMs)) !== undefined) return;
    for (const read of examples) this.#learnMissing(read);
  }
}
