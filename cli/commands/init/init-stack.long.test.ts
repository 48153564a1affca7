import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { dirname, join } from 'node:path';
import { PassThrough } from 'node:stream';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import { mentioning } from '../../../dev/testing/error-with.ts';
import { quickGoEnvironment } from '../../../dev/testing/go-builds.ts';
import { findCompose } from '../../../runtime/compose/command.ts';
import { temporaryFolder } from '../../testing/ftest.ts';
import { ftestHere, rejection } from '../../testing/here.ts';
import { initStack } from './init-stack.ts';

const root = temporaryFolder();
const hasCompose = await findCompose().then(Boolean, () => false);
const compose = `services:
  a-database: { image: postgres, ports: ['5432'] }
  web: { build: ., ports: ['80:8080'], depends_on: [a-database] }
  worker: { image: worker }
`;

function project(files = {}) {
  const cwd = mkdtempSync(join(root, 'project-'));
  for (const [name, content] of Object.entries({ 'docker-compose.yml': compose, ...files })) {
    mkdirSync(dirname(join(cwd, name)), { recursive: true });
    writeFileSync(join(cwd, name), content);
  }
  const read = (name) => readFileSync(join(cwd, name), 'utf8');
  return { cwd, read, steps: () => parse(read('.github/workflows/ftest.yml')).jobs.ftest.steps };
}

describe.skipIf(!hasCompose)('in a folder with a Compose file', () => {
  test('writes a client, a job, and a .gitignore entry, without package.json', async () => {
    const { cwd, read, steps } = project({ '.gitignore': '*.pyc' });
    const args =
      '--compose docker-compose.yml --service web --client ./client.py --workload register --nemesis partition,kill';
    expect(await ftestHere(['init'], { cwd })).toMatchObject({
      code: 0,
      stdout: mentioning(
        `ftest ${args}\n`,
        'ftest races --compose docker-compose.yml --service web ',
        'sim --start-time 20',
      ),
    });
    expect(statSync(join(cwd, 'client.py')).mode & 0o100).toBe(0o100);
    expect(read('.gitignore')).toBe('*.pyc\n/store/\n');
    expect(steps().at(-2).with.run).toContain(args);
  });

  test("keeps the project's own client and store, and includes its override file", async () => {
    const { cwd, read, steps } = project({
      'go.mod': '',
      'client.go': 'mine',
      'store/store.go': '',
      'docker-compose.override.yml': 'services: {}',
      'package.json': '{ "devDependencies": { "ftest": "*" } }',
    });
    expect(await ftestHere(['init', '--service', 'worker:9000'], { cwd })).toMatchObject({ code: 0 });
    expect([read('client.go'), read('.gitignore')]).toEqual(['mine', '/ftest-store/\n/ftest-client\n']);
    expect(
      steps()
        .flatMap(({ run }) => run ?? [])
        .slice(1),
    ).toEqual([
      'go build -o ftest-client ftest_client.go',
      'npm install',
      mentioning('--compose . ', '--service worker:9000', '--client ./ftest-client', '--store ftest-store'),
    ]);
  });

  test.each([
    ['proxy', '{ image: proxy, ports: [80], depends_on: [backend] }', ''],
    ['backend', '{ image: proxy }', 'FROM scratch\nEXPOSE 8000'],
  ])('selects %s, which has a port, rather than the database', async (name, proxy, Dockerfile) => {
    const services = `{ a-db: { image: db, ports: [5432] }, backend: { build: ., depends_on: [a-db] }, proxy: ${proxy} }`;
    const { cwd } = project({ 'docker-compose.yml': `services: ${services}`, Dockerfile });
    expect(await ftestHere(['init'], { cwd })).toMatchObject({ code: 0, stdout: mentioning(`--service ${name} `) });
  });

  test('writes nothing for a service without a port', async () => {
    const { cwd } = project();
    expect(await ftestHere(['init', '--service', 'worker'], { cwd })).toMatchObject(
      rejection('invalid-value', 'worker'),
    );
    expect(readdirSync(cwd)).toEqual(['docker-compose.yml']);
  });

  test('asks for the service, language, workload, and audit, and repeats a question after an invalid answer', async () => {
    const [input, output] = [new PassThrough(), new PassThrough({ encoding: 'utf8' })];
    const answers = ['wbe', 'a-database', 'cobol', 'JavaScript', 'bank', 'tasks', ''];
    output.on('data', (said) => said.endsWith('] ') && input.write(`${answers.shift()}\n`));
    const before = process.cwd();
    process.chdir(project().cwd);
    const printed = await initStack({}, { input, output }).finally(() => process.chdir(before));
    expect(printed).toContain('--service a-database --client ./client.mjs --workload tasks --audit audit.sql');
  });
});

const has = (program) => spawnSync(program, ['-h']).error === undefined;
const template = (name) => fileURLToPath(new URL(`../../templates/stack/${name}`, import.meta.url));
const commands = {
  javascript: () => [process.execPath, template('client.mjs')],
  python: () => ['python3', template('client.py')],
  go() {
    execFileSync('go', ['build', '-o', join(root, 'client'), template('client.go')], { env: quickGoEnvironment });
    return [join(root, 'client')];
  },
};
const canRun = { javascript: true, python: has('python3'), go: has('go') };

test.for(Object.keys(commands))(
  'the %s client reports fail only if nothing can have happened',
  async (language, { skip }) => {
    skip(!canRun[language]);
    const [program, ...args] = commands[language]();
    const requests = [];
    // The key is the status of the response, and 0 drops the connection instead.
    const server = createServer(async (request, response) => {
      requests.push([request.method, JSON.parse((await text(request)) || 'null')]);
      const status = Number(/^\/registers\/(\d+)/.exec(request.url)?.[1] ?? 200);
      if (status === 0) response.destroy();
      else response.writeHead(status).end('0');
    });
    await new Promise((resolve) => server.listen(0, '127.0.0.1', resolve));
    const env = { FTEST_ENDPOINT: `127.0.0.1:${server.address().port}` };
    const expectOutcomes = async (cases) => {
      const input = cases.map(([f, key, value]) => `${JSON.stringify({ f, key, value })}\n`).join('');
      const { stdout } = await execa(program, args, { input, env, lines: true });
      expect(stdout.map((line) => JSON.parse(line))).toMatchObject(cases.map((each) => each[3]));
    };
    try {
      await expectOutcomes([
        ['read', 200, null, { type: 'ok', value: 0 }],
        ['write', 200, 0, { type: 'ok' }],
        ['cas', 409, [1, 2], { type: 'fail', error: 'precondition-failed' }],
        ['read', 404, null, { type: 'ok', value: null }],
        ['read', 500, null, { type: 'fail' }],
        ['write', 500, 3, { type: 'info' }],
        ['write', 0, 4, { type: 'info' }],
        ['add', undefined, 7, { type: 'ok' }],
        ['read', undefined, null, { type: 'ok' }],
      ]);
    } finally {
      await new Promise((resolve) => server.close(resolve));
    }
    expect(requests).toHaveLength(9);
    expect(requests.slice(0, 3)).toEqual([
      ['GET', null],
      ['PUT', 0],
      ['PATCH', { from: 1, to: 2 }],
    ]);
    await expectOutcomes([['write', 200, 5, { type: 'fail' }]]);
  },
);
