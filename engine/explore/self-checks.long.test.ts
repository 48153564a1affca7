import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { ftest, temporaryFolder } from '../../cli/testing/ftest.ts';

const server = fileURLToPath(new URL('testing/standby-store.cjs', import.meta.url));
const cwd = temporaryFolder();
const never = 1e6;

function clusterFile(name, { joinsAfterS = 0, takesOverAfterS = never, extra = '' }) {
  const lines = [
    `start: node ${server} {id} {data} {first} ${joinsAfterS} ${takesOverAfterS}`,
    'client: http 8000',
    'write: PUT /put/{key}/{value}',
    'read: GET /get/{key}',
    extra,
  ];
  writeFileSync(join(cwd, `${name}.cluster.yaml`), lines.join('\n'));
  return `${name}.cluster.yaml`;
}

async function resultsOf(command) {
  const { stdout, stderr } = await ftest([...command.split(' '), '--seed', '1', '--json'], { cwd });
  expect(stdout, stderr).not.toBe('');
  return JSON.parse(stdout);
}

const search = (config, flags = '') =>
  resultsOf(`explore --config ${config} --rounds 1 --workers 1 --shrink-for 1 ${flags}`.trim());

test('a run waits for the nodes that join late', async () => {
  const config = clusterFile('late-join', { joinsAfterS: 5 });
  const { valid, gaps, tested } = await resultsOf(`test --config ${config} --time-limit 2 --nemesis partition`);
  expect([valid, gaps.map(({ code }) => code)]).toEqual([true, ['unread-node', 'presumed-refusal']]);
  expect(tested.messagesPerOp).toBeGreaterThan(0.2);
});

test('a search waits until a failover is possible, and then finds its bug', async () => {
  const config = clusterFile('late-takeover', { takesOverAfterS: 25 });
  const { valid, findings } = await search(config);
  expect(valid).toBe(false);
  expect(findings.map(({ reproduce }) => reproduce).join()).toContain('--formation');
});

test('the headline of a pass says that the cluster never failed over, and the control is not a finding', async () => {
  const config = clusterFile('fixed', {});
  const command = `explore --config ${config} --rounds 1 --workers 1 --seed 1`;
  const { stdout, code } = await ftest(command.split(' '), { cwd });
  const text = stdout.replace(/\s+/g, ' ');
  expect(code, stdout).toBe(0);
  expect(text).toMatch(/valid . no violation found in .*, but the cluster never failed over/);
  expect(text).toContain('check noticed a deliberate loss of data');
});

test('a store that promises nothing after a crash gets no control', async () => {
  const results = await search(clusterFile('volatile', { extra: 'nodes: 1\nsurvives: partitions' }));
  expect(results.valid).toBe(true);
  expect([results.controlNoticedBy, results.gaps]).toEqual([undefined, undefined]);
});

test('the control exposes a client that answers reads from its own cache', async () => {
  const config = `
    import { clusterNodes, defineTarget } from 'ftest';
    const caches = new WeakMap();
    const target = defineTarget({
      name: 'cached',
      ...clusterNodes({ start: ${JSON.stringify(`node ${server} {id} {data}`)}, nodes: 1, client: 'http 8000' }),
      workloads: ['register'],
      defaultWorkload: 'register',
      clients: {
        register: ({ endpoint }) => ({
          close() {},
          async invoke({ f, key, value }, signal) {
            const cache = caches.get(endpoint) ?? caches.set(endpoint, new Map()).get(endpoint);
            if (f === 'cas') return { type: 'fail', error: 'not-supported' };
            if (f === 'read') return { type: 'ok', value: cache.get(key) ?? null };
            await fetch(\`http://\${endpoint.address}/put/\${key}/\${value}\`, { signal });
            cache.set(key, value);
            return { type: 'ok' };
          },
        }),
      },
    });
    export default { targets: [target] };`;
  writeFileSync(join(cwd, 'cached.config.mjs'), config);
  const { valid, reason, gaps } = await search('cached.config.mjs', 'cached --runtime sim');
  expect({ valid, reason }).toEqual({
    valid: 'unknown',
    reason: 'the checks did not notice a deliberate loss of data',
  });
  expect(gaps[0]).toMatchObject({ code: 'control-missed', preventsPass: true, reproduce: expect.any(String) });
});
