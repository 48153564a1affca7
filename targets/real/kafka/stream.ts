/**
 * Transactional consume-transform-produce clients. Each consumed log has a transactional id. The client that last
 * claimed the id processes the log, starting at the group's committed offset. Clients take over logs without
 * coordination, so only the brokers' fencing prevents two of them from processing the same message.
 */
import type { Transaction } from 'kafkajs';
import { SpecError } from '../../../harness/spec.ts';
import type { ClientSetting, SystemClient } from '../../../harness/systems/container-system.ts';
import type { Json } from '../../../node-contract/message.ts';
import type { Outcome, ServiceOp } from '../../../node-contract/service.ts';
import { type Assignments, assignmentsOf } from './assignments.ts';
import { topicOf } from './client.ts';
import { committedOffset } from './group.ts';
import { isFenced, sendOffset, TransactionalProducer } from './producer.ts';

/** Shorter than the default op timeout, because giving up before the commit is a definite failure. */
const preparedWithinMs = 4000;

type Send = readonly ['send', string, Json];
type Polled = Readonly<Record<string, readonly (readonly [offset: number, message: Json])[]>>;

/** The state that lasts as long as one producer. */
interface Tenure {
  readonly producer: TransactionalProducer;
  /** The key of the log being processed, if any. */
  readonly key: string | undefined;
  /** The next offset to consume. */
  offset?: number;
}

class StreamClient implements SystemClient {
  readonly #setting: ClientSetting;
  readonly #log: SystemClient;
  readonly #isAborted: typeof isFenced;
  #tenure: Tenure | undefined;
  readonly #assignments: Assignments;

  constructor(setting: ClientSetting, log: SystemClient, isAborted: typeof isFenced) {
    this.#isAborted = isAborted;
    this.#setting = setting;
    this.#log = log;
    this.#assignments = assignmentsOf(setting);
  }

  async invoke(op: ServiceOp, signal: AbortSignal): Promise<Outcome> {
    if (op.f === 'subscribe') return { type: 'ok' };
    const sends = (op.value as readonly Send[]).filter(([f]) => f === 'send');
    for (const [, key] of sends) this.#assignments.register(key);
    return op.f === 'txn' ? this.#transact(sends, signal) : this.#log.invoke(op, signal);
  }

  close(): void {
    this.#log.close();
    this.#endTenure();
  }

  async #transact(sends: readonly Send[], signal: AbortSignal): Promise<Outcome> {
    const tenure = this.#beginTenure();
    let isCommitting = false;
    try {
      const { transaction, value } = await withPrepareTimeout(this.#prepare(tenure, sends, signal));
      isCommitting = true;
      await transaction.commit();
      return { type: 'ok', value };
    } catch (error) {
      if (error instanceof SpecError) throw error;
      // An open transaction is aborted when another client claims the id, or when it times out.
      this.#endTenure();
      const type = isCommitting && !this.#isAborted(error) ? 'info' : 'fail';
      return { type, error: isFenced(error) ? 'fenced' : (error as Error).message };
    }
  }

  /** Runs a transaction up to, but not including, its commit. */
  async #prepare(tenure: Tenure, sends: readonly Send[], signal: AbortSignal) {
    const transaction = await tenure.producer.begin();
    const value: Json[] = [['poll', await this.#consume(tenure, transaction, signal)]];
    for (const [, key, message] of sends) {
      const [sent] = await transaction.send({ topic: topicOf(key), messages: [{ value: JSON.stringify(message) }] });
      if (sent === undefined) throw new Error(`${topicOf(key)} has no leader`);
      value.push(['send', key, [Number(sent.baseOffset), message]]);
    }
    return { transaction, value };
  }

  async #consume(tenure: Tenure, transaction: Transaction, signal: AbortSignal): Promise<Polled> {
    const { key } = tenure;
    if (key === undefined) return {};
    // Read the offset only once, after fencing. Later commits become visible some time after they are acknowledged.
    tenure.offset ??= await committedOffset(this.#setting, topicOf(key));
    const { value } = await this.#log.invoke({ f: 'poll', value: [['poll', null, { [key]: tenure.offset }]] }, signal);
    const [[, polled]] = value as readonly [readonly ['poll', Polled]];
    const last = polled[key]?.at(-1);
    if (last === undefined) return {};
    tenure.offset = last[0] + 1;
    await sendOffset(transaction, topicOf(key), tenure.offset);
    return polled;
  }

  #beginTenure(): Tenure {
    if (this.#tenure?.key !== undefined) return this.#tenure;
    const key = this.#assignments.claim(this.#setting.process, performance.now());
    if (key === undefined && this.#tenure !== undefined) return this.#tenure;
    this.#tenure?.producer.close();
    const id = key === undefined ? `process-${this.#setting.process}` : topicOf(key);
    this.#tenure = { key, producer: new TransactionalProducer(this.#setting, id) };
    return this.#tenure;
  }

  #endTenure(): void {
    this.#assignments.release(this.#setting.process);
    this.#tenure?.producer.close();
    this.#tenure = undefined;
  }
}

const withPrepareTimeout = <Result>(work: Promise<Result>): Promise<Result> =>
  new Promise((resolve, reject) => {
    const timer = setTimeout(() => reject(new Error('the transaction timed out before its commit')), preparedWithinMs);
    work.then(resolve, reject).finally(() => clearTimeout(timer));
  });

/**
 * Opens a stream client.
 *
 * @param log executes polls, and sends outside transactions.
 * @param isAborted whether an error from a commit is definite.
 */
export const openStream = (setting: ClientSetting, log: SystemClient, isAborted = isFenced): SystemClient =>
  new StreamClient(setting, log, isAborted);
