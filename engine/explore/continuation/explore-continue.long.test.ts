import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { temporaryFolder } from '../../../cli/testing/ftest.ts';
import { ftestHere } from '../../../cli/testing/here.ts';

const [original, moved, changed] = [temporaryFolder(), temporaryFolder(), temporaryFolder()];

const server = `const fs = require('node:fs');
const journal = process.env.DATA + '/journal';
fs.appendFileSync(journal, '');
require('node:http').createServer(({ url }, response) => {
  console.log('checking the token ' + process.env.API_TOKEN);
  if (url !== '/') fs.appendFileSync(journal, url.slice(1) + ',');
  response.end('[' + fs.readFileSync(journal, 'utf8').slice(0, -1) + ']');
}).listen(80);`;

const config = `import { defineConfig, defineTarget } from 'ftest';
const set = ({ endpoint }) => ({
  close() {},
  async invoke({ f, value }, signal) {
    const items = await (await fetch('http://' + endpoint.address + '/' + (f === 'add' ? value : ''), { signal })).json();
    return { type: 'ok', value: f === 'add' ? value : items };
  },
});
export default defineConfig({
  targets: [defineTarget({
    name: 'journal', defaultWorkload: 'set', sizes: [1], clients: { set }, clientPorts: [80], settled: async () => true,
    guarantees: [{ property: 'set', under: ['kill'] }],
    plan: ({ folder }) => ({ command: ['node', 'server.cjs'], environment: { DATA: folder, API_TOKEN: 'swordfish' }, volumes: [folder] }),
  })],
});`;

async function explore(cwd, limit, files = {}) {
  for (const [name, text] of Object.entries({ 'ftest.config.mjs': config, 'server.cjs': server, ...files }))
    writeFileSync(join(cwd, name), text);
  const options = '--workload set --time-limit 1 --rate 8 --concurrency 1 --seed 1 --workers 1 --json';
  const { stdout, stderr } = await ftestHere(`explore journal --continue ${limit} ${options}`.split(' '), {
    cwd,
    oneCore: true,
  });
  expect(stdout, stderr).not.toBe('');
  return { ...JSON.parse(stdout), stderr };
}

test('a corpus fits another checkout, loses its coverage with a changed program, and is set aside for other faults', async () => {
  const first = await explore(original, '--rounds 1');
  expect(first).toMatchObject({ valid: true, corpus: { earlierRuns: 0, isStored: true } });
  expect(first.sites.flatMap(({ faults }) => faults)).toContain('kill');
  const { file } = first.corpus;
  for (const text of ['swordfish', original]) expect(readFileSync(join(original, file), 'utf8')).not.toContain(text);
  for (const folder of [moved, changed]) cpSync(join(original, file), join(folder, file));

  // These searches make at most their opening run, which has no faults.
  const briefly = '--for 1ms';
  const second = await explore(moved, briefly);
  expect(second).toMatchObject({ sites: first.sites, corpus: { earlierRuns: 12 } });
  expect(second.corpus.programChanges).toBeUndefined();

  const { corpus, sites = [] } = await explore(moved, briefly, { 'server.cjs': `${server};` });
  expect(corpus).toMatchObject({ earlierSearches: 2, programChanges: ['server.cjs'] });
  expect(sites.flatMap(({ faults }) => faults)).toEqual([]);

  const outdated = await explore(changed, briefly, { 'ftest.config.mjs': config.replace("'kill'", "'pause'") });
  expect(outdated.corpus).toMatchObject({ earlierRuns: 0, whySetAside: expect.stringContaining('faults') });
  expect(outdated.stderr).toContain(`${file}.old1`);
});
