import { fileURLToPath } from 'node:url';
import { describe, expect, test } from 'vitest';
import { defineTarget, type RaceResults, races, type ServerDefinition } from '../../index.ts';
import { canSimulate, folderWith } from '../../targets/real/databases/testing/target.ts';

const fixture = (name: string): string => fileURLToPath(new URL(`testing/harvest/${name}`, import.meta.url));

const program = fixture('node/queue.mjs');

const targetOf = (hasWorker: boolean): ServerDefinition =>
  defineTarget({
    name: 'harvested',
    roles: { app: { nodes: 1 }, ...(hasWorker && { worker: { nodes: 1, clients: false } }) },
    databases: { db: { kind: 'postgres', schema: [fixture('schema.sql'), fixture('queue.sql')] } },
    clientPorts: [3000],
    plan: ({ role, urls }) => ({
      command: ['node', program, role!],
      environment: { DATABASE_URL: urls.db! },
      ...(role === 'worker' && { readyInLog: /ready/ }),
    }),
  });

function searchUntilJobFinding(target: ServerDefinition): Promise<RaceResults> {
  const found = new AbortController();
  return races({
    target,
    harvest: `node ${program} suite`,
    seed: 1,
    stages: 1,
    workers: 1,
    store: folderWith({}),
    report: false,
    signal: found.signal,
    onProgress(event) {
      if (event.type === 'race' && event.finding.jobs !== undefined) found.abort();
    },
  });
}

describe.skipIf(!canSimulate)('a harvested suite that runs its tasks inline', () => {
  test("leaves them to the target's worker, and finds one that is not idempotent", async () => {
    const { counts, findings, gaps } = await searchUntilJobFinding(targetOf(true));
    expect(counts).toMatchObject({ routesHarvested: 3, routesReplayed: 3 });
    expect(gaps.filter(({ code }) => code === 'test-failed')).toEqual([]);
    expect(findings).toMatchObject([{ form: 'crash', requests: ['job add'], places: ['counters.total'] }]);
  });

  test('names the task if the target has no worker', async () => {
    const { gaps } = await searchUntilJobFinding(targetOf(false));
    expect(gaps.find(({ code }) => code === 'not-replayed')?.subjects).toContain(
      'POST /add/:id (did not write counters; it enqueued add, but the target has no worker role)',
    );
  });
});
