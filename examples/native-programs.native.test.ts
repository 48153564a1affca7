import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, test } from 'vitest';
import { temporaryFolder } from '../cli/testing/ftest.ts';
import { ftestHere } from '../cli/testing/here.ts';
import { sampled } from '../dev/testing/cases.ts';
import { findProgram } from '../runtime/installed.ts';
import { hasPython, hasSupervisor, python } from '../runtime/sim/linux/testing/machines.ts';
import { machineImage } from '../targets/real/postgres/installation.ts';

const cwd = fileURLToPath(new URL('..', import.meta.url));
const store = temporaryFolder();

async function simulate(line, seed = 1) {
  const { stdout, stderr } = await ftestHere(
    [...line.split(' '), '--seed', String(seed), '--store', store, '--no-report', '--json'],
    { cwd },
  );
  expect(stdout, stderr).not.toBe('');
  return JSON.parse(stdout);
}

const replays = async (results) =>
  JSON.parse((await ftestHere(['replay', results.store, '--json'], { cwd })).stdout).identical;

const failed = ({ checkers }) => Object.keys(checkers).filter((name) => checkers[name].valid !== true);

describe.runIf(hasSupervisor && findProgram('redis-server') && machineImage('13').installation)(
  'the example with databases',
  () => {
    const config = '--config examples/10-shop/ftest.config.ts';
    const contention = '--rate 300 --time-limit 0.3 --concurrency 8';

    const bugs = [
      ['lost-update', `shop ${contention}`, 'bank'],
      ['double-booking', `shop --workload unique-ids ${contention}`, 'unique-ids'],
      [
        'expired-lock',
        'visits --nemesis pause --pause app --nemesis-interval 0.3 --rate 200 --time-limit 3',
        'counter',
      ],
    ];

    test.each(sampled(bugs, 1))('has the bug %s only if it is planted, and replays it', async (bug, line, checker) => {
      let [seed, planted] = [0];
      do planted = await simulate(`${line} ${config} --target-option bug=${bug}`, ++seed);
      while (planted.valid === true && seed < 8);
      expect(failed(planted)).toEqual([checker]);
      expect(await replays(planted)).toBe(true);
      expect(failed(await simulate(`${line} ${config}`, seed))).toEqual([]);
    });

    test('explains why a run from another processor differs', async () => {
      const results = await simulate(`shop ${config} --time-limit 0.1`);
      const file = resolve(cwd, results.store, 'test.json');
      const origin = JSON.parse(readFileSync(file, 'utf8'));
      expect(origin.processor).toBe(process.arch);
      writeFileSync(file, JSON.stringify({ ...origin, processor: 'riscv64', spec: { ...origin.spec, seed: 2 } }));
      const { stdout } = await ftestHere(['replay', results.store], { cwd });
      expect(stdout).toMatch(/^differs .*recorded on riscv64, replayed on .*replay it on riscv64/s);
    });

    test.runIf(hasPython)('takes its ops from a client in Python, which is simulated too', async () => {
      const client = join(store, 'client.py');
      const source = `#!${python}
import os, socket, sys
for _ in sys.stdin:
    server = socket.create_connection(os.environ['FTEST_ENDPOINT'].split(':'))
    server.sendall(b'POST /tickets HTTP/1.0\\r\\n\\r\\n')
    print('{"type": "ok", "value": %s}' % server.makefile().read().split()[-1])`;
      writeFileSync(client, source, { mode: 0o755 });
      const line = `shop ${config} --workload unique-ids --rate 20 --time-limit 1 --concurrency 2 --client ${client}`;
      const results = await simulate(line);
      expect(failed(results)).toEqual([]);
      expect((await ftestHere(['replay', results.store], { cwd })).stderr).toContain('add --client');
      expect((await ftestHere(['replay', results.store, '--client', client], { cwd })).stdout).toContain('identical');
    });

    test('has errors without a fault if a deadlock is not retried', async () => {
      const { errorsWithoutFaults } = await simulate(
        `shop ${config} --rate 300 --time-limit 1.5 --concurrency 8 --target-option bug=deadlock`,
      );
      expect(JSON.stringify(errorsWithoutFaults)).toContain('deadlock detected');
    });
  },
);

describe.each([
  ['go-bank', 'go/bank'],
  ['python-bank', '.venv'],
])('the native example %s', (target, installed) => {
  const folder = 'examples/12-native-bank';
  const canRun = hasSupervisor && machineImage('13').installation && existsSync(join(cwd, folder, installed));

  test.runIf(canRun)('loses an update only if the bug is planted, and replays it', async () => {
    const line = `${target} --config ${folder}/ftest.config.ts --nodes 1 --concurrency 6 --rate 400 --time-limit 0.15`;
    const planted = await simulate(`${line} --target-option bug=lost-update`);
    expect(failed(planted)).toEqual(['bank']);
    expect(await replays(planted)).toBe(true);
    expect(failed(await simulate(line))).toEqual([]);
  });
});

describe.runIf(hasPython && findProgram('etcd'))('native programs in the simulator', () => {
  test.each([
    'etcd --nodes 3 --rate 10 --time-limit 3 --nemesis partition,lose-unfsynced --nemesis-interval 1',
    'etcd --nodes 1 --workload set --rate 10 --time-limit 3 --nemesis lose-unfsynced --lose-unfsynced fsync:2',
    '--bin examples/nodes/broadcast.py --workload broadcast --nodes 3 --rate 10 --time-limit 4 --nemesis partition --nemesis-interval 1',
  ])('are valid and replay exactly: %s', async (line) => {
    const results = await simulate(`${line} --runtime sim`);
    expect(failed(results)).toEqual([]);
    expect((await simulate(`${line} --runtime sim`)).history.sha256).toBe(results.history.sha256);
  });
});

test.runIf(hasPython)('an unmodelled socket option is in the results, and makes a strict run unknown', async () => {
  const program = join(store, 'low-water.py');
  const source = `#!${python}
import json, socket, sys
socket.socket().setsockopt(socket.SOL_SOCKET, socket.SO_RCVLOWAT, 5)
for message in map(json.loads, sys.stdin):
    request = message['body']
    reply = {'type': request['type'] + '_ok', 'in_reply_to': request['msg_id']}
    if 'echo' in request: reply['echo'] = request['echo']
    print(json.dumps({'src': message['dest'], 'dest': message['src'], 'body': reply}), flush=True)`;
  writeFileSync(program, source, { mode: 0o755 });
  const results = await simulate(`--bin ${program} --workload echo --nodes 1 --time-limit 1 --runtime sim --strict`);
  expect(results.unmodelled).toMatchObject([{ process: 'low-water.py', feature: 'the socket option SO_RCVLOWAT' }]);
  expect(results.checkers.strict).toMatchObject({ valid: 'unknown', reason: expect.stringContaining('SO_RCVLOWAT') });
});
