/** Reports the facts of a machine through Node's API, and fixed values for a program's own performance. */
import os from 'node:os';
import perfHooks from 'node:perf_hooks';
import process from 'node:process';
import tty from 'node:tty';
import v8 from 'node:v8';
import {
  initialUptimeNs,
  interfacesOf,
  ipv6Loopback,
  kernelVersion,
  memory as machineMemory,
  type NetworkInterface,
  processors,
  user,
} from '../../machine/facts.ts';
import { patch, patchValue, type Untyped } from '../../machine/running.ts';
import { monotonicNs } from './clocks.ts';

const mebibyte = 2 ** 20;

const describeInterface = ({ address, mask, prefixLength, hardwareAddress, isLoopback }: NetworkInterface): object => ({
  address,
  netmask: mask,
  family: 'IPv4',
  mac: hardwareAddress.map((byte) => byte.toString(16).padStart(2, '0')).join(':'),
  internal: isLoopback,
  cidr: `${address}/${prefixLength}`,
});

function addressesOf(networkInterface: NetworkInterface): readonly object[] {
  const ipv4 = describeInterface(networkInterface);
  if (!networkInterface.isLoopback) return [ipv4];
  const ipv6 = describeInterface({ ...networkInterface, ...ipv6Loopback, mask: `ffff${':ffff'.repeat(7)}` });
  return [ipv4, { ...ipv6, family: 'IPv6', scopeid: 0 }];
}

/** The priority of a process, which is only stored. */
export const schedulingOf = (): { nice: number } => ({ nice: 0 });

/** Copies statistics, with zero for each number and without the entries of lists. */
const zeroed = (statistics: object): object =>
  Object.fromEntries(
    Object.entries(statistics).map(([name, value]) => [
      name,
      Array.isArray(value) ? [] : typeof value === 'number' ? 0 : value,
    ]),
  );

export function installMachineFacts(): void {
  installHost();
  installUser();
  installUsage();
}

function installHost(): void {
  patch(os, 'hostname', ({ machine }) => machine.id);
  patch(os, 'release', () => kernelVersion.release);
  patch(os, 'version', () => kernelVersion.build);
  patch(os, 'networkInterfaces', ({ machine }) =>
    Object.fromEntries(interfacesOf(machine).map((each) => [each.name, addressesOf(each)])),
  );
  patch(os, 'uptime', (incarnation) => (initialUptimeNs + monotonicNs(incarnation)) / 1e9);
  patch(os, 'availableParallelism', () => processors.ids.length);
  const { Navigator } = globalThis as Untyped;
  if (Navigator) patchValue(Navigator.prototype, 'hardwareConcurrency', () => os.availableParallelism());
  const { ids, model, speedMHz: speed } = processors;
  patch(os, 'cpus', () => ids.map(() => ({ model, speed, times: { user: 0, nice: 0, sys: 0, idle: 0, irq: 0 } })));
  patch(os, 'loadavg', () => [0, 0, 0]);
  patch(os, 'totalmem', () => machineMemory.totalBytes);
  patch(os, 'freemem', () => machineMemory.freeBytes);
  patch(os, 'tmpdir', () => process.env.TMPDIR ?? '/tmp');
  patch(tty, 'isatty', () => false);
}

function installUser(): void {
  patch(os, 'homedir', () => process.env.HOME ?? user.home);
  patch(os, 'userInfo', () => ({
    uid: user.id,
    gid: user.id,
    username: user.name,
    homedir: user.home,
    shell: user.shell,
  }));
  // Windows has no ids.
  if (process.getuid === undefined) return;
  for (const name of ['getuid', 'geteuid', 'getgid', 'getegid']) patch(process, name, () => user.id);
  patch(process, 'getgroups', () => [user.id]);
}

function installUsage(): void {
  patch(os, 'getPriority', (incarnation) => incarnation.stateOf(schedulingOf).nice);
  patch(os, 'setPriority', (incarnation, pidOrNice, nice = pidOrNice) => {
    incarnation.stateOf(schedulingOf).nice = nice;
  });
  const memory = {
    rss: machineMemory.residentBytes,
    heapTotal: 32 * mebibyte,
    heapUsed: 16 * mebibyte,
    external: 0,
    arrayBuffers: 0,
  };
  patch(process.memoryUsage, 'rss', () => memory.rss);
  patch(process, 'memoryUsage', () => ({ ...memory }));
  patch(process, 'cpuUsage', () => ({ user: 0, system: 0 }));
  const usage = Object.keys(process.resourceUsage()).map((name) => [name, 0]);
  patch(process, 'resourceUsage', () => ({ ...Object.fromEntries(usage), maxRSS: memory.rss / 1024 }));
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
