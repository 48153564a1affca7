import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect, test } from 'vitest';
import { Failpoints } from '../machine/failpoints.ts';
import { hasPython, onMachines } from './testing/machines.ts';

const stall = (call, skip = 0) => ({ f: 'stall', call, skip, timeMs: 5000 });
const failure = (call, error, skip = 0) => ({ f: 'fail-call', call, skip, error });

const prelude = `
import errno, os, _socket, _thread, time
began = time.time()
def say(text): print(text, 'at', round(time.time() - began))
def attempt(call, *args):
  try: return call(*args)
  except OSError as error: print(errno.errorcode[error.errno])
`;

function startWith(node, faults, script) {
  const failpoints = new Failpoints(node.machine, node.disk.kernel);
  for (const fault of faults) failpoints.arm(fault, () => {});
  const { program, ended } = node.python(prelude + script);
  program.failpoints = failpoints;
  return { failpoints, program, lines: ended.then(({ output }) => output.split('\n')) };
}

describe.runIf(hasPython)('failpoints on files', () => {
  const writer = `
_thread.start_new_thread(lambda: (time.sleep(1), say('other thread')), ())
fd = os.open('log1', os.O_CREAT | os.O_WRONLY)
for text in b'old', b'new':
  attempt(os.pwrite, fd, text, 0)
  attempt(os.fsync, fd)
os.fsync(fd)
say('synced')
time.sleep(100)`;

  /** Returns the output, and the file after a power failure. */
  async function write(fault, act, options) {
    const { result } = await onMachines(1, async (add) => {
      const node = add('n1', options);
      const { failpoints, program, lines } = startWith(node, [fault], writer);
      await sleep(2000);
      const hits = await act?.(failpoints);
      await sleep(100);
      await node.disk.failPower(async () => program.signal('SIGKILL'));
      return { hits, lines: await lines, kept: (await node.sh('cat log1').ended).output };
    });
    return result;
  }

  test('other threads run during a stall, even at a write that the disk model does not follow', async () => {
    const { lines } = await write(stall('write'), () => sleep(4000), { hasDiskFaults: false });
    expect(lines).toEqual(['other thread at 1', 'synced at 5']);
  });

  test('a stalled sync has made nothing durable', async () => {
    expect(await write(stall('fsync /data/log1', 1))).toEqual({ lines: ['other thread at 1'], kept: 'old' });
  });

  test('a restore ends the stall, and names its site', async () => {
    expect(await write(stall('sync', 1), (failpoints) => failpoints.restore())).toMatchObject({
      hits: [{ f: 'stall', node: 'n1', call: 'fsync /data/*' }],
      lines: ['other thread at 1', 'synced at 2'],
      kept: 'new',
    });
  });

  test.each([
    ['fsync', 'EIO'],
    ['pwrite', 'ENOSPC'],
  ])('a later sync does not recover the data of a failed %s', async (call, error) => {
    const { lines, kept } = await write(failure(call, undefined, 1));
    expect([lines[0], kept]).toEqual([error, 'old']);
  });
});

describe.runIf(hasPython)('failpoints on sockets', () => {
  const server = `
listener = _socket.socket()
listener.bind(('', 80))
listener.listen()
listener.settimeout(3)
fd, _ = attempt(listener._accept) or listener._accept()
data = attempt(os.read, fd, 9)
if data: attempt(os.write, fd, data)
else: print(os.read(fd, 9))
time.sleep(9)`;
  const client = `
time.sleep(1)
peer = _socket.socket()
while error := peer.connect_ex(('10.0.0.1', 80)): print(errno.errorcode[error])
peer.send(b'hi')
say(attempt(peer.recv, 9))`;
  const talk = (serverFaults, clientFaults = []) =>
    onMachines(1, (add) =>
      Promise.all([startWith(add('n1'), serverFaults, server).lines, startWith(add('n2'), clientFaults, client).lines]),
    );
  const reset = ['ECONNRESET', 'None at 1'];

  test.each([
    [failure('receive'), ['ECONNRESET', "b''"], reset],
    [failure('send to n2', 'EPIPE'), ['EPIPE'], reset],
    [failure('accept', 'ECONNABORTED'), expect.arrayContaining(['ECONNABORTED']), reset],
    [stall('receive from n2'), [''], ["b'hi' at 6"]],
  ])('%j', async (fault, ...outputs) => {
    expect((await talk([fault])).result).toEqual(outputs);
  });

  test('a failed connect and a failed accept can be repeated', async () => {
    const { result } = await talk([failure('accept')], [failure('connect to n1')]);
    expect(result).toEqual([['EMFILE'], ['ECONNREFUSED', "b'hi' at 1"]]);
  });

  test('failpoints that do not fire leave the run unchanged', async () => {
    const unreached = ['*', 'accept', 'connect', 'send', 'receive'].map((call) => stall(call, 1000));
    expect(await talk(unreached, unreached)).toEqual(await talk([]));
  });
});
