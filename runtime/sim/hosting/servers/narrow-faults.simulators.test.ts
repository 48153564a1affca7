/** Tests failpoints and graceful stops in whole runs of a Node.js server, from the schedule to the verdict. */
import { expect, test } from 'vitest';
import { mentioning } from '../../../../dev/testing/error-with.ts';
import { expectValid } from '../../../../dev/testing/verdicts.ts';
import { defineTarget, run } from '../../../../index.ts';
import { readFaults } from '../../../../reports/explain/fault-windows.ts';
import { folderWith } from '../../../../targets/real/databases/testing/target.ts';

/** Syncs one record a second after its start. It answers with the file that it found at its start, and with its progress. */
function server() {
  const fs = require('node:fs');
  const found = fs.existsSync('/data/log') && fs.readFileSync('/data/log', 'utf8');
  let state = `found ${found || 'nothing'}`;
  require('node:http')
    .createServer((_, reply) => reply.end(state))
    .listen(80);
  const save = async () => {
    state = 'saving';
    await fs.promises.writeFile('/data/log', 'record', { flush: true });
    state = 'saved';
  };
  if (!found) setTimeout(save, 1000);
  process.on('SIGTERM', () => {
    state = 'stopping';
    setTimeout(() => process.exit(fs.writeFileSync('/data/log', 'farewell') ?? 3), 500);
  });
}

/** Returns the results with the successive distinct answers, and the faults as reports show them. */
async function runWith(faults, furtherCode = '') {
  const workingFolder = folderWith({
    'server.cjs': `(${server})(); ${furtherCode}`,
    'faults.yaml': `ftest-schedule: 1\nfaults: ${JSON.stringify(faults)}`,
  });
  const answers = [];
  let count = 0;
  const openClient = ({ endpoint }) => ({
    async invoke(_, signal) {
      const answer = await (await fetch(`http://${endpoint.address}`, { signal })).text();
      if (answer !== answers.at(-1)) answers.push(answer);
      return { type: 'ok', value: count++ };
    },
    close() {},
  });
  const target = defineTarget({
    name: 'saver',
    defaultWorkload: 'unique-ids',
    sizes: [1],
    clientPorts: [80],
    recoveryMs: 1000,
    plan: () => ({ command: ['node', 'server.cjs'], workingFolder, volumes: ['/data'] }),
    clients: { 'unique-ids': openClient },
  });
  const schedule = `${workingFolder}/faults.yaml`;
  const { results, history } = await run({ target, runtime: 'sim', seed: 1, rate: 10, timeLimitMs: 2600, schedule });
  return { ...results, answers, history, windows: readFaults(history, ['n1']).windows };
}

test('a stall delays only its call until it is undone, and only the failpoints that fire count', async () => {
  const results = await runWith([
    '0 s stall n1 for 1 min in "fsync /data"',
    '0 s fail-call n1 in "rename"',
    '2 s restore-calls',
  ]);
  expectValid(results);
  expect(results.answers).toEqual(['found nothing', 'saving', 'saved']);
  expect(results.faults).toEqual({ stall: 1 });
  expect(results.windows).toMatchObject([
    { detail: mentioning('fsync /data/log'), startNs: expect.toSatisfy((ns) => ns > 0.5e9 && ns < 1e9) },
  ]);
});

test('a power failure during a stalled sync loses its data', async () => {
  const { answers, windows } = await runWith([
    '0 s stall n1 for 1 min in "sync"',
    '2 s lose-unfsynced n1',
    '2 s start n1',
  ]);
  expect(answers).toEqual(['found nothing', 'saving', 'found nothing']);
  expect(windows[0]).toMatchObject({ endNs: windows[1].startNs, isInterrupted: true });
});

test('a failpoint that is armed while its node is down blocks the next start', async () => {
  const faults = ['1.5 s kill n1', '1.5 s stall n1 for 3 s in "read /data"', '1.5 s start n1 wait 0 ms'];
  const results = await runWith(faults);
  expectValid(results);
  expect(results.windows[1].endNs - results.windows[1].startNs).toBe(3e9);
});

test('a failpoint that is disarmed in time has tested nothing, and excuses no exit', async () => {
  const { checkers } = await runWith(
    ['0 s fail-call n1 in "*"', '0.5 s restore-calls'],
    'setTimeout(process.exit, 2000, 1)',
  );
  expect(checkers).toMatchObject({ faults: { valid: 'unknown', reason: mentioning('"*"') }, nodes: { valid: false } });
});

test.each([
  ['at once', ''],
  ['after the restore', "process.on('uncaughtException', () => setTimeout(process.exit, 1200, 1))"],
])('a server that exits %s because of a failed call is excused and restarted', async (_, code) => {
  const results = await runWith(['0 s fail-call n1 in "fsync"', '2 s restore-calls'], code);
  expectValid(results);
  expect(results.checkers.nodes.excusedExits).toBe(1);
  expect(results.answers).not.toContain('found record');
});

test.each(['accept', 'send', 'receive'])('a failed %s loses one request', async (call) => {
  const results = await runWith([`0 s fail-call n1 in "${call}"`]);
  expectValid(results);
  const { history } = results;
  const ops = Array.from({ length: history.length }, (_, line) => history.op(line));
  expect(ops.filter(({ error }) => error !== undefined)).toHaveLength(1);
});

test.each([
  ['stop n1', 'found farewell'],
  ['stop n1 wait 400 ms', 'found record'],
])('%s lets the server serve until it exits or is killed', async (fault, answer) => {
  const results = await runWith([`1.5 s ${fault}`]);
  expectValid(results);
  expect(results.answers.slice(-2)).toEqual(['stopping', answer]);
});
