/** Tests Redpanda's plan and guarantees without running a server. */
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { isKnownLimitation } from '../../../harness/parts/guarantees.ts';
import { redpanda } from './system.ts';

test('all nodes are seeds of one cluster, and each advertises its own address', () => {
  const members = [1, 2, 3].map((n) => ({ id: `n${n}`, address: `10.0.0.${n}`, ports: {} }));
  for (const member of members) {
    const { files, command } = redpanda.plan({ ...member, members, folder: '/data', options: {} });
    expect(parse(files![command![1]!] as string).redpanda).toMatchObject({
      seed_servers: members.map(({ address }) => ({ host: { address, port: redpanda.peerPorts[0] } })),
      advertised_kafka_api: [{ address: member.address, port: redpanda.clientPorts[0] }],
    });
  }
});

test('redpanda tolerates power failures unless write caching is on', () => {
  expect(isKnownLimitation(redpanda.guarantees, 'kafka', ['lose-unfsynced'])).toBe(false);
  expect(isKnownLimitation(redpanda.guaranteesWith!({ write_caching_default: 'true' }, 'log'), 'kafka', ['kill'])).toBe(
    true,
  );
});
