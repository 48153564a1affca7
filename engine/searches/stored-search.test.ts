import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { ftestHere, rejection } from '../../cli/testing/here.ts';
import { sampleStoredSearch } from '../../races/report/testing/sample-races.ts';
import { createStoreServer } from '../../reports/server/store-server.ts';
import { sampleExploration } from '../explore/report/testing/sample-exploration.ts';
import { searchKinds } from '../search-kinds.ts';
import { createSearchFolder, openSearch, storeSearch } from './stored-search.ts';

const startedAt = '2027-01-04T12:00:00.000Z';
const failedTest = {
  test: { program: '.', name: 'TestWithdrawal' },
  status: 'always-fails',
  reason: 'it exits with code 1',
  runs: 5,
  failures: 5,
  findings: [],
};

/** A search of each kind, a text that its page and its JUnit file have, and the title of one of its trends. */
const samples = {
  explore: { search: sampleExploration({}, '<b>'), text: '--nodes 5', trend: 'Inconclusive runs' },
  races: { search: sampleStoredSearch(), text: sampleStoredSearch().results.target, trend: 'Tested pairs' },
  suite: {
    search: {
      results: {
        valid: false,
        suite: 'go test <b>',
        seed: 1,
        runs: 5,
        tests: [failedTest],
        withoutPlaces: [],
        warnings: [],
      },
      startedAt,
      versions: { ftest: '0.6.0' },
    },
    text: 'TestWithdrawal',
    trend: 'Tests',
  },
};

describe.each(Object.keys(searchKinds))('a stored search of the kind %s', (name) => {
  const { search, text, trend } = samples[name];

  async function storeSample() {
    const cwd = mkdtempSync(join(tmpdir(), 'ftest-test-'));
    onTestFinished(() => rmSync(cwd, { recursive: true }));
    const store = join(cwd, 'store');
    const folder = createSearchFolder(store, { series: name, startedAt, seed: 1 });
    await storeSearch(searchKinds[name], folder, search, { report: false });
    const run = (command, path = 'store/latest') => ftestHere([command, path], { cwd, environment: { CI: '1' } });
    return { store, folder, run };
  }

  test('gets its page and its JUnit file from report, and is shown by open', async () => {
    const { folder, run } = await storeSample();
    rmSync(join(folder, 'junit.xml'));
    expect(await run('open')).toMatchObject(rejection('file-access', 'report'));
    expect(await run('report')).toMatchObject({ code: 0 });
    for (const file of ['index.html', 'junit.xml']) expect(readFileSync(join(folder, file), 'utf8')).toContain(text);
    expect(await run('open')).toMatchObject({ code: 0, stdout: expect.stringContaining('index.html') });
  });

  test('is listed and rendered by the server', async () => {
    const { store, folder } = await storeSample();
    const server = createStoreServer(store, openSearch).listen(0, '127.0.0.1');
    onTestFinished(() => server.close().closeAllConnections());
    await once(server, 'listening');
    const get = (path) => fetch(`http://127.0.0.1:${server.address().port}${path}`);
    const run = relative(store, folder);
    const list = await (await get('/')).text();
    expect(list).toContain(`/runs/${run}/index.html`);
    expect(list).not.toContain('<b>');
    expect(await (await get(`/runs/${run}/index.html`)).text()).toContain(text);
    expect(await (await get(/href="(\/tests\/[^"]+)/.exec(list)[1])).text()).toContain(trend);
    expect((await get(`/tests/${name}?target=other`)).status).toBe(404);
    for (const path of [`/runs/${run}/playground.html`, `/compare?run=${run}&run=${run}`])
      expect((await get(path)).status, path).toBe(400);
  });

  test('is refused by the commands that need a history or a finding', async () => {
    const { run } = await storeSample();
    for (const command of ['check', 'shrink', 'playground'])
      expect(await run(command), command).toMatchObject(rejection('not-a-run', 'is a search'));
    expect(await run('replay')).toMatchObject(rejection('not-a-run', searchKinds[name].title));
    expect(await run('check', 'store')).toMatchObject(rejection('file-access', 'is empty'));
  });

  test.each([
    ['{ "format": 2 }', 'newer'],
    ['{ "format": 1, "results": {} }', 'not written by ftest'],
  ])('is refused if its file has %s', async (content, reason) => {
    const { folder, run } = await storeSample();
    writeFileSync(join(folder, searchKinds[name].storeFile), content);
    expect(await run('report')).toMatchObject(rejection('not-a-run', reason));
  });
});
