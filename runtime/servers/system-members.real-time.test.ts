import { expect, test } from 'vitest';
import { manageMembers } from './system-members.ts';

test('a node that is waiting to rejoin does so before another is killed for its removal', async () => {
  const events: string[] = [];
  const nodes = ['n1', 'n2', 'n3'].map((id) => ({ id, endpoint: {}, kill: async () => events.push(`kill ${id}`) }));
  const members = manageMembers({ remove() {}, add() {} }, nodes, async ({ id }) => void events.push(`join ${id}`));
  const faults = [
    { f: 'remove', node: 'n3' },
    { f: 'add', node: 'n3' },
    { f: 'remove', node: 'n2' },
  ];
  await Promise.all(faults.map((fault) => members.apply(fault)));
  expect(events).toEqual(['kill n3', 'join n3', 'kill n2']);
});
