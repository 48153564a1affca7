/** Tests disk faults on third-party systems, in containers and in namespaces. */
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { sampled } from '../../../dev/testing/cases.ts';
import { casesIf } from '../../../dev/testing/outside.ts';
import { expectValid } from '../../../dev/testing/verdicts.ts';
import type { Runtime } from '../../../harness/run/interfaces.ts';
import { type Bundle, bundle } from '../../testing/bundle.ts';
import { whyNoDocker } from '../../testing/docker.ts';
import { runUntil } from '../../testing/run-until.ts';
import { machineNode, programWith, tinyRegister } from '../../testing/tiny-register.ts';
import { dockerRuntime } from '../docker/runtime.ts';
import { missingNamespacePrerequisite } from '../namespace/prerequisites.ts';
import { namespaceRuntime } from '../namespace/runtime.ts';
import { missingDiskPrerequisite } from './prerequisites.ts';

const subjects = [
  { name: 'namespace', open: namespaceRuntime, missing: missingNamespacePrerequisite() },
  { name: 'docker', open: dockerRuntime, missing: whyNoDocker },
] as const;
const available = subjects.filter(({ missing }) => missing === undefined && missingDiskPrerequisite() === undefined);
const present = casesIf(available.length > 0, 'a third-party system', () => sampled(available, 1));

describe.each(present)('a third-party system in the $name runtime', ({ name, open }) => {
  let diskProgram: Bundle;
  let runtime: Runtime;
  beforeAll(async () => {
    diskProgram = await bundle('cli/disks.ts');
    runtime = await open({ program: 'none', diskProgram: diskProgram.path });
  });
  afterAll(() => diskProgram.remove());

  const run = (mode: string, ...nemesis: readonly string[]) =>
    runUntil(tinyRegister(), {
      runtime: async () => runtime,
      spec: { runtime: name, nodes: 1, nemesis, options: { 'target-option': `mode=${mode}` } },
      until: (seen) => seen.served && seen.faults(...nemesis),
    });

  test('keeps synced writes in a power failure', async () => {
    const { valid, checkers } = await run('sound', 'lose-unfsynced');
    expectValid({ valid, checkers });
  });

  test('gets faults at a log line, at a change of role, and inside a sync', async () => {
    // Only n1 syncs, and only n2 ticks and changes its role.
    const lines = `if (process.argv.at(-3) === 'n2') setInterval(() => console.log('tick 42'), 100);`;
    let polls = 0;
    const system = tinyRegister({
      plan: ({ id }) => ({
        image: machineNode,
        command: ['node', '-e', programWith(lines), id, 'n1', 'sound'],
        volumes: ['/data'],
      }),
      status: async ({ node }) => ({ role: node === 'n2' && ++polls % 2 ? 'odd' : 'even', term: 0, primary: false }),
    });
    const options = { partition: 'log:^tick [0-9]+', pause: 'status:odd', 'lose-unfsynced': 'fsync:3' };
    const hits = ({ ops }) =>
      Object.entries(options).map(
        ([f, trigger]) => ops.find((op) => op.f === f && op.value.moments?.includes(trigger))?.value,
      );
    const { seen, valid, checkers } = await runUntil(system, {
      runtime: async () => runtime,
      spec: { runtime: name, nodes: 2, nemesis: Object.keys(options), options, paced: true, nemesisIntervalMs: 2000 },
      until: (so) => so.served && !hits(so).includes(undefined),
    });
    expectValid({ valid, checkers });
    expect(hits(seen)).toMatchObject([{ shape: 'one' }, { nodes: ['n2'] }, { nodes: ['n1'] }]);
  });

  test('loses unsynced writes in a power failure', async () => {
    const { checkers } = await run('unsynced', 'lose-unfsynced');
    expect(checkers).toMatchObject({ linearizable: { valid: false }, recovery: { valid: true } });
  });
});
