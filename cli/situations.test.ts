import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { isThorough } from '../dev/testing/cases.ts';
import { temporaryFolder } from './testing/ftest.ts';
import { ftestHere } from './testing/here.ts';

// Only the built library can start the simulator's workers.
const built = await import(new URL('../dist/index.js', import.meta.url).href);

const cwd = temporaryFolder();

// A native server. The compaction of its faulty release removes the old file before the new one has its name. The staged release
// has that bug too, and also discards its items if it restarts in the second of three stages, which only a log line reveals.
writeFileSync(
  join(cwd, 'server.py'),
  String.raw`import os, socket, sys
file = os.environ['DATA'] + '/items'
def save(path, mode, text):
    with open(path, mode) as output:
        output.write(text)
        output.flush()
        if mode == 'w' or sys.argv[1] != 'unsynced':
            os.fsync(output.fileno())
stages = os.environ['DATA'] + '/stages'
if not os.path.exists(file) or (os.path.exists(stages) and open(stages).read().endswith('b')):
    print('created an empty store', flush=True)
    save(file, 'w', '')
items = open(file).read()
listener = socket.create_server(('', 80))
while True:
    with listener.accept()[0] as connection, connection.makefile() as request:
        path = ''.join(request.readline().split(' ')[1:2])[1:]
        while request.readline().strip():
            pass
        if path == 'compact':
            print('compacting the store', flush=True)
            if sys.argv[1] == 'staged':
                save(stages, 'a', 'a')
                print('entering the second stage', flush=True)
                save('/tmp/progress', 'a', 'b')
                save(stages, 'a', 'b')
                save(stages, 'a', 'c')
            save(file + '.new', 'w', items)
            if sys.argv[1] in ('faulty', 'staged'):
                os.unlink(file)
            os.rename(file + '.new', file)
        elif path:
            save(file, 'a', ',' + path)
            items += ',' + path
        try:
            connection.sendall(('HTTP/1.0 200 OK\r\n\r\n[%s]' % items[1:]).encode())
        except OSError:
            pass
`,
);
writeFileSync(
  join(cwd, 'ftest.config.mjs'),
  `import { defineConfig, defineTarget } from 'ftest';
const call = async ({ address }, path, signal) => (await fetch('http://' + address + '/' + path, { signal })).json();
const set = ({ endpoint }) => ({
  close() {},
  async invoke({ f, value }, signal) {
    const items = await call(endpoint, f === 'add' ? value : '', signal);
    return { type: 'ok', value: f === 'add' ? value : items };
  },
});
const release = (name) => defineTarget({
  name, defaultWorkload: 'set', sizes: [1], clientPorts: [80], peerPorts: [81], clients: { set },
  guarantees: [{ property: 'set', under: ['kill', 'operate', ...(name === 'unsynced' ? ['lose-unfsynced'] : [])] }],
  operations: [{ name: 'compact', summary: 'Rewrites the file.', run: (endpoint, signal) => call(endpoint, 'compact', signal) }],
  plan: ({ folder }) => ({ command: ['/usr/bin/python3', '-S', 'server.py', name], environment: { DATA: folder }, volumes: [folder] }),
});
export default defineConfig({ targets: ['faulty', 'staged', 'unsynced', 'fixed'].map(release) });`,
);

const explore = (target, ...options) =>
  ftestHere(['explore', target, '--runtime', 'sim', '--workload', 'set', '--seed', '1', '--workers', '1', ...options], {
    cwd,
  });

