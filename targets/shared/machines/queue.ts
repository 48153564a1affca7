/** A FIFO queue: `enqueue {value}` and `dequeue`, which returns null if the queue is empty. */
import type { Json } from '../../../node-contract/message.ts';
import type { StateMachine } from './machine.ts';
import { classifierOf } from './requests.ts';

/** Dequeued elements stay in the array until they make up half of it, so a dequeue is amortized O(1). */
interface Queue {
  elements: Json[];
  taken: number;
}

export const queueMachine: StateMachine<Queue> = {
  name: 'queue',
  init: () => ({ elements: [], taken: 0 }),
  classify: classifierOf({
    enqueue: {
      kind: 'command',
      fields: { value: (value) => value !== undefined && value !== null },
      needs: 'value, anything but null',
    },
    dequeue: { kind: 'command', fields: {} },
  }),
  apply(queue, command) {
    if (command.type === 'enqueue') {
      queue.elements.push(command.value as Json);
      return { type: 'enqueue_ok' };
    }
    if (queue.taken === queue.elements.length) return { type: 'dequeue_ok', value: null };
    const value = queue.elements[queue.taken++]!;
    if (queue.taken * 2 > queue.elements.length) {
      queue.elements = queue.elements.slice(queue.taken);
      queue.taken = 0;
    }
    return { type: 'dequeue_ok', value };
  },
  query: () => {
    throw new Error('the queue machine has no queries');
  },
  snapshot: ({ elements, taken }) => elements.slice(taken),
  restore: (snapshot) => ({ elements: [...(snapshot as readonly Json[])], taken: 0 }),
};
