import { existsSync, mkdirSync, readdirSync, readFileSync, realpathSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { temporaryFolder } from '../../cli/testing/ftest.ts';
import { ftestHere } from '../../cli/testing/here.ts';
import { registerSecret } from '../../harness/secrets/secrets.ts';

const cwd = temporaryFolder();
const pass = 'echo --nemesis pause --time-limit 1 --rate 20 --seed 1';
const ftest = (line) => ftestHere(line.split(' '), { cwd });
const latestIn = (store) => realpathSync(join(cwd, store, 'latest'));

async function search(options, store) {
  const { stdout, ...ended } = await ftest(`explore ${options} --rounds 1 --workers 1 --store ${store} --json`);
  return { ...ended, ...JSON.parse(stdout) };
}

test('a search without a finding stores its reports, and becomes the latest', async () => {
  const { path, report, workloads } = await search(`${pass} --junit copy.xml`, 'passed');
  expect(readFileSync(join(cwd, 'copy.xml'), 'utf8')).toBe(readFileSync(join(cwd, path, 'junit.xml'), 'utf8'));
  expect(readdirSync(join(cwd, path)).sort()).toEqual(['explore-search.json', 'index.html', 'junit.xml']);
  expect(latestIn('passed')).toBe(realpathSync(join(cwd, path)));
  expect(workloads).toEqual(['echo']);
  expect(readFileSync(join(cwd, report), 'utf8')).toContain('<polyline');
});

test("after a finding, the latest is the finding's run, and the two pages link to each other", async () => {
  const bug = 'raft --bug reads-from-followers --workload register --nemesis none --time-limit 1 --rate 20 --seed 1';
  const { path, report, findings } = await search(`${bug} --shrink-for 0.1`, 'failed');
  expect(latestIn('failed')).toBe(realpathSync(join(cwd, findings[0].shrunk.store)));
  const [, link] = /href="(\.\.[^"]*)"/.exec(readFileSync(join(cwd, report), 'utf8'));
  expect(existsSync(join(cwd, path, link))).toBe(true);
  const searchOfRun = () => {
    const [, back] = /class="to-search" href="([^"]*)"/.exec(
      readFileSync(join(latestIn('failed'), 'index.html'), 'utf8'),
    );
    return join(latestIn('failed'), back);
  };
  expect(searchOfRun()).toBe(realpathSync(join(cwd, report)));
  await ftest('report failed/latest');
  expect(searchOfRun()).toBe(realpathSync(join(cwd, report)));
  for (const command of ['check failed/latest', 'check failed']) expect((await ftest(command)).code, command).toBe(1);
});

test('--no-report leaves out only the page, and the files have no secret', async () => {
  registerSecret('swordfish-71');
  const { path, report } = await search(`${pass} --no-report`, 'swordfish-71');
  expect(report).toBeUndefined();
  expect(readdirSync(join(cwd, path)).sort()).toEqual(['explore-search.json', 'junit.xml']);
  expect(readFileSync(join(cwd, path, 'explore-search.json'), 'utf8')).not.toContain('swordfish');
});

test('a report that cannot be written is a warning', async () => {
  mkdirSync(join(cwd, 'blocked'));
  writeFileSync(join(cwd, 'blocked/echo-explore'), '');
  const { code, stderr, path } = await search(pass, 'blocked');
  expect([code, path, stderr]).toEqual([0, undefined, expect.stringContaining('warning: cannot store the report')]);
});
