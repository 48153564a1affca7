import { expect, test } from 'vitest';
import { createRegistry } from '../engine/registry.ts';
import { faultDescriptors, faultNames } from '../harness/spec/fault.ts';
import { withKind } from '../harness/systems/target-kind.ts';
import { completeTarget } from '../harness/systems/validate-target.ts';
import { refusalOf } from './real/kernel-pods/refusals.ts';
import { faultsOf, hosts } from './testing/fault-support.ts';
import { puppet } from './testing/puppet.ts';

const serverWith = (fields) =>
  withKind(
    completeTarget({
      name: 'complete',
      defaultWorkload: 'register',
      clients: { register: () => ({ invoke: async () => ({ type: 'ok' }), close() {} }) },
      clientPorts: [80],
      peerPorts: [81],
      membership: { add() {}, remove() {} },
      operations: [{ name: 'compact', summary: '', run() {} }],
      plan: ({ folder }) => ({ entrypoint: ['node'], volumes: [folder], ...fields }),
    }),
  );

/** Targets that together declare everything. One server cannot have both a fake clock and several processes. */
const targets = {
  'state-machine': [withKind(puppet)],
  server: [
    serverWith({ clock: 'libfaketime' }),
    serverWith({ processes: { one: { command: ['one.js'] }, other: { command: ['other.js'] } } }),
  ],
  program: [{ kind: 'program', name: 'program' }],
  'existing-cluster': [undefined],
};

/** The refusals that depend on what this machine has installed. */
const missingPrerequisite = /^libfaketime is missing|^disk faults need /;

test.each(hosts)('%s injects exactly the faults in the table, and their inverses', async (host) => {
  const [name, kind] = host.split(' ');
  const runtime = name === 'pods' ? undefined : await createRegistry().runtimes.get(name)();
  const isInjected = (f) =>
    targets[kind]
      .map((target) => (runtime ? runtime.refuses(f, target) : refusalOf(f, {}, target)))
      .some((reason) => reason === undefined || missingPrerequisite.test(reason));
  const expected = faultsOf(host);
  expect(faultNames.filter(isInjected)).toEqual(expected);
  const needed = expected.map((f) => faultDescriptors.get(f).inverse);
  expect(needed.filter((inverse) => !isInjected(inverse))).toEqual([]);
});
