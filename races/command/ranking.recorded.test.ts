import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { defineScenario, defineTarget, races } from '../../index.ts';
import { folderWith } from '../../targets/real/databases/testing/target.ts';
import { dependOn, useRecordedTrials } from './testing/recorded-races.ts';

const fixture = (name) => fileURLToPath(new URL(`testing/members/${name}`, import.meta.url));

useRecordedTrials({
  fixtures: [fixture('.')],
  alwaysLive: ['a search ranks its findings by evidence, and reports the minor ones last'],
});

const target = defineTarget({
  name: 'members',
  roles: { app: { nodes: 1 } },
  databases: { db: { kind: 'postgres', schema: fixture('schema.sql') } },
  clientPorts: [3000],
  plan: ({ urls }) => ({ command: ['node', fixture('server.mjs')], environment: { DATABASE_URL: urls.db } }),
});

const lines = [
  'DELETE /drafts/1',
  'POST /visits',
  'GET /first-steps',
  'POST /groups',
  'POST /members/ann',
  'GET /profiles/ann',
];

const workload = defineScenario('steps', async ({ url }) => {
  for (const [method, path] of lines.map((line) => line.split(' '))) await fetch(url('app', path), { method });
});

test('a search ranks its findings by evidence, and reports the minor ones last', async () => {
  dependOn(lines);
  const reported = [];
  const onProgress = ({ finding }) => finding && reported.push(finding.symptom);
  const { findings } = await races({ target, workload, seed: 1, store: folderWith({}), report: false, onProgress });
  const ranking = findings.map(({ symptom, requests }) => `${symptom} ${requests[0]}`);
  expect(ranking.filter((line) => !line.startsWith('history'))).toEqual([
    'later-failure POST /members/:id',
    'duplicate POST /groups',
    'lost-update POST /visits',
    'double-deletion DELETE /drafts/:id',
  ]);
  expect(findings[0].details[0].text).toBe('GET /profiles/:id gets 500; one after the other, 200');
  expect(findings.every(({ fails }) => fails)).toBe(true);
  expect(reported.slice(0, 4)).toEqual(['lost-update', 'duplicate', 'later-failure', 'double-deletion']);
});

test('a cause names the insert that a trigger checks, and not the first of its transaction', async () => {
  const owner = defineScenario('owner', ({ url }) => fetch(url('app', '/owners'), { method: 'POST' }));
  const { findings } = await races({ target, workload: owner, seed: 1, store: folderWith({}), report: false });
  expect(findings[0].cause).toMatchObject({
    isConfirmed: true,
    summary: expect.stringContaining('writes to owners'),
  });
});
