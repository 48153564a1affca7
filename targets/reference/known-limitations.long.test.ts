/** Checks that each documented limitation of a reference target occurs, and disappears without its stated cause. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { temporaryFolder } from '../../cli/testing/ftest.ts';
import { ftestHere } from '../../cli/testing/here.ts';

const cwd = temporaryFolder();

const page = (name) => readFileSync(new URL(`../../docs/${name}`, import.meta.url), 'utf8');
const run = async (...args) => JSON.parse((await ftestHere([...args, '--json', '--no-report'], { cwd })).stdout);

/** Runs an example schedule, optionally with one piece of its text replaced. */
function runExample(name, [from, to] = ['', '']) {
  const text = page(`examples/${name}.yaml`);
  expect(text).toContain(from);
  writeFileSync(join(cwd, 'schedule.yaml'), text.replace(from, to));
  return run(/target: (\S+)/.exec(text)[1], '--schedule', 'schedule.yaml');
}

test.each([
  ['new-then-old', 'linearizable', /read 1 .* process 3 .*read 2/, ['1.05 s client 3', '1.2 s client 3']],
  ['clock-ahead', 'linearizable', /overwritten .*write of 2/, ['+10 s', '+0.1 s']],
  ['drifting-cache', 'linearizable', /read 1/, ['lease-ms=5000', 'lease-ms=5000,clock-drift=11']],
  ['last-in-sync', 'kafka', /lost/, ['min.insync.replicas=1', 'min.insync.replicas=2']],
  ['shrunk-pipeline', 'prefix', /diverging|lost/, ['  - at 0.5 s kill n3 n4\n', '']],
  ['late-fill', 'bounded-staleness', /read of 1 on key 0/, ['leases=none', 'leases=granted']],
  ['late-fill', 'bounded-staleness', /read of 1 on key 0/, ['expired=kept', 'expired=dropped']],
])('%s violates %s, but not without its cause', async (name, checker, reason, change) => {
  const { expected, checkers } = await runExample(name);
  expect([expected, checkers[checker]]).toMatchObject([
    'limit',
    { valid: false, reason: expect.stringMatching(reason) },
  ]);
  expect((await runExample(name, change)).checkers[checker].valid).toBe(true);
});

test('a late fill is served until it is evicted', async () => {
  const { store } = await runExample('late-fill');
  const lines = readFileSync(join(cwd, store, 'history.jsonl'), 'utf8')
    .trim()
    .split('\n');
  const reads = lines
    .map((line) => JSON.parse(line))
    .filter(({ type, f, key }) => type === 'ok' && f === 'read' && key === 0);
  expect(reads.map(({ value }) => value)).toEqual([1, 1, 2]);
});

test('asynchronous replication loses the documented number of writes, and each is listed', async () => {
  const [, count, command] = /loses (\d+) acknowledged writes.*?npx ftest (.+?) +#/s.exec(
    page('targets/primary-backup.md'),
  );
  const { set } = (await run(...command.split(' '))).checkers;
  expect([set.lostCount, set.lost.length]).toEqual([Number(count), Number(count)]);
});

test('all non-linearizable keys are counted, although only ten are explained', async () => {
  const line = 'dynamo --workload register --time-limit 40 --seed 1 --no-report'.split(' ');
  const { checkers, store } = await run(...line);
  const { failures, failureCount, keys } = checkers.linearizable;
  expect([failures.length, failureCount > 10]).toEqual([10, true]);
  expect((await ftestHere(line, { cwd })).stdout).toContain(`${failureCount} of ${keys} keys are not linearizable`);
  const checked = await ftestHere(['check', join(store, 'history.jsonl')], { cwd });
  expect(checked.stdout).toContain(`(and ${failureCount - 1} more)`);
});
