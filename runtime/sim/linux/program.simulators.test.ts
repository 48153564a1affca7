import { spawn } from 'node:child_process';
import { once } from 'node:events';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { describe, expect, onTestFinished, test } from 'vitest';
import { linksOf } from '../machine/network/links.ts';
import { runAs } from '../machine/running.ts';
import { hasPython, hasSupervisor, onMachines } from './testing/machines.ts';

const sh = async (script, seed = 1) => (await onMachines(seed, (add) => add().sh(script).ended)).result;
const python = async (script, seed = 1) => (await onMachines(seed, (add) => add().python(script).ended)).result;

function temporaryFolder() {
  const folder = mkdtempSync('/var/tmp/ftest-test-');
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return folder;
}

describe.runIf(hasSupervisor)('a supervised shell', () => {
  test('sleeps in virtual time, and reports its exit code', async () => {
    const ended = await sh('date -u +%FT%H; sleep 7200; date -u +%FT%H; exit 3');
    expect(ended).toMatchObject({ code: 3, output: '2026-01-01T00\n2026-01-01T02' });
    expect(ended.seconds).toBeCloseTo(7200, 0);
  });

  test('gets the same random bytes, file times, and machine facts from one seed', async () => {
    const script = `head -c 16 /dev/urandom | od -An -tx1; cat /proc/sys/kernel/random/uuid /proc/uptime /proc/self/stat
      echo text > file; chown nobody file && stat -Lc '%y %i %d' file /usr /dev/stdout || exit; uname -nr; nproc; echo $$`;
    const [first, second, other] = [await sh(script), await sh(script), await sh(script, 2)];
    expect(first.code).toBe(0);
    expect(second).toEqual(first);
    expect(other.output.split('\n')[0]).not.toBe(first.output.split('\n')[0]);
  });

  test.runIf(hasPython)('polls the clock at a small part of the cost, and still notices its deadline', async () => {
    const { output } = await python(`import time
now, count = time.monotonic, 0
end = now() + 3
while now() < end: count += 1
print(count < 4_000_000, now() - end < 0.01)`);
    expect(output).toBe('True True');
  });

  test('finds only living processes in /proc', async () => {
    const { output } = await sh('sleep 1 & cut -d" " -f1 /proc/$!/stat; echo $!; wait; cat /proc/$!/stat');
    expect(output).toMatch(/^(\d+)\n\1\n.*No such file/);
  });

  test('passes more through a pipe than the pipe holds', async () => {
    expect((await sh('dd if=/dev/zero bs=3M count=1 2> /dev/null | wc -c')).output).toBe('3145728');
  });

  test('is interrupted by signals and alarms', async () => {
    const { output } = await sh(`sleep 100 & kill -9 $!; wait $! 2> /dev/null; echo $?
      timeout 5 sleep 100; echo $?; trap 'echo trapped' USR1; (sleep 1; kill -USR1 $$) & sleep 50 & wait $!; echo $?`);
    expect(output.split('\n').filter((line) => line !== 'Killed')).toEqual(['137', '124', 'trapped', '138']);
  });

  test('cannot change real files', async () => {
    const folder = temporaryFolder();
    const { output } = await sh(
      `for root in '' /.host; do touch $root${folder}/new; done; touch /data/new /tmp/only-in-the-machine`,
    );
    expect(output.match(/Read-only file system/g)).toHaveLength(2);
    expect(readdirSync(folder)).toEqual([]);
  });

  test('does nothing while it is paused, and all of its processes end with a kill', async () => {
    const { result } = await onMachines(1, async (add) => {
      const node = add();
      const counter = node.sh('(while sleep 1; do echo tick; done) & wait');
      const ticksAfter = async (ms) => sleep(ms).then(() => counter.output.split('\n').length - 1);
      const ticks = [await ticksAfter(2500)];
      counter.program.pause();
      ticks.push(await ticksAfter(60_000));
      counter.program.resume();
      ticks.push(await ticksAfter(500));
      counter.program.signal('SIGKILL');
      return [...ticks, await ticksAfter(60_000), (await node.sh('ls /proc | grep -c "^[0-9]"').ended).output];
    });
    // The supervisor, the shell, ls, and perhaps grep.
    expect(result).toEqual([2, 2, 3, 3, expect.stringMatching(/^[34]$/)]);
  });

  test.each(['&1', '/data/log'])('can be killed between a line in %s and its next system call', async (log) => {
    const { result } = await onMachines(1, async (add, world) => {
      const node = add();
      const running = node.sh(`: > before; echo line >${log}; : > after; sleep 1`);
      running.onOutput = () =>
        world.at(running.program.now + 10, world.harness, () => running.program.signal('SIGKILL'));
      node.disk.follow('/data/log', running.onOutput);
      await running.ended;
      return node.sh('ls -I log').ended;
    });
    expect(result.output).toBe('before');
  });

  test('shares one processor with the simulator until the run ends', async () => {
    const allowed = () => /Cpus_allowed_list:\s(.*)/.exec(readFileSync('/proc/thread-self/status', 'latin1'))[1];
    const before = allowed();
    const { result } = await onMachines(1, async (add) => ['n1', 'n2'].map(add) && runAs(undefined, allowed));
    expect([result, allowed()]).toEqual([expect.stringMatching(/^\d+$/), before]);
  });

  test('loses only what it has not synced in a power failure', async () => {
    const { result } = await onMachines(1, async (add) => {
      const node = add();
      await node.sh('mkdir logs; echo synced > logs/a; sync logs/a; echo lost >> logs/a; echo lost > b').ended;
      const before = await node.sh('cat logs/a b').ended;
      await node.disk.failPower();
      return [before.output, (await node.sh('cat logs/a; ls').ended).output];
    });
    expect(result).toEqual(['synced\nlost\nlost', 'synced\nlogs']);
  });

  test('keeps synced files whose path has an absolute symbolic link, and leaves the real folder of a linked volume alone', async () => {
    const real = temporaryFolder();
    mkdirSync(join(real, 'target'));
    writeFileSync(join(real, 'target/real'), '');
    symlinkSync(join(real, 'target'), join(real, 'link'));
    const { result } = await onMachines(1, async (add) => {
      const node = add();
      node.disk.addVolume(join(real, 'link'));
      await node.sh(`cd ${real}/link; mkdir v1; ln -s $PWD/v1 current; echo kept > current/file; sync current/file`)
        .ended;
      await node.disk.failPower();
      return node.sh(`cat ${real}/link/v1/file`).ended;
    });
    expect(result.output).toBe('kept');
    expect(readdirSync(join(real, 'target'))).toEqual(['real']);
  });

  test('gets the errors of a failing and of a full disk until it is restored', async () => {
    const { result } = await onMachines(1, async (add) => {
      const node = add();
      const outputs = [];
      for (const f of ['failed-fsync', 'enospc', 'restore-disks']) {
        await node.disk.inject({ f });
        outputs.push((await node.sh(`echo text > ${f} && sync ${f}`).ended).output);
      }
      return outputs;
    });
    expect(result).toEqual([
      expect.stringContaining('Input/output error'),
      expect.stringContaining('No space left'),
      '',
    ]);
  });

  test('ends the run at an unsupported system call, with its name', async () => {
    await expect(sh('chroot / true || /usr/sbin/chroot / true')).rejects.toThrow('n1 made the system call chroot');
    expect((await sh('echo the next machine works')).code).toBe(0);
  });

  test('does not survive a SIGKILL of ftest', async () => {
    const marker = `31${process.pid}`;
    const script = `import { onMachines } from '${new URL('testing/machines.ts', import.meta.url)}';
      await onMachines(1, (add) => add().sh('setsid sleep ${marker} & while sleep 1; do :; done').ended);`;
    const loader = fileURLToPath(new URL('../../../dev/testing/typescript.js', import.meta.url));
    const ftest = spawn(process.execPath, ['--import', loader, '--input-type=module', '-e', script]);
    const commandOf = (pid) =>
      existsSync(`/proc/${pid}/cmdline`) ? readFileSync(`/proc/${pid}/cmdline`, 'latin1') : '';
    const isRunning = () =>
      readdirSync('/proc').some((pid) => /^\d/.test(pid) && commandOf(pid) === `sleep\0${marker}\0`);
    await expect.poll(isRunning).toBe(true);
    ftest.kill('SIGKILL');
    await expect.poll(isRunning).toBe(false);
  });
});

