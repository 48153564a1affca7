import { expect, test } from 'vitest';
import { addToFaultLog, emptyFaultLog } from './fault-log.ts';

const kill = (time) => ({ time, process: 'nemesis', type: 'info', f: 'kill', value: { f: 'kill', nodes: ['n1'] } });
const write = (time, type = 'invoke') => ({ time, process: 0, type, f: 'write', value: 1 });

test('the log has the first invocation after each fault', () => {
  const log = emptyFaultLog();
  for (const op of [write(1), kill(2), write(3, 'ok'), write(4), write(5), kill(6), kill(7), write(8)])
    addToFaultLog(log, op);
  expect(log.nextOpsNs).toEqual([4, 8]);
});
