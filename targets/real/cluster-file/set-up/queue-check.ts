/** Passes a few elements through the queue before any fault, learns the replies, and leaves the queue empty. */
import type { Endpoint } from '../../../../harness/systems/server-definition.ts';
import type { ReplyReader } from '../replies/reply-reader.ts';
import { type Exchange, type Exchanges, pollUntil, succeeded, wasAnswered } from './exchanges.ts';

const exampleCount = 3;

export async function checkQueue(exchanges: Exchanges, reader: ReplyReader, lagMs: number): Promise<void> {
  const advice = `Correct ${exchanges.name('enqueue')} or ${exchanges.name('dequeue')}.`;
  const { endpoints } = exchanges.requests;
  const failed: Exchange[] = [];

  /** Also removes the elements of earlier attempts. */
  async function passElement(from: Endpoint, to: Endpoint): Promise<{ enqueue: Exchange; hasArrived: boolean }> {
    const { value } = exchanges.fresh();
    reader.sent(value);
    const enqueue = await exchanges.data(from, 'enqueue', { value });
    const hasValue = ({ fields }: Exchange): boolean => reader.learnValue(fields, value);
    const dequeue = succeeded(enqueue) && (await pollUntil(() => exchanges.data(to, 'dequeue'), hasValue, lagMs));
    const hasArrived = dequeue !== false && hasValue(dequeue);
    if (hasArrived) exchanges.participation.served(to);
    else failed.push(enqueue, ...(dequeue ? [dequeue] : []));
    return { enqueue, hasArrived };
  }

  const notPassed = () => exchanges.failure('no dequeue returned the element that was enqueued', failed, advice);
  let leader: Endpoint | undefined;
  for (const node of endpoints) leader ??= (await passElement(node, node)).hasArrived ? node : undefined;
  if (leader === undefined) throw notPassed();
  for (let i = 0; i < exampleCount; i++) {
    const empty = await exchanges.data(leader, 'dequeue');
    if (!wasAnswered(empty) || reader.valueIn(empty.fields) !== undefined)
      throw exchanges.failure(
        'a dequeue must remove its element, and return at once if there is none',
        [empty],
        advice,
      );
    const { enqueue, hasArrived } = await passElement(leader, leader);
    if (!hasArrived) throw notPassed();
    if (reader.isMereAcceptance(enqueue.fields)) {
      const remedy = `Change ${exchanges.name('enqueue')} to a request that waits for its result. If this reply does promise that the element is stored, add "ok: HTTP 202".`;
      throw exchanges.failure('an enqueue was only accepted, not acknowledged', [enqueue], remedy);
    }
    reader.learn('empty', empty.fields);
    reader.learn('enqueue', enqueue.fields);
  }
  await learnLengths(exchanges, reader, leader, lagMs, advice);
  for (const node of endpoints.filter((each) => each !== leader)) {
    const { enqueue, hasArrived } = await passElement(node, leader);
    if (hasArrived) reader.learn('enqueue', enqueue.fields);
    const empty = await exchanges.data(node, 'dequeue');
    if (!hasArrived && (reader.means('enqueue', enqueue.fields) || reader.means('empty', empty.fields)))
      throw exchanges.failure(
        `${node.node} does not serve the queue, but a reply looks like a success`,
        [enqueue, empty],
        advice,
      );
  }
}

/** Fills the queue, because the reply to an enqueue may be its length. */
async function learnLengths(
  exchanges: Exchanges,
  reader: ReplyReader,
  node: Endpoint,
  lagMs: number,
  advice: string,
): Promise<void> {
  const waiting = new Map<number | undefined, Exchange>();
  for (let i = 0; i < exampleCount; i++) {
    const { value } = exchanges.fresh();
    reader.sent(value);
    waiting.set(value, await exchanges.data(node, 'enqueue', { value }));
  }
  while (waiting.size > 0) {
    const isAwaited = ({ fields }: Exchange): boolean => waiting.has(reader.valueIn(fields));
    const dequeue = await pollUntil(() => exchanges.data(node, 'dequeue'), isAwaited, lagMs);
    const value = reader.valueIn(dequeue.fields);
    const enqueue = waiting.get(value);
    if (enqueue === undefined || !succeeded(enqueue))
      throw exchanges.failure(
        'the queue did not return each of several elements',
        [...waiting.values(), dequeue],
        advice,
      );
    reader.learn('enqueue', enqueue.fields);
    waiting.delete(value);
  }
}
