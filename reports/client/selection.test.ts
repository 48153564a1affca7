import { expect, test } from 'vitest';
import { MessageLog } from '../../harness/recording/message-log.ts';
import { CausalSelection } from './selection.ts';

/** Sets up a write on n1 followed by a read on n2. If `isTold`, n1 sends n2 a message in between. */
function reader(isTold) {
  const messages = new MessageLog(['clients', 'n1', 'n2'], () => 0);
  const send = (from, to, op) => messages.arrived(messages.sent(from, to, 'x', op));
  const [write, read] = [
    { index: 0, process: 0 },
    { index: 2, process: 1 },
  ];
  send('clients', 'n1', write);
  if (isTold) send('n1', 'n2');
  send('n1', 'clients', write);
  send('clients', 'n2', read);
  send('n2', 'clients', read);
  return new CausalSelection({ messages, concurrency: 2 });
}

test('names the node that could not have known about a write', () => {
  expect(reader(false).uninformedNode(2, 0)).toBe('n2');
  expect(reader(true).uninformedNode(2, 0)).toBeUndefined();
  expect(reader(false).uninformedNode(2, -1)).toBeUndefined();
});

test('relates ops and messages to the selection until it is cleared', () => {
  const chosen = reader(false);
  expect(chosen.ofOp(0)).toBeUndefined();
  chosen.selectOp(2);
  expect(chosen.ofOp(0)).toBe('concurrent');
  expect(chosen.summary()).toMatch(/0 before.*2 during/);
  chosen.clear();
  expect([chosen.ofMessage(0), chosen.summary()]).toEqual([undefined, '']);
});
