/**
 * Transactional consume-transform-produce clients. Each consumed log has a transactional id. The client that last
 * claimed the id processes the log, starting at the group's committed offset. Clients take over logs without
 * coordination, so only the brokers' fencing prevents two of them from processing the same message.
 */
import type { Transaction } from 'kafkajs';
import { SpecError } from '../../../harness/diagnostics/bad-input.ts';
import type { ClientSetting, SystemClient } from '../../../harness/systems/server-definition.ts';
import type { Json } from '../../../node-contract/message.ts';
import type { Outcome, ServiceOp } from '../../../node-contract/service.ts';
import { assignmentsOf } from './assignments.ts';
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

/**
 * Opens a stream client.
 *
 * @param log executes polls, and sends outside transactions.
 * @param isAborted whether an error from a commit is definite.
 */
export function openStream(setting: ClientSetting, log: SystemClient, isAborted = isFenced): SystemClient {
  let tenure: Tenure | undefined;
  const assignments = assignmentsOf(setting);
  return { invoke, close };

  async function invoke(op: ServiceOp, signal: AbortSignal): Promise<Outcome> {
    if (op.f === 'subscribe') return { type: 'ok' };
    const sends = (op.value as readonly Send[]).filter(([f]) => f === 'send');
    for (const [, key] of sends) assignments.register(key);
    return op.f === 'txn' ? transact(sends, signal) : log.invoke(op, signal);
  }

  function close(): void {
    log.close();
    endTenure();
  }

  async function transact(sends: readonly Send[], signal: AbortSignal): Promise<Outcome> {
    const tenure = beginTenure();
    let isCommitting = false;
    try {
      const { transaction, value } = await withPrepareTimeout(prepare(tenure, sends, signal));
      isCommitting = true;
      await transaction.commit();
      return { type: 'ok', value };
    } catch (error) {
      if (error instanceof SpecError) throw error;
      // An open transaction is aborted when another client claims the id, or when it times out.
      endTenure();
      const type = isCommitting && !isAborted(error) ? 'info' : 'fail';
      return { type, error: isFenced(error) ? 'fenced' : (error as Error).message };
    }
  }

  /** Runs a transaction up to, but not including, its commit. */
  async function prepare(tenure: Tenure, sends: readonly Send[], signal: AbortSignal) {
    const transaction = await tenure.producer.begin();
    const value: Json[] = [['poll', await consume(tenure, transaction, signal)]];
    for (const [, key, message] of sends) {
      const [sent] = await transaction.send({ topic: topicOf(key), messages: [{ value: JSON.stringify(message) }] });
      if (sent === undefined) throw new Error(`${topicOf(key)} has no leader`);
      value.push(['send', key, [Number(sent.baseOffset), message]]);
    }
    return { transaction, value };
  }

  async function consume(tenure: Tenure, transaction: Transaction, signal: AbortSignal): Promise<Polled> {
    const { key } = tenure;
    if (key === undefined) return {};
    // Read the offset only once, after fencing. Later commits become visible some time after they are acknowledged.
    tenure.offset ??= await committedOffset(setting, topicOf(key));
    const { value } = await log.invoke({ f: 'poll', value: [['poll', null, { [key]: tenure.offset }]] }, signal);
    const [[, polled]] = value as readonly [readonly ['poll', Polled]];
    const last = polled[key]?.at(-1);
    if (last === undefined) return {};
    tenure.offset = last[0] + 1;
    await sendOffset(transaction, topicOf(key), tenure.offset);
    return polled;
  }

  function beginTenure(): Tenure {
    if (tenure?.key !== undefined) return tenure;
    const key = assignments.claim(setting.process, performance.now());
    if (key === undefined && tenure !== undefined) return tenure;
    tenure?.producer.close();
    const id = key === undefined ? `process-${setting.process}` : topicOf(key);
    tenure = { key, producer: new TransactionalProducer(setting, id) };
    return tenure;
  }

  function endTenure(): void {
    assignments.release(setting.process);
    tenure?.producer.close();
    tenure = undefined;
  }
}

const withPrepareTimeout = <Result>(work: Promise<Result>): Promise<Result> =>
  new Promise((resolve, reject) => {
    const timer = setTimeout(() => reject(new Error('the transaction timed out before its commit')), preparedWithinMs);
    work.then(resolve, reject).finally(() => clearTimeout(timer));
  });
