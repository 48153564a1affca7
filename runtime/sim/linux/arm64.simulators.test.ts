/** Tests what only arm64 needs. `npm run nightly -- arm64` runs them under emulation. */
import { describe, expect, test } from 'vitest';
import { transcriptDifference } from '../../../explore/runs/determinism.ts';
import { probeSupervisor } from './probe.ts';
import { withFunction } from './testing/machine-code.ts';
import { hasPython, onMachines } from './testing/machines.ts';

const isArm64 = process.arch === 'arm64' && hasPython;
const trapsTimer = isArm64 && probeSupervisor().leak === undefined;

const runOf = (script) => onMachines(1, (add) => add().python(script).ended);
const outputOf = async (script) => (await runOf(script)).result.output;

describe.runIf(isArm64)('on arm64', () => {
  test.runIf(trapsTimer)('the timer counts nanoseconds', async () => {
    // mrs x0, cntfrq_el0; ret
    expect(await outputOf(`${withFunction('00e03bd5 c0035fd6')}; print(function())`)).toBe('1000000000');
  });

  test.skipIf(trapsTimer)('a run that does not repeat names the timer register', async () => {
    // mrs x0, cntvct_el0; ret
    const script = `${withFunction('40e03bd5 c0035fd6')}
for _ in range(64): os.urandom(1) if function() % 7 < 3 else os.sched_yield()`;
    const [first, second] = [await runOf(script), await runOf(script)];
    expect(transcriptDifference(first.transcript, second.transcript).reason).toContain('CNTVCT_EL0');
  });

  test('programs see neither RNDR, SVE, nor the ID registers', async () => {
    const script = `import ctypes
getauxval = ctypes.CDLL(None).getauxval
print(getauxval(16) & (1 << 1 | 1 << 11 | 1 << 22), getauxval(26))`;
    expect(await outputOf(script)).toBe('2 0');
  });

  test('a signed pointer is the same in every run', async () => {
    // mov x17, #4096; mov x16, #1; pacia1716; mov x0, x17; ret
    const script = `${withFunction('110082d2 300080d2 1f2103d5 e00311aa c0035fd6')}; print(function())`;
    expect(await outputOf(script)).toBe('4096');
  });

  test('a loop with an exclusive store is suspended only if it spins', async () => {
    // 1: ldaxr w2, [x0]; stlxr w3, w2, [x0]; cbnz w3, 1b; cbz w2, 1b; mov x0, x2; ret
    const spinning = `${withFunction('02fc5f88 02fc0388 c3ffff35 a2ffff34 e00302aa c0035fd6')}
import threading
flag = ctypes.c_int()
threading.Timer(0.01, setattr, [flag, 'value', 7]).start()
print(function(ctypes.byref(flag)), time.monotonic())`;
    const first = await outputOf(spinning);
    expect(first).toMatch(/^7 /);
    expect(await outputOf(spinning)).toBe(first);
    // 1: ldaxr w2, [x0]; sub w2, w2, #1; stlxr w3, w2, [x0]; cbnz w3, 1b; cbnz w2, 1b; ret
    const counting = `${withFunction('02fc5f88 42040051 02fc0388 a3ffff35 82ffff35 c0035fd6')}
count, start = ctypes.c_int(50_000_000), time.monotonic_ns()
function(ctypes.byref(count))
print(count.value, time.monotonic_ns() - start < 50_000)`;
    expect(await outputOf(counting)).toBe('0 True');
  });
});
