/** Tests the behaviours that have no counterpart on a real machine, so that no probe can compare them. */
import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect, test } from 'vitest';
import { changeClock } from '../../hosting/clock-faults.ts';
import { withFunction } from '../testing/machine-code.ts';
import { hasPython, onMachines } from '../testing/machines.ts';

const outputOf = async (script, seed = 1) =>
  (await onMachines(seed, (add) => add().python(script).ended)).result.output;

/** Each wait is for 100 s, and prints how long it took. */
const waits = `import ctypes, os, signal, time
libc = ctypes.CDLL(None)
longs = lambda *values: (ctypes.c_long * len(values))(*values)
due = int(time.time()) + 100
def descriptor(flags, seconds):
    timer = libc.timerfd_create(0, 0)
    libc.timerfd_settime(timer, flags, longs(0, 0, seconds, 0), None)
    libc.read(timer, longs(0), 8)
def posix_timer(flags, seconds):
    timer = ctypes.c_void_p()
    signal.signal(signal.SIGALRM, lambda *_: None)
    libc.timer_create(0, None, ctypes.byref(timer))
    libc.timer_settime(timer, flags, longs(0, 0, seconds, 0), None)
    signal.pause()
for name, wait in dict(
    sleep=lambda: libc.clock_nanosleep(0, 1, longs(due, 0), None),
    futex=lambda: libc.sem_timedwait(longs(0, 0, 0, 0), longs(due, 0)),
    descriptor=lambda: descriptor(1, due),
    posixTimer=lambda: posix_timer(1, due),
    relativeSleep=lambda: libc.sleep(100),
    relativeDescriptor=lambda: descriptor(0, 100),
    relativePosixTimer=lambda: posix_timer(0, 100),
    cancelledDescriptor=lambda: descriptor(3, due),
).items():
    if os.fork() == 0:
        start = time.monotonic()
        wait()
        os.write(1, f'"{name}": {round(time.monotonic() - start, -1)}\\n'.encode())
        os._exit(0)
time.sleep(200)`;

/** Machine code that returns the processor's time counter. */
const counterReaders = {
  // The instruction is followed by `shl $32, %rdx; or %rdx, %rax; ret`.
  x64: [
    ['RDTSC', '0f31 48c1e220 4809d0 c3'],
    ['RDTSCP', '0f01f9 48c1e220 4809d0 c3'],
  ],
  arm64: [['CNTVCT_EL0', '40e03bd5 c0035fd6']],
};

describe.runIf(hasPython)('a supervised machine', () => {
  test.each([60, -60])('moves only the deadlines on the wall clock when that jumps by %i s', async (seconds) => {
    const { result } = await onMachines(1, async (add) => {
      const node = add();
      const { ended } = node.python(waits);
      await sleep(10_000);
      changeClock(node.machine, { f: 'bump', deltaMs: 1000 * seconds });
      return ended;
    });
    const moved = 100 - seconds;
    expect(JSON.parse(`{${result.output.split('\n')}}`)).toEqual({
      ...{ sleep: moved, futex: moved, descriptor: moved, posixTimer: moved },
      ...{ relativeSleep: 100, relativeDescriptor: 100, relativePosixTimer: 100, cancelledDescriptor: 10 },
    });
  });

  test('sometimes stalls a thread for up to 8 ms', async () => {
    const output = await outputOf(`import os, time
file, longest = os.open('/dev/null', os.O_RDONLY), 0
for _ in range(10000):
    start = time.monotonic()
    os.lseek(file, 0, 0)
    longest = max(longest, time.monotonic() - start)
print(1000 * longest)`);
    expect(Number(output)).toBeGreaterThan(0.1);
    expect(Number(output)).toBeLessThan(8.1);
  });

  test.each(counterReaders[process.arch] ?? [])('answers %s with the virtual clock', async (_, code) => {
    const script = `${withFunction(code)}; print(time.monotonic_ns() < function() < time.monotonic_ns())`;
    expect(await outputOf(script)).toBe('True');
  });

  test('takes the bytes of AT_RANDOM from the seed', async () => {
    const script = `import ctypes
getauxval = ctypes.CDLL(None).getauxval
getauxval.restype = ctypes.c_void_p
print(ctypes.string_at(getauxval(25), 16).hex())`;
    const first = await outputOf(script);
    expect(await outputOf(script)).toBe(first);
    expect(await outputOf(script, 2)).not.toBe(first);
  });

  test('shows the same /proc in every run', async () => {
    const script = `import os
for folder in '/proc', '/proc/1', '/proc/self', '/proc/thread-self', '/proc/sys/kernel/random':
    print(os.stat(folder))
    # The device numbers of mapped files and the supervisor's own files are the real ones.
    for name in ['stat', 'status'] if folder == '/proc/1' else sorted(set(os.listdir(folder)) - {'exe', 'maps'}):
        try: print(name, os.stat(f'{folder}/{name}'), open(f'{folder}/{name}', 'rb').read())
        except OSError as error: print(name, error.errno)`;
    const first = await outputOf(script);
    expect(first).toContain('MemTotal');
    expect(await outputOf(script)).toBe(first);
  });

  test('names the process and the path when it refuses a call', async () => {
    await expect(outputOf("import os; os.chroot('/data')")).rejects.toThrow('chroot on /data in the process python3');
  });
});
