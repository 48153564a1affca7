/** Fixed facts about a program's machine and its own performance. Real values would differ between runs. */
import os from 'node:os';
import perfHooks from 'node:perf_hooks';
import process from 'node:process';
import tty from 'node:tty';
import v8 from 'node:v8';
import { patch, patchValue, type Untyped } from '../../machine/running.ts';
import { monotonicNs } from './clocks.ts';

const mebibyte = 2 ** 20;

const interfaceOf = (address: string, bits: 8 | 16): object => ({
  address,
  netmask: bits === 8 ? '255.0.0.0' : '255.255.0.0',
  family: 'IPv4',
  mac:
    bits === 8
      ? '00:00:00:00:00:00'
      : `02:42:${Buffer.from(address.split('.').map(Number)).toString('hex').match(/../g)?.join(':')}`,
  internal: bits === 8,
  cidr: `${address}/${bits}`,
});

/** Copies statistics, with zero for each number and without the entries of lists. */
const zeroed = (statistics: object): object =>
  Object.fromEntries(
    Object.entries(statistics).map(([name, value]) => [
      name,
      Array.isArray(value) ? [] : typeof value === 'number' ? 0 : value,
    ]),
  );

export function installMachineFacts(): void {
  patch(os, 'hostname', ({ machine }) => machine.id);
  patch(os, 'networkInterfaces', ({ machine }) => ({
    lo: [interfaceOf('127.0.0.1', 8)],
    eth0: [interfaceOf(machine.address, 16)],
  }));
  patch(os, 'uptime', (incarnation) => monotonicNs(incarnation) / 1e9);
  patch(os, 'availableParallelism', () => 1);
  const { Navigator } = globalThis as Untyped;
  if (Navigator) patchValue(Navigator.prototype, 'hardwareConcurrency', () => os.availableParallelism());
  patch(os, 'cpus', () => [{ model: 'simulated', speed: 3000, times: { user: 0, nice: 0, sys: 0, idle: 0, irq: 0 } }]);
  patch(os, 'loadavg', () => [0, 0, 0]);
  patch(os, 'totalmem', () => 4096 * mebibyte);
  patch(os, 'freemem', () => 2048 * mebibyte);
  patch(os, 'tmpdir', () => process.env.TMPDIR ?? '/tmp');
  patch(os, 'homedir', () => process.env.HOME ?? '/root');
  patch(os, 'setPriority', () => {});
  patch(tty, 'isatty', () => false);
  const memory = {
    rss: 64 * mebibyte,
    heapTotal: 32 * mebibyte,
    heapUsed: 16 * mebibyte,
    external: 0,
    arrayBuffers: 0,
  };
  patch(process.memoryUsage, 'rss', () => memory.rss);
  patch(process, 'memoryUsage', () => ({ ...memory }));
  patch(process, 'cpuUsage', () => ({ user: 0, system: 0 }));
  const usage = Object.keys(process.resourceUsage()).map((name) => [name, 0]);
  patch(process, 'resourceUsage', () => Object.fromEntries(usage));
  const heap = { used_heap_size: memory.heapUsed, total_heap_size: memory.heapTotal, heap_size_limit: 2048 * mebibyte };
  const heapFields = Object.keys(v8.getHeapStatistics()).map((name) => [name, 0]);
  patch(v8, 'getHeapStatistics', () => ({ ...Object.fromEntries(heapFields), ...heap }));
  const spaces = v8.getHeapSpaceStatistics().map(({ space_name }) => space_name);
  patch(v8, 'getHeapSpaceStatistics', () =>
    spaces.map((name) => {
      const [size, used] = name === 'old_space' ? [memory.heapTotal, memory.heapUsed] : [0, 0];
      return {
        space_name: name,
        space_size: size,
        space_used_size: used,
        space_available_size: size - used,
        physical_space_size: size,
      };
    }),
  );
  for (const name of ['getHeapCodeStatistics', 'getCppHeapStatistics'].filter((each) => each in v8)) {
    const real = patch(v8, name, (_, ...args) => zeroed(real(...args)));
  }
  patch(v8, 'setFlagsFromString', () => {});
  patch(perfHooks, 'monitorEventLoopDelay', () =>
    Object.assign(perfHooks.createHistogram(), { enable: () => true, disable: () => true }),
  );
}
