import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { describe, expect, test } from 'vitest';
import { transcriptDifference } from '../../../explore/runs/determinism.ts';
import { hasPython, python } from './testing/machines.ts';

const pathOf = (relative) => fileURLToPath(new URL(relative, import.meta.url));

const env = { ...process.env, DOCKER_HOST: 'unix:///nonexistent/docker.sock' };

const nodeWithoutTrap = (...args) =>
  promisify(execFile)(python, [pathOf('testing/without-cpuid-trap.py'), process.execPath, ...args], { env });

/** Calls std::random_device without a C++ compiler. The token is a std::string: a pointer and a length. */
const randomDevice = `import ctypes, struct
library, device, text = ctypes.CDLL('libstdc++.so.6'), ctypes.create_string_buffer(8192), ctypes.create_string_buffer(b'default')
token = struct.pack('PQ16x', ctypes.addressof(text), 7)
library._ZNSt13random_device7_M_initERKNSt7__cxx1112basic_stringIcSt11char_traitsIcESaIcEEE(device, token)
print(library._ZNSt13random_device9_M_getvalEv(device))`;

/** Makes system calls that depend on the instructions `rdrand %eax; ret`. */
const bareInstruction = `import ctypes, mmap, os
code = mmap.mmap(-1, 4, prot=7)
code.write(bytes.fromhex('0fc7f0 c3'))
rdrand = ctypes.CFUNCTYPE(ctypes.c_int)(ctypes.addressof(ctypes.c_char.from_buffer(code)))
for _ in range(64): os.urandom(1) if rdrand() < 0 else os.sched_yield()`;

const hasRdrand = hasPython && readFileSync('/proc/cpuinfo', 'utf8').includes(' rdrand');

describe.runIf(hasRdrand)('on a processor that cannot trap CPUID', () => {
  test('doctor says that RDRAND is not hidden', async () => {
    // Without Docker, the exit code is 1.
    const { stdout } = await nodeWithoutTrap(pathOf('../../../dist/cli/main.js'), 'doctor').catch((error) => error);
    expect(stdout).toMatch(/Missing.*cpuid_fault.*RDRAND/s);
  });

  test('std::random_device follows the seed, and a run that does not repeat names RDRAND', async () => {
    const plans = [
      [1, randomDevice],
      [1, randomDevice],
      [2, randomDevice],
      [1, bareInstruction],
      [1, bareInstruction],
    ];
    const script = `import { onMachines } from '${new URL('testing/machines.ts', import.meta.url)}';
      const runs = [];
      for (const [seed, code] of ${JSON.stringify(plans)}) runs.push(await onMachines(seed, (add) => add().python(code).ended));
      console.log(JSON.stringify(runs));`;
    const loader = pathOf('../../../dev/testing/typescript.js');
    const { stdout } = await nodeWithoutTrap('--import', loader, '--input-type=module', '-e', script);
    const [first, second, otherSeed, bare, bareAgain] = JSON.parse(stdout);
    expect(second.result).toEqual(first.result);
    expect(otherSeed.result.output).not.toBe(first.result.output);
    expect(transcriptDifference(bare.transcript, bareAgain.transcript).reason).toContain('RDRAND');
  });
});
