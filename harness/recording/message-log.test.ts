import { describe, expect, test } from 'vitest';
import { createRegistry } from '../../engine/registry.ts';
import { unrecorded } from '../run/memory-journal.ts';
import { resolveTest } from '../run/resolved-test.ts';
import { runTest } from '../run/run.ts';
import { defaultSpec } from '../spec/spec.ts';

const registry = createRegistry();

const run = async (spec, journal = {}) =>
  runTest(resolveTest(spec, registry), await registry.runtimes.get('sim')(), { ...unrecorded, ...journal });

const rowsOf = ({ places, types, from, to, type, ...columns }) =>
  from.map((_, row) => ({
    from: places[from[row]],
    to: places[to[row]],
    type: types[type[row]],
    sentUs: columns.sentUs[row],
    tookUs: columns.tookUs[row],
    sentMeanwhile: columns.sentMeanwhile[row],
    op: columns.op[row],
    process: columns.process[row],
  }));

const time = { timeLimitMs: 2000, nemesisIntervalMs: 500 };

describe.each([
  ['the simulator', { ...defaultSpec('raft', 'register', 3), ...time, nemesis: ['partition', 'kill'] }],
  ['any-order runs', { ...defaultSpec('raft', 'register', 3, 3), ...time, nemesis: ['any-order'], rate: 40 }],
])('messages in %s', (_, spec) => {
  test('are recorded on request without changing the run', async () => {
    const plain = await run(spec);
    const logged = await run(spec, { messagesFromMs: 0 });
    expect(plain.messages).toBeUndefined();
    expect(logged.results.history).toEqual(plain.results.history);
    const rows = rowsOf(logged.messages);
    expect(rows).toHaveLength(logged.messages.total);
    expect(rows.some(({ tookUs }) => tookUs === -1)).toBe(true);
    // A delivery that precedes a send must not have a later timestamp.
    for (const [row, { sentUs, tookUs, sentMeanwhile }] of rows.entries()) {
      const next = rows[row + sentMeanwhile + 1];
      if (tookUs >= 0 && next !== undefined) expect(sentUs + tookUs).toBeLessThanOrEqual(next.sentUs);
    }
  });

  test('are linked to their op', async () => {
    const { history, messages } = await run(spec, { messagesFromMs: 0 });
    const rows = rowsOf(messages);
    const answered = [...history.ops()].filter(({ type, process }) => type === 'ok' && process !== 'nemesis');
    expect(answered.length).toBeGreaterThan(10);
    for (const { process } of answered) {
      const own = rows.filter((row) => row.process === process);
      expect(own[0]).toMatchObject({ from: 'clients' });
      const last = own.findLast(({ to }) => to === 'clients');
      expect(own.some(({ op, from }) => from === 'clients' && op === last.op)).toBe(true);
    }
  });

  test('are only counted before messagesFromMs', async () => {
    const { messages } = await run(spec, { messagesFromMs: 1000 });
    expect(messages.sentUs[0]).toBeGreaterThanOrEqual(1e6);
    expect(messages.sentUs.length).toBeLessThan(messages.total);
  });
});
