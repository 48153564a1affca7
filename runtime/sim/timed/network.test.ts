import { describe, expect, test } from 'vitest';
import { randomStream } from '../../../harness/support/random.ts';
import { networkLatency } from './latency.ts';
import { Network } from './network.ts';

const link = { from: 'n1', to: 'n2' };

function setUp() {
  const sent: { delayNs: number; from: number; to: number; packet: number }[] = [];
  const clock = { now: 0 };
  const random = randomStream(7, 'network');
  const network = new Network<number>(['n1', 'n2', 'n3'], random, {
    now: () => clock.now,
    latencyNs: () => networkLatency.sample(random),
    sizeOf: () => 1000,
    deliver: (delayNs, from, to, packet) => sent.push({ delayNs, from, to, packet }),
  });
  const send = (count: number) => {
    for (let i = 0; i < count; i++) network.send(0, 1, i);
    return sent.splice(0);
  };
  return { network, send, clock };
}

describe('the simulated network', () => {
  test('delivers each message once, sometimes out of order', () => {
    const { send } = setUp();
    const packets = send(500);
    expect(packets.map(({ packet }) => packet)).toEqual(Array.from({ length: 500 }, (_, i) => i));
    expect(packets.some(({ delayNs }, i) => delayNs > (packets[i + 1]?.delayNs ?? delayNs))).toBe(true);
  });

  test('a partition blocks one direction of one link until it is healed', () => {
    const { network } = setUp();
    network.partition([link]);
    expect([network.admits(0, 1), network.admits(1, 0), network.admits(0, 2)]).toEqual([false, true, true]);
    network.partition([]);
    expect(network.admits(0, 1)).toBe(true);
  });

  test('a new partition replaces the previous one', () => {
    const { network } = setUp();
    network.partition([link]);
    network.partition([{ from: 'n3', to: 'n1' }]);
    expect([network.admits(0, 1), network.admits(2, 0)]).toEqual([true, false]);
  });

  test('a loss of 30% drops about 30% of the messages until it is restored', () => {
    const { network, send } = setUp();
    network.applyPacketFault({ f: 'loss', links: [link], percent: 30 });
    const arrived = send(10_000).length;
    expect(arrived).toBeGreaterThan(6700);
    expect(arrived).toBeLessThan(7300);
    network.applyPacketFault({ f: 'loss', links: [{ from: 'n2', to: 'n1' }], percent: 100 });
    network.restore();
    expect(send(1000)).toHaveLength(1000);
  });

  test('a duplicate arrives after the original', () => {
    const { network, send } = setUp();
    network.applyPacketFault({ f: 'duplicate', links: [link], percent: 100 });
    const [first, copy, ...rest] = send(1);
    expect(rest).toEqual([]);
    expect(copy!.packet).toBe(first!.packet);
    expect(copy!.delayNs).toBeGreaterThan(first!.delayNs);
  });

  test('a delay adds its time, plus or minus the jitter', () => {
    const { network, send } = setUp();
    network.applyPacketFault({ f: 'delay', links: [link], timeMs: 100, jitterMs: 10 });
    for (const { delayNs } of send(500)) {
      expect(delayNs).toBeGreaterThanOrEqual(90_000_000);
      expect(delayNs).toBeLessThanOrEqual(140_000_000);
    }
  });

  test('reordered messages wait longer than any latency', () => {
    const { network, send } = setUp();
    network.applyPacketFault({ f: 'reorder', links: [link], percent: 50 });
    const delays = send(1000).map(({ delayNs }) => delayNs);
    expect(Math.max(...delays)).toBeGreaterThan(30_000_000);
    expect(delays.filter((delayNs) => delayNs < 10_000_000).length).toBeGreaterThan(400);
  });

  test('corrupt messages are dropped at the given rate until the link is restored', () => {
    const { network, send } = setUp();
    network.applyPacketFault({ f: 'corrupt', links: [link], percent: 20 });
    const arrived = send(10_000).length;
    expect(arrived).toBeGreaterThan(7700);
    expect(arrived).toBeLessThan(8300);
    network.restore();
    expect(send(1000)).toHaveLength(1000);
  });

  test('a rate limit serializes messages and queues them for up to a second', () => {
    const { network, send, clock } = setUp();
    // 1000 bytes take 100 ms.
    network.applyPacketFault({ f: 'rate', links: [link], bitsPerSecond: 80_000 });
    const delays = send(20).map(({ delayNs }) => delayNs);
    expect(delays).toHaveLength(11);
    for (const [i, delayNs] of delays.entries()) {
      expect(delayNs).toBeGreaterThanOrEqual((i + 1) * 100_000_000);
      expect(delayNs).toBeLessThan((i + 1) * 100_000_000 + 30_000_001);
    }
    clock.now = 5_000_000_000;
    expect(send(1)[0]!.delayNs).toBeLessThan(131_000_000);
    network.restore();
    expect(Math.max(...send(20).map(({ delayNs }) => delayNs))).toBeLessThan(30_000_001);
  });

  test('held messages wait and are all delivered on release', () => {
    const { network, send } = setUp();
    network.applyPacketFault({ f: 'hold', links: [link] });
    expect(send(5)).toEqual([]);
    network.release();
    expect(send(0).map(({ packet }) => packet)).toEqual([0, 1, 2, 3, 4]);
    expect(send(1)).toHaveLength(1);
  });

  test('a fault that names an unknown node is rejected', () => {
    const { network } = setUp();
    expect(() => network.partition([{ from: 'n1', to: 'n9' }])).toThrow('n9');
  });
});