describe.runIf(hasPython)('a supervised Python program', () => {
  test('has its threads interleaved by the seed', async () => {
    const script = `import os, threading
def work(name):
    for _ in range(20): os.write(1, name)
for name in b'a', b'b', b'c': threading.Thread(target=work, args=[name]).start()`;
    const runs = [];
    for (const seed of [1, 1, 2, 3]) runs.push(await onMachines(seed, (add) => add().python(script).ended));
    expect(runs[1]).toEqual(runs[0]);
    expect(new Set(runs.map(({ result }) => result.output)).size).toBe(3);
  });

  test.each(['socket.socketpair()', 'connect()'])('waits for all bytes with MSG_WAITALL on %s', async (pair) => {
    const { output } = await python(`import socket, threading, time
def connect():
    server = socket.create_server(('127.0.0.1', 80))
    return socket.create_connection(('127.0.0.1', 80)), server.accept()[0]
a, b = ${pair}
data = bytes(range(250)) * 8000
def send():
    for part in data[:10], data[10:], b'ab', b'c':
        a.sendall(part)
        time.sleep(1)
    a.close()
threading.Thread(target=send).start()
print(b.recv(len(data), socket.MSG_WAITALL) == data, b.recvmsg(9, 0, socket.MSG_WAITALL)[0], b.recv(9, socket.MSG_WAITALL))`);
    expect(output).toBe("True b'ab' b'c'");
  });

  test('is not stopped by a thread that spins without a system call, and repeats exactly', async () => {
    const script = `import ctypes, threading, time
libc, lock = ctypes.CDLL(None), ctypes.byref(ctypes.c_int())
libc.pthread_spin_init(lock, 0); libc.pthread_spin_lock(lock)
threading.Timer(0.01, libc.pthread_spin_unlock, [lock]).start()
libc.pthread_spin_lock(lock); print('locked at', time.monotonic())`;
    const first = await python(script);
    expect(first.output).toMatch(/^locked at/);
    expect(await python(script)).toEqual(first);
  });

  test('waits for locks, timers, and selected descriptors in virtual time', async () => {
    const { output } = await python(`import fcntl, os, select, signal, time
def timed(work):
    start = time.time(); work(); print(round(time.time() - start))
held = open('lock', 'w'); fcntl.flock(held, fcntl.LOCK_EX)
if os.fork() == 0: time.sleep(3); os._exit(0)
held.close()
timed(lambda: fcntl.flock(open('lock', 'w'), fcntl.LOCK_EX))
timed(lambda: select.select([os.pipe()[0]], [], [], 4))
signal.signal(signal.SIGALRM, lambda *_: None); signal.setitimer(signal.ITIMER_REAL, 5)
timed(signal.pause)`);
    expect(output).toBe('3\n4\n5');
  });

  test('has a blocking accept interrupted by a signal, or restarted if the handler asks for that', async () => {
    const { output } = await python(`import ctypes, errno, os, signal, socket, time
libc, server = ctypes.CDLL(None, use_errno=True), socket.create_server(('', 80))
if os.fork() == 0: time.sleep(5); socket.create_connection(('n1', 80)); time.sleep(5); os._exit(0)
signal.signal(signal.SIGALRM, lambda *_: None)
for interrupts in True, False:
    signal.siginterrupt(signal.SIGALRM, interrupts); signal.alarm(1)
    print(libc.accept(server.fileno(), None, None) > 0 or errno.errorcode[ctypes.get_errno()])`);
    expect(output).toBe('EINTR\nTrue');
  });

  test('keeps what it has synced through a mapping in a power failure', async () => {
    const script = `import ctypes, mmap, os
for name in 'abc':
    fd = os.open(name, os.O_CREAT | os.O_RDWR); os.write(fd, b'old'); os.fsync(fd)
    with mmap.mmap(fd, 3) as memory:
        memory[:] = name.encode() * 3
        if name == 'a': memory.flush()
    if name == 'b': os.fsync(fd)
fd = os.open('d', os.O_CREAT | os.O_RDWR); os.write(fd, b'ddd')
libc = ctypes.CDLL(None); libc.mmap.restype = ctypes.c_void_p
libc.msync(ctypes.c_void_p(libc.mmap(None, 3, mmap.PROT_READ, mmap.MAP_SHARED, fd, 0)), 3, 4)`;
    const { result } = await onMachines(1, async (add) => {
      const node = add();
      await node.python(script).ended;
      await node.disk.failPower();
      return node.sh('cat a b c d').ended;
    });
    expect(result.output).toBe('aaabbboldddd');
  });

  const echoServer = `import socket
server = socket.create_server(('', 80))
while True:
    connection, (peer, _) = server.accept(); print(peer)
    data = b''.join(iter(lambda: connection.recv(65536), b''))
    connection.sendall(data); connection.close()`;
  const echoClient = `import socket
def attempt(host, port):
    try:
        connection = socket.create_connection((host, port), 10)
        connection.sendall(b'x' * 3000000); connection.shutdown(socket.SHUT_WR)
        print(len(connection.makefile('rb').read()))
    except OSError as error: print(type(error).__name__)
attempt('n2', 80); attempt('n2', 81); attempt('unknown.example', 80)`;

  test('reaches other nodes by name over the simulated network, unless it is partitioned', async () => {
    const { result } = await onMachines(1, async (add, world) => {
      const [client, server] = [add('n1'), add('n2').python(echoServer)];
      await sleep(5000);
      const connected = await client.python(echoClient).ended;
      await world.stateOf(linksOf).partition([{ from: 'n1', to: 'n2' }]);
      return [connected.output, (await client.python(echoClient).ended).output, server.output];
    });
    expect(result).toEqual([
      '3000000\nConnectionRefusedError\ngaierror',
      'TimeoutError\nTimeoutError\ngaierror',
      '10.0.0.1\n',
    ]);
  });

  test('has a loopback interface and one with its own address', async () => {
    expect((await python('import socket; print(socket.if_nameindex())')).output).toBe("[(1, 'lo'), (2, 'eth0')]");
    expect((await sh('hostname -I')).output).toBe('10.0.0.1');
  });

  test('can probe for sendmmsg and recvmmsg with an invalid descriptor', async () => {
    const script = 'import ctypes; c = ctypes.CDLL(None); print(c.sendmmsg(-1, 0, 0, 0), c.recvmmsg(-1, 0, 0, 0, 0))';
    expect((await python(script)).output).toBe('-1 -1');
  });

  test('exchanges datagrams with other nodes', async () => {
    const open = 'import socket; udp = socket.socket(type=socket.SOCK_DGRAM)';
    const { result } = await onMachines(1, async (add) => {
      const [client, server] = [add('n1'), add('n2')];
      server.python(`${open}; udp.bind(('', 9)); data, peer = udp.recvfrom(99); udp.sendto(data.upper(), peer)`);
      await sleep(5000);
      return client.python(`${open}; udp.sendto(b'ping', ('n2', 9)); print(udp.recvfrom(99))`).ended;
    });
    expect(result.output).toBe("(b'PING', ('10.0.0.2', 9))");
  });

  test('reaches neither a real port nor a real Unix socket', async () => {
    const path = join(temporaryFolder(), 'socket');
    const servers = [createServer().listen(0, '127.0.0.1'), createServer().listen(path)];
    onTestFinished(() => servers.forEach((server) => void server.close()));
    await Promise.all(servers.map((server) => once(server, 'listening')));
    const { output } = await python(`import errno, socket
print(errno.errorcode[socket.socket().connect_ex(('127.0.0.1', ${servers[0].address().port}))])
print(errno.errorcode[socket.socket(socket.AF_UNIX).connect_ex('${path}')])`);
    expect(output).toBe('ECONNREFUSED\nENOENT');
  });
});