test('a search crashes an operation between two system calls, and confirms that window', async () => {
  const { stdout, stderr, code } = await explore('faulty', '--rounds', '2', '--keep-going', '--shrink-for', '0.1');
  expect(code, stderr).toBe(1);
  const explanation = [
    /Cause: n1 is killed at .*, directly after:\n {2}unlink \S+\/items\n/,
    /Its next file operation would have been:\n {2}rename \S+\/items.new to \S+\/items\n/,
    /Confirmed: the run passes if the crash comes 1 file operation earlier, after:\n {2}fsync \S+\/items.new\n/,
    /Confirmed: the run passes if the crash comes 1 file operation later, after:\n {2}rename .*\n/,
    /Before the crash, n1 logged:\n {2}compacting the store\n/,
    /Compared with \d similar runs that pass, only the failing run logs:\n {2}\S+ s n1: created an empty store\n/,
  ];
  expect(stdout.replace(/^ {2}/gm, '')).toMatch(new RegExp(explanation.map(({ source }) => source).join('')));
  expect(stderr).toContain('looking for the cause: moving the crash');
  expect(stdout).toMatch(
    /The runs reached [23] of 3 situations:\n {2}operation compact +crashed at [1-9] of \d file op/,
  );

  const [, report] = /^ {2}report +(.*)$/m.exec(stdout);
  expect(readFileSync(join(cwd, report), 'utf8')).toMatch(/<h3>Experiments<\/h3>.*Cause: n1 is killed/);
  const [, command] = /^ {2}reproduce .*? faulty (.*)$/m.exec(stdout);
  expect((await ftestHere(['faulty', ...command.split(' '), '--no-report'], { cwd })).code).toBe(1);
});

test('a crash follows a new kind of log line, and its lost writes are a finding of their own', async () => {
  const options = '--rounds 4 --keep-going --shrink-for 0.001 --no-report --quiet --json';
  const { stdout, stderr, code } = await explore('staged', ...options.split(' '));
  expect(code, stderr).toBe(1);
  const causes = JSON.parse(stdout).findings.map(({ violation, situation, shrunk: { crashWindow } }) => ({
    checker: violation.checker,
    situation,
    after: crashWindow.after.replace(/\S+\//, ''),
    lastLog: crashWindow.lastLogs.at(-1),
  }));
  const common = { checker: 'set', situation: 'operation compact', lastLog: 'entering the second stage' };
  expect(causes.toSorted((a, b) => a.after.localeCompare(b.after))).toEqual([
    { ...common, after: 'fsync stages' },
    { ...common, after: 'unlink items' },
  ]);
  expect(stderr).not.toContain('looking for the cause');
});

test('an interrupted search says that it stores its finding, and that the explanation is incomplete', async () => {
  const previousFolder = process.cwd();
  process.chdir(cwd);
  onTestFinished(() => process.chdir(previousFolder));
  const interrupt = new AbortController();
  const notices = [];
  const { findings } = await built.explore({
    ...{ target: 'faulty', runtime: 'sim', workload: 'set', seed: 1, workers: 1, rounds: 2, keepGoing: true },
    ...{ config: 'ftest.config.mjs', store: 'interrupted', report: false },
    signal: interrupt.signal,
    onProgress(event) {
      if (event.type === 'found') interrupt.abort();
      if (event.type === 'notice') notices.push(event.message);
    },
  });
  expect(findings).toHaveLength(1);
  expect(notices.join()).toMatch(/storing finding 1 of.*experiments were interrupted/);
});

test('a lost write is traced to the missing sync', async () => {
  writeFileSync(join(cwd, 'power.yaml'), 'ftest-schedule: 1\nfaults:\n  - at 0.9 s lose-unfsynced n1\n');
  const run = 'unsynced --runtime sim --schedule power.yaml --time-limit 1 --rate 5 --seed 1 --no-report';
  expect(await ftestHere(run.split(' '), { cwd })).toMatchObject({ code: 1 });
  const { stdout, stderr, code } = await ftestHere(['shrink', 'store/latest', '--for', '0.001', '--no-report'], {
    cwd,
  });
  expect(code, stderr).toBe(1);
  expect(stdout).toMatch(/Cause: the power failure of n1 .*no sync.*\n.* n1: write \S+\/items: ,\d+\n/);
  expect(stdout).toMatch(/already been acknowledged:\n.* n1: add \d+\n {2}Confirmed: the run passes if/);
});

test.runIf(isThorough)('the fixed release survives those crashes', async () => {
  const { stdout, stderr, code } = await explore('fixed', '--rounds', '2', '--no-report');
  expect(code, stdout + stderr).toBe(0);
  expect(stdout).toMatch(/operation compact +crashed at [1-9] of \d file op/);
});
