/** An ID generator: `generate` returns 1, 2, 3, and so on. */
import type { StateMachine } from './machine.ts';
import { classifierOf } from './requests.ts';

interface Ids {
  last: number;
}

export const uniqueIdsMachine: StateMachine<Ids> = {
  name: 'unique-ids',
  init: () => ({ last: 0 }),
  classify: classifierOf({ generate: { kind: 'command', fields: {} } }),
  apply: (ids) => ({ type: 'generate_ok', id: ++ids.last }),
  query: () => {
    throw new Error('the unique-ids machine has no queries');
  },
  snapshot: ({ last }) => last,
  restore: (snapshot) => ({ last: snapshot as number }),
};
