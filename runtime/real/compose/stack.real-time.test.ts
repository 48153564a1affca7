/** Runs a Compose stack in Docker: a one-shot migration, a database, and an application with two replicas. */
import { once } from 'node:events';
import { cpSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { dirname, join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { withEnoughTime } from '../../../cli/testing/enough-time.ts';
import { temporaryFolder } from '../../../cli/testing/ftest.ts';
import { ftestHere } from '../../../cli/testing/here.ts';
import { mentioning } from '../../../dev/testing/error-with.ts';
import { expectValid, reasonsOf } from '../../../dev/testing/verdicts.ts';
import { findCompose } from '../../compose/command.ts';
import { findProgram } from '../../installed.ts';
import { runsOf, whyNoDocker } from '../../testing/docker.ts';
import { connectEngine } from '../docker/engine.ts';
import { ensureMachineImage, ensureNodeImage } from '../docker/images.ts';

const hasCompose = await findCompose().then(Boolean, () => false);
const scratch = temporaryFolder();

const composeFile = `
x-service: &service
  image: shop
  entrypoint: [/service]
services:
  migrate: { <<: *service, build: ., command: [migrate], volumes: ['data:/data', './seed:/seed'] }
  db:
    <<: *service
    command: [db]
    container_name: shop_db
    networks: { default: { ipv4_address: 10.228.0.11 } }
    volumes: ['data:/data', './seed:/seed']
    depends_on: { migrate: { condition: service_completed_successfully } }
    healthcheck: { test: [CMD, /service, health], interval: 3s, retries: 120 }
  app:
    <<: *service
    command: [app]
    env_file: app.env
    environment: { DB_ADDRESS: 10.228.0.11 }
    ports: ['80:80']
    deploy: { replicas: 2 }
    depends_on: { db: { condition: service_healthy }, db-proxy: { condition: service_started } }
  db-proxy: { <<: *service, command: [worker] }
  ready: { <<: *service, command: [ready], profiles: [test], depends_on: [app] }
  tester:
    <<: *service
    command: [idle]
    profiles: [test]
    volumes: ['./commands:/opt/antithesis/test/v1/shop:ro']
volumes:
  data:
networks:
  default: { ipam: { config: [{ subnet: 10.228.0.0/24 }] } }
`;

const config = `
import { defineConfig, defineStack, defineWorkload } from 'ftest';
const adds = defineWorkload({
  name: 'adds',
  op: () => ({ f: 'add' }),
  probes: [{ f: 'add' }],
  check(calls) {
    const results = calls.filter(({ type }) => type === 'ok').map(({ result }) => result);
    return { valid: new Set(results).size === results.length };
  },
});
// The load lasts until both replicas have served an op after the faults were due, however slow the machine is.
const served = new Set();
const untilServed = (generator) => ({
  op(context) {
    const emission = served.size === 2 ? null : generator.op(context);
    return emission && [emission[0], untilServed(emission[1])];
  },
  update(context, event) {
    if (event.type === 'ok' && event.time > 2.5e9) served.add(event.node);
    return untilServed(generator.update(context, event));
  },
});
const create = (setting) => {
  const parts = adds.create(setting);
  return { ...parts, generator: untilServed(parts.generator) };
};
const adder = ({ endpoint }) => ({
  invoke: async (op, signal) => ({ type: 'ok', value: await (await fetch('http://' + endpoint.address + '/add', { signal })).json() }),
  close() {},
});
export default defineConfig({
  workloads: [{ ...adds, create }],
  targets: [defineStack({ name: 'shop', compose: '.', service: 'app', clients: { adds: adder } })],
});
`;

async function project(name, bug) {
  const cwd = join(scratch, name);
  const outside = { connections: 0 };
  const server = createServer((socket) => {
    outside.connections++;
    socket.destroy();
  }).listen(0, '0.0.0.0');
  await once(server, 'listening');
  onTestFinished(() => void server.close());
  mkdirSync(join(cwd, 'seed'), { recursive: true });
  for (const path of [
    'service',
    'commands/parallel_driver_add',
    'commands/anytime_hang',
    'commands/eventually_total',
  ]) {
    cpSync(new URL('testing/stack-service.cjs', import.meta.url), join(cwd, path));
  }
  const files = {
    'compose.yml': composeFile,
    'ftest.config.js': config,
    'app.env': `BUG=${bug}\nOUTSIDE=${server.address().port}\n`,
    'seed/count': '0',
    Dockerfile: `FROM ${await ensureNodeImage((await connectEngine()).docker)}\nCOPY service /service\n`,
  };
  for (const [path, text] of Object.entries(files)) writeFileSync(join(cwd, path), text);
  return { cwd, outside };
}

/** Runs ftest, and checks that it left nothing behind and did not change the user's files. */
async function run(args, cwd) {
  const { code, stdout, stderr } = await ftestHere([...args, '--json', '--seed', '1', '--no-report'], {
    cwd,
    oneCore: true,
  });
  expect(stdout, stderr).not.toBe('');
  expect(await runsOf((owner) => owner === process.pid)).toEqual(new Set());
  expect(readFileSync(join(cwd, 'seed/count'), 'utf8')).toBe('0');
  return { code, stdout, stderr };
}

describe.skipIf(!hasCompose || whyNoDocker !== undefined)('a running stack', () => {
  test('survives kills and partitions, serves clients only from its listed service, and cannot reach outside', async () => {
    const { cwd, outside } = await project('clients', 'none');
    const faults = [
      'at 0.5 s kill db',
      'at 1 s cut app-1 from db',
      'at 1.5 s start all',
      'at 2 s heal',
      'at 2.5 s delay app-2>db by 5 ms',
    ];
    writeFileSync(join(cwd, 'faults.yaml'), JSON.stringify({ 'ftest-schedule': 1, test: { target: 'shop' }, faults }));
    const { stdout } = await run(['shop', '--schedule', 'faults.yaml', '--time-limit', '200', '--rate', '10'], cwd);
    const results = JSON.parse(stdout);
    expectValid(results);
    expect(results.faults).toEqual({ kill: 1, partition: 1, delay: 1 });
    const history = readFileSync(join(cwd, results.store, 'history.jsonl'), 'utf8');
    expect(new Set(history.match(/(?<="node":")[^"]+/g))).toEqual(new Set(['app-1', 'app-2']));
    expect(outside.connections).toBe(0);
  });

  test('runs its test commands, kills those that hang, and reports a violated assertion', async () => {
    const { cwd, outside } = await project('commands', 'twice');
    // This stands for the user's own copy of the stack.
    const { docker } = await connectEngine();
    const Name = 'ftest-test-declared-subnet';
    await docker
      .getNetwork(Name)
      .remove()
      .catch(() => {});
    const network = await docker.createNetwork({ Name, IPAM: { Config: [{ Subnet: '10.228.0.0/24' }] } });
    onTestFinished(() => network.remove());
    const options = ['--profile', 'test', '--allow-network', '--time-limit', '3', '--concurrency', '2', '--rate', '4'];
    const { stdout } = await withEnoughTime(['--compose', 'compose.yml', ...options], (args) => {
      outside.connections = 0;
      return run(args, cwd);
    });
    const { checkers, headline, reproduce } = JSON.parse(stdout);
    expect(checkers, reasonsOf({ checkers })).toMatchObject({
      commands: { valid: true, failed: 0 },
      nodes: { valid: true },
      assertions: {
        evaluated: 2,
        violated: [{ message: 'no add is applied twice', node: 'tester', command: 'shop/eventually_total' }],
      },
    });
    expect(headline.line).toContain('no add is applied twice');
    expect(reproduce).toMatch(/^ftest --workload test-commands .*--compose compose.yml/);
    expect(outside.connections).toBe(2);
  });

  test('gets the same verdict from its test commands in the simulator, which builds its image too', async () => {
    const { cwd } = await project('simulated', 'twice');
    const options = ['--profile', 'test', '--runtime', 'sim', '--time-limit', '2', '--concurrency', '2', '--rate', '4'];
    const { checkers } = JSON.parse((await run(['--compose', 'compose.yml', ...options], cwd)).stdout);
    expect(checkers, reasonsOf({ checkers })).toMatchObject({
      commands: { valid: true, failed: 0 },
      nodes: { valid: true },
      assertions: { evaluated: 2, violated: [{ message: 'no add is applied twice', node: 'tester' }] },
    });
  });
});

/** Writes a project whose services, given as `name: [script, settings]`, each run a line of JavaScript. */
async function scripted(name, scripts, files = {}) {
  const cwd = join(scratch, name);
  const image = await ensureNodeImage((await connectEngine()).docker);
  const services = Object.entries(scripts).map(([id, [script, settings]]) => [
    id,
    { ...(settings?.build ? {} : { image }), entrypoint: ['/bin/node', '-e', script], ...settings },
  ]);
  const all = {
    'compose.yml': JSON.stringify({ services: Object.fromEntries(services), volumes: { data: {} } }),
    Dockerfile: `FROM ${image}\nEXPOSE 8000\n`,
    'client.cjs': `require('readline').createInterface(process.stdin).on('line', (line) => console.log(JSON.stringify({ ...JSON.parse(line), type: 'ok' })))`,
    'seed/count': '0',
    ...files,
  };
  for (const [path, text] of Object.entries(all)) {
    mkdirSync(dirname(join(cwd, path)), { recursive: true });
    writeFileSync(join(cwd, path), text, { mode: 0o755 });
  }
  return cwd;
}

const [listen, idle] = ["require('net').createServer().listen(8000)", 'setInterval(() => {}, 1e6)'];
const withClient = [
  '--compose',
  'compose.yml',
  '--service',
  'app',
  '--client',
  'node client.cjs',
  '--workload',
  'echo',
];
const afterMigration = { depends_on: { migrate: { condition: 'service_completed_successfully' } } };

describe.skipIf(!hasCompose || whyNoDocker !== undefined)('a stack with a client', () => {
  const busybox = findProgram('busybox');

  // An image with Node.js would take much longer to export and unpack.
  test.skipIf(busybox === undefined)('runs in the simulator', async () => {
    const { docker } = await connectEngine();
    const image = await ensureMachineImage(docker, 'ftest/machine', [{ from: busybox, to: '/bin/busybox' }]);
    const app = ['', { build: '.', entrypoint: ['/bin/busybox', 'httpd', '-f', '-p', '0.0.0.0:8000'] }];
    const cwd = await scripted('simulated-client', { app }, { Dockerfile: `FROM ${image}\nEXPOSE 8000\n` });
    expectValid(JSON.parse((await run([...withClient, '--runtime', 'sim', '--time-limit', '2'], cwd)).stdout));
  });

  test('runs every final check, reports a worker that was killed too early, and records its variables', async () => {
    const faults = ['at 0.1 s kill worker', 'at 0.2 s slow app 50 %', 'at 0.3 s start all'];
    const services = {
      migrate: ["console.log('migrated')"],
      app: [listen, { build: '.', cpus: 0.9, environment: { BUG: '$SHOP_BUG' }, ...afterMigration }],
      worker: [idle],
      tester: [idle, { volumes: ['./checks:/opt/antithesis/test/v1/shop:ro'] }],
    };
    const cwd = await scripted('checks', services, {
      '.env': 'SHOP_BUG=on',
      'checks/finally_a': '#!/bin/node\nprocess.exit(1)',
      'checks/finally_b': "#!/bin/node\nrequire('fs').truncateSync(process.env.ANTITHESIS_SDK_LOCAL_OUTPUT)",
      'faults.yaml': JSON.stringify({ 'ftest-schedule': 1, faults }),
    });
    const args = [...withClient, '--schedule', 'faults.yaml', '--time-limit', '1', '--concurrency', '1'];
    const { code, stdout } = await run(args, cwd);
    const { checkers, warnings, store } = JSON.parse(stdout);
    expect([code, checkers['final-checks']]).toMatchObject([1, { valid: false, failed: 1, succeeded: 1 }]);
    expect(warnings).toEqual(expect.arrayContaining([mentioning('lost', 'finally_b'), mentioning('worker', 'killed')]));
    expect(readFileSync(join(cwd, store, 'nodes/migrate.log'), 'utf8')).toContain('migrated');

    rmSync(join(cwd, '.env'));
    for (const path of [store, join(store, 'schedule.yaml')]) {
      const replayed = await ftestHere(['replay', path, '--client', 'node client.cjs', '--json'], { cwd });
      expect(replayed).toMatchObject({ code: 254, stdout: mentioning('SHOP_BUG=') });
    }
  });

  test('reports a failed migration first, stores its log, and gives no advice about the network', async () => {
    const migrate = ["console.log('syntax error'); process.exit(3)"];
    const cwd = await scripted('migration', { migrate, app: [listen, { expose: [8000], ...afterMigration }] });
    const { code, stderr } = await ftestHere(withClient, { cwd });
    expect([code, stderr]).toEqual([255, expect.stringMatching(/^ftest: migrate exited with code 3.*syntax error/m)]);
    expect(stderr).not.toMatch(/allow-network|Container /);
    expect(readFileSync(join(cwd, 'store/latest/nodes/migrate.log'), 'utf8')).toContain('syntax error');
  });
});

describe.skipIf(!hasCompose)('errors', () => {
  const cwd = join(scratch, 'errors');
  mkdirSync(cwd);
  writeFileSync(join(cwd, 'ok.yml'), 'services: { app: { image: x, expose: [80] } }');
  writeFileSync(join(cwd, 'bad.yml'), 'services: { app: { imaeg: x } }');
  writeFileSync(join(cwd, 'unsafe.yml'), 'services: { app: { privileged: true, pid: host } }');

  test.each([
    ['--compose missing.yml', 'file-access', ['missing.yml']],
    ['--compose bad.yml', 'invalid-definition', ['imaeg']],
    ['--compose ok.yml,unsafe.yml --service db', 'unsupported', ['privileged', 'pid: host', '"db"']],
    ['--compose ok.yml --service app --workload register', 'missing-value', ['--client']],
    ['--compose ok.yml --workload register --client true', 'missing-value', ['--service', 'app']],
    ['raft --compose ok.yml', 'conflict', ['raft']],
  ])('ftest %s', async (line, errorCode, words) => {
    const ended = await ftestHere(line.split(' '), { cwd });
    expect(ended).toMatchObject({ code: 254, errorCode, stderr: mentioning(...words) });
  });
});
