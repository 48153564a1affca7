import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { temporaryFolder } from '../../cli/testing/ftest.ts';
import { encodeHistory } from '../../history/jsonl.ts';
import { checkFiles, defineTarget, run } from '../../index.ts';

const file = join(temporaryFolder(), 'history.jsonl');

test('a run reports two leaders of one term, and diverged replicas as its headline', async () => {
  const polls = { n1: 0, n2: 0 };
  const elements: number[] = [];
  const target = defineTarget({
    name: 'split',
    defaultWorkload: 'set',
    clientPorts: [8080],
    plan: ({ ports }) => ({ command: ['node', '-e', `require('node:net').createServer().listen(${ports[8080]})`] }),
    raftTerms: true,
    async status({ node }) {
      polls[node]++;
      return { role: 'leader', term: 1, primary: true };
    },
    settled: async () => polls.n1 > 2 && polls.n2 > 2,
    digests: async (endpoints) => endpoints.map(({ node }) => ({ node, position: 'the end', digest: 'equal' })),
    guarantees: [{ property: 'convergence', under: 'all' }],
    clients: {
      set: ({ endpoint }) => ({
        async invoke({ f, value }) {
          if (f === 'add') elements.push(value as number);
          return { type: 'ok', value: f === 'add' ? value : elements.slice(endpoint.node === 'n1' ? 0 : 1) };
        },
        close() {},
      }),
    },
  });
  const { results, history } = await run({
    target,
    workload: 'set',
    runtime: 'process',
    nodes: 2,
    timeLimitMs: 200,
    // Checking the file takes much longer if the set has more elements.
    rate: 10,
    seed: 1,
  });
  expect(results.brokenInvariants).toMatchObject([{ name: 'election-safety' }]);
  expect(results.checkers.convergence).toMatchObject({ valid: false, sides: [['n1'], ['n2']], comparedDigests: 2 });
  expect(results).toMatchObject({ expected: null, headline: { checker: 'convergence', nodes: ['n1', 'n2'] } });

  await writeFile(file, encodeHistory(history));
  expect(await checkFiles({ files: [file] })).toMatchObject({ valid: false, headline: { code: 'diverged' } });
});
