import { readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { expect, test } from 'vitest';
import { temporaryFolder } from '../../../cli/testing/ftest.ts';
import { ftestHere } from '../../../cli/testing/here.ts';

const cwd = temporaryFolder();

// Both servers merge their journal into a table at each start, and after every 30 writes. The argument names the merge that removes the
// journal too early. They spell their paths in several ways.
writeFileSync(
  join(cwd, 'server.py'),
  String.raw`import _socket, posix as os, sys
os.chdir(sys.argv[1])
folder = os.open('.', os.O_RDONLY)
lines = [line.split() for name in ('table', 'journal') if os.access(name, os.F_OK) for line in open(name)]
values = dict(words[:2] for words in lines if words[2:] == ['end'])
def merge(context):
    global journal, writes
    with open('./table.new', 'w') as table:
        table.write(''.join('%s %s end\n' % pair for pair in values.items())), table.flush(), os.fsync(table.fileno())
    if context == sys.argv[2]:
        open('journal', 'a').close(), os.unlink('journal', dir_fd=folder)
    os.rename('table.new', sys.argv[1] + '/table'), os.fsync(folder)
    journal, writes = open('journal', 'w'), 0
    os.fsync(folder)
merge('start')
listener = _socket.socket()
listener.setsockopt(_socket.SOL_SOCKET, _socket.SO_REUSEADDR, 1)
listener.bind(('', 5001)), listener.listen(64)
while True:
    with open(listener._accept()[0]) as request:
        verb, key, *value = request.readline().split() or ['', '']
        if verb == 'PUT':
            journal.write('%s %s end\n' % (key, value[0])), journal.flush(), os.fsync(journal.fileno())
            values[key], writes = value[0], writes + 1
            if writes == 30:
                merge('load')
        try:
            os.write(request.fileno(), (('OK' if verb == 'PUT' else values.get(key, 'NONE')) + '\n').encode())
        except OSError:
            pass
`,
);
writeFileSync(
  join(cwd, 'server.cjs'),
  String.raw`const fs = require('node:fs');
process.chdir(process.argv[2]);
const folder = fs.openSync('.', 'r');
const lines = ['table', 'journal'].flatMap((name) => (fs.existsSync(name) ? fs.readFileSync(name, 'utf8').split('\n') : []));
const values = new Map(lines.map((line) => line.split(' ')).filter((words) => words[2] === 'end'));
let journal, writes;
function merge(context) {
  fs.writeFileSync('./table.new', [...values].map((pair) => pair.join(' ') + ' end\n').join(''), { flush: true });
  if (context === process.argv[3]) fs.rmSync('journal', { force: true });
  fs.renameSync('table.new', process.argv[2] + '/table');
  fs.fsyncSync(folder);
  [journal, writes] = [fs.openSync('journal', 'w'), 0];
  fs.fsyncSync(folder);
}
function answer([verb, key, value]) {
  if (verb !== 'PUT') return values.get(key) ?? 'NONE';
  fs.writeSync(journal, key + ' ' + value + ' end\n');
  fs.fsyncSync(journal);
  values.set(key, value);
  if (++writes === 30) merge('load');
  return 'OK';
}
merge('start');
require('node:net').createServer((socket) => {
  socket.on('error', () => {}).on('data', (line) => socket.write(answer(String(line).trim().split(' ')) + '\n'));
}).listen(5001);
`,
);

const programs = { python: '/usr/bin/python3 -S server.py', node: 'node server.cjs' };

function ftest(program, bug, command) {
  const config = `${program}-${bug}.cluster.yaml`;
  const lines = ['nodes: 1', 'client: line 5001', 'write: PUT {key} {value}', 'read: GET {key}'];
  writeFileSync(join(cwd, config), [...lines, `start: ${programs[program]} {data} ${bug}`].join('\n'));
  return ftestHere([...command.split(' '), '--config', config, '--seed', '1', '--no-report'], { cwd, oneCore: true });
}

test.each([
  ['python', 'load', 'hundreds of writes'],
  ['node', 'start', 'recovery of all nodes'],
])(
  'a search of %s finds the window of a merge that is unsafe only in the context %s',
  async (program, bug, situation) => {
    const { stdout, stderr, code } = await ftest(
      program,
      bug,
      'explore --for 5m --workers 1 --shrink-for 0.001 --without episodes --json',
    );
    expect(code, stderr).toBe(1);
    const [finding] = JSON.parse(stdout).findings;
    expect(finding).toMatchObject({ strategy: 'crash-points', situation });
    expect(finding.shrunk.crashWindow).toMatchObject({
      after: 'unlink /data/journal',
      before: 'rename /data/table.new to /data/table',
    });
  },
);

test('a pass says at how many points it has crashed the server', async () => {
  const { stdout, stderr, code } = await ftest('node', 'none', 'explore --rounds 3 --workers 1');
  expect(code, stdout + stderr).toBe(0);
  const [, tried, all] = /crashes +a kill and a power failure at (\d+) of (\d+) crash points/.exec(stdout);
  expect(stdout).toContain(`${all - tried} crash points, such as`);
});

test.each(
  Object.keys(programs).flatMap((program) => [
    [program, 'kill n1 on io:unlink /data/journal', 1],
    [program, 'kill n1 on io:unlink journal', 1],
    // The removal follows this sync at once, and must not slip in before the crash.
    [program, 'kill n1 on io:fsync /data/table.new', 0],
    [program, 'kill n1 skip 1 on io:rename', 0],
  ]),
)('with %s, "%s" fires', async (program, fault, expected) => {
  writeFileSync(join(cwd, 'crash.yaml'), `ftest-schedule: 1\nfaults: ["at 0 s restore-disks", "at 0 s ${fault}"]\n`);
  const command =
    'test --schedule crash.yaml --runtime sim --rate 100 --reads 0 --time-limit 1 --load-until 0.8 --json';
  const { stdout, stderr, code } = await ftest(program, 'load', command);
  expect(code, stdout + stderr).toBe(expected);
  const { faults, stats } = JSON.parse(stdout);
  expect(faults.kill).toBe(1);
  expect(stats.ok).toBeGreaterThan(fault.includes('skip') ? 59 : 29);
});

test('a crash can follow the first file operation of a restart', async () => {
  const faults = ['0 s restore-disks', '0.1 s kill n1', '0.2 s start n1 wait 0.1 ms', '0.2 s kill n1 on io:open'];
  writeFileSync(join(cwd, 'start.yaml'), JSON.stringify({ 'ftest-schedule': 1, faults }));
  const command = 'test --schedule start.yaml --runtime sim --rate 50 --time-limit 0.3 --json';
  const { store } = JSON.parse((await ftest('python', 'none', command)).stdout);
  const lines = readFileSync(resolve(cwd, store, 'history.jsonl'), 'utf8')
    .trim()
    .split('\n');
  const lastKill = lines.map((line) => JSON.parse(line)).findLast(({ f }) => f === 'kill');
  expect(lastKill.time).toBeGreaterThan(200e6);
  expect(lastKill.time).toBeLessThan(201e6);
});
