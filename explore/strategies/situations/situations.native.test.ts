import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { temporaryFolder } from '../../../cli/testing/ftest.ts';
import { ftestHere } from '../../../cli/testing/here.ts';

// Only the built library can start the simulator's workers.
const built = await import(new URL('../../../dist/index.js', import.meta.url).href);

const cwd = temporaryFolder();

// A native server. The compaction of its faulty release removes the old file before the new one has its name. The staged release
// has that bug too, and also discards its items if it restarts in the second of three stages, which only a log line reveals.
// The forgetful release needs no fault to lose items. Importing `os` and `socket` would take most of the time of each start.
writeFileSync(
  join(cwd, 'server.py'),
  String.raw`import _socket, posix as os, sys
file = sys.argv[2] + '/items'
def save(path, mode, text):
    with open(path, mode) as output:
        output.write(text)
        output.flush()
        if mode == 'w' or sys.argv[1] != 'unsynced':
            os.fsync(output.fileno())
stages = sys.argv[2] + '/stages'
if not os.access(file, os.F_OK) or (os.access(stages, os.F_OK) and open(stages).read().endswith('b')):
    print('created an empty store', flush=True)
    save(file, 'w', '')
items = open(file).read()
listener = _socket.socket()
listener.setsockopt(_socket.SOL_SOCKET, _socket.SO_REUSEADDR, 1)
listener.bind(('', 80))
listener.listen()
while True:
    with open(listener._accept()[0]) as request:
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
        elif path and sys.argv[1] != 'forgetful':
            save(file, 'a', ',' + path)
            items += ',' + path
        try:
            os.write(request.fileno(), ('HTTP/1.0 200 OK\r\n\r\n[%s]' % items[1:]).encode())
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
  name, defaultWorkload: 'set', sizes: [1], clientPorts: [80], peerPorts: [81], clients: { set }, recoveryMs: 3000,
  guarantees: [{ property: 'set', under: ['kill', 'operate', ...(name === 'unsynced' ? ['lose-unfsynced'] : [])] }],
  operations: [{ name: 'compact', summary: 'Rewrites the file.', run: (endpoint, signal) => call(endpoint, 'compact', signal) }],
  plan: ({ folder }) => ({ command: ['/usr/bin/python3', '-S', 'server.py', name, folder], volumes: [folder] }),
});
export default defineConfig({ targets: ['faulty', 'staged', 'unsynced', 'forgetful', 'fixed'].map(release) });`,
);

const ftest = (command) => ftestHere(command.split(' '), { cwd, oneCore: true });

const explore = (target, options) =>
  ftest(`explore ${target} --runtime sim --workload set --concurrency 1 --seed 1 --workers 1 --no-report ${options}`);

/** Runs a schedule that fails, and explains it without spending time on shrinking. */
async function explain(target, faults) {
  writeFileSync(join(cwd, 'faults.yaml'), `ftest-schedule: 1\nfaults: ${JSON.stringify(faults)}\n`);
  const run = `${target} --runtime sim --schedule faults.yaml --time-limit 1 --rate 5 --seed 1 --no-report`;
  expect(await ftest(run)).toMatchObject({ code: 1 });
  return ftest('shrink store/latest --for 0.001');
}

test('experiments confirm the window of a crash between two system calls', async () => {
  const faults = ['at 0.6 s operate compact n1', 'at 0.6 s kill n1 on io:unlink', 'at 0.9 s start n1'];
  const { stdout, stderr, code } = await explain('faulty', faults);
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

  const [, report] = /^ {2}report +(.*)$/m.exec(stdout);
  expect(readFileSync(join(cwd, report), 'utf8')).toMatch(/<h3>Experiments<\/h3>.*Cause: n1 is killed/);
  const [, command] = /^ {2}reproduce .*? faulty (.*)$/m.exec(stdout);
  expect((await ftest(`faulty ${command} --no-report`)).code).toBe(1);
});

test('a search crashes an operation after a removal and after a new kind of log line, with a finding for each', async () => {
  const { stdout, stderr, code } = await explore('staged', '--rounds 3 --keep-going --shrink-for 0.001 --quiet --json');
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
    ...{ target: 'forgetful', runtime: 'sim', workload: 'set', seed: 1, workers: 1, rounds: 2, keepGoing: true },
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
  const { stdout, stderr, code } = await explain('unsynced', ['at 0.9 s lose-unfsynced n1']);
  expect(code, stderr).toBe(1);
  expect(stdout).toMatch(/Cause: the power failure of n1 .*no sync.*\n.* n1: write \S+\/items: ,\d+\n/);
  expect(stdout).toMatch(/already been acknowledged:\n.* n1: add \d+\n {2}Confirmed: the run passes if/);
});

test('the fixed release survives those crashes', async () => {
  const { stdout, stderr, code } = await explore('fixed', '--rounds 2 --verbose');
  expect(code, stdout + stderr).toBe(0);
  expect(stdout).toMatch(
    /The runs reached \d of 19 situations:\n {2}operation compact +crashed at [3-9] of \d file op/,
  );
});
