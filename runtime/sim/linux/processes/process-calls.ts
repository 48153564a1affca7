/** The calls about a process's resource usage, user, and restrictions. */
import { memory, ticksOf } from '../../machine/facts.ts';
import type { CallHandlers, NativeProgram } from '../program.ts';
import { failure, type Outcome, type SystemCall } from '../system-call.ts';
import { type ThreadInfo, threadInfoOf } from './thread-info.ts';

/** The CPU time for RUSAGE_CHILDREN, RUSAGE_SELF, and RUSAGE_THREAD. */
const usageFields: Readonly<Record<number, keyof ThreadInfo>> = {
  [-1]: 'childrenCpuNs',
  0: 'processCpuNs',
  1: 'cpuNs',
};
const usageCounters = new Array<number>(13).fill(0);

const unlimited = -1;
const futexOperations = { mask: 127, unlockWithInheritance: 7 };
const prctlOptions: Readonly<Record<number, string>> = { 22: 'PR_SET_SECCOMP', 26: 'PR_SET_TSC' };

function getrusage(call: SystemCall, { kernel }: NativeProgram): Outcome {
  const field = usageFields[call.int(0)];
  if (field === undefined) return failure('EINVAL');
  const cpuUs = Math.floor(threadInfoOf(kernel, 0)[field] / 1000);
  const [userTime, systemTime] = [
    [Math.floor(cpuUs / 1e6), cpuUs % 1e6],
    [0, 0],
  ];
  return call.writeWords(call.args[1], [...userTime, ...systemTime, memory.residentBytes / 1024, ...usageCounters]);
}

/** MySQL measures the length of a tick by calling `times` until ten have passed, so each call takes a hundredth of one. */
const timesCallNs = 100_000;

function times(call: SystemCall, { kernel }: NativeProgram): Outcome {
  const { processCpuNs, childrenCpuNs } = threadInfoOf(kernel, 0);
  call.writeWords(call.args[0], [ticksOf(processCpuNs), 0, ticksOf(childrenCpuNs), 0]);
  return { result: ticksOf(kernel.monotonicNs), delayNs: timesCallNs };
}

/** The kernel finds any other id invalid, because the user namespace maps only one. On a real machine it is forbidden. */
function changeIds(call: SystemCall): Outcome {
  const result = call.execute();
  return result === failure('EINVAL') ? failure('EPERM') : result;
}

/** Only RLIMIT_CPU is forwarded. The kernel would apply it to the real CPU time. */
const limitingCpuTime =
  (newIndex: number, oldIndex?: number): CallHandlers[string] =>
  (call, program) => {
    const address = call.args[newIndex] as number;
    if (address === 0 || call.readWords(address, 1)[0] === unlimited) return 'proceed';
    if (oldIndex !== undefined) call.writeWords(call.args[oldIndex] as number, [unlimited, unlimited]);
    return program.reportUnmodelled(call, 'the limit RLIMIT_CPU');
  };

export const processCalls: CallHandlers = {
  getrusage,
  times,
  setuid: changeIds,
  setgid: changeIds,
  setreuid: changeIds,
  setregid: changeIds,
  setresuid: changeIds,
  setresgid: changeIds,
  // The kernel would count the groups of the user who runs ftest.
  getgroups: (call) => (call.int(0) < 0 ? failure('EINVAL') : 0),
  setrlimit: limitingCpuTime(1),
  prlimit64: limitingCpuTime(2, 3),
  // Only the options that would interfere with the supervisor are forwarded.
  prctl: (call, program) => program.reportUnmodelled(call, `the prctl option ${prctlOptions[call.int(0)]}`, 'EINVAL'),
  clone: (call, program) => program.reportUnmodelled(call, 'a new user namespace', 'EPERM'),
  clock_nanosleep: (call, program) => program.reportUnmodelled(call, 'a sleep on a CPU clock', 'ENOTSUP'),
  // The C library unlocks a futex with priority inheritance to find out whether the kernel has them.
  futex: (call, program) =>
    (call.int(1) & futexOperations.mask) === futexOperations.unlockWithInheritance
      ? program.reportUnmodelled(call, 'a mutex with priority inheritance', 'ENOSYS')
      : undefined,
};
