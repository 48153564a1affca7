/**
 * Priorities, scheduling policies, and affinities, as an unprivileged user may set them (sched(7)). They are only stored,
 * because none of them guarantees an order of threads.
 */
import { processors, user } from '../../machine/facts.ts';
import { processorMaskOf } from '../../machine/proc/process-files.ts';
import type { Kernel } from '../kernel.ts';
import type { CallHandlers } from '../program.ts';
import { int32 } from '../sockets/socket-addresses.ts';
import { failure, type Outcome, type SystemCall } from '../system-call.ts';
import {
  allThreadIds,
  changeSetting,
  processFactsOf,
  processorIdsOf,
  threadExists,
  threadInfoOf,
} from './thread-info.ts';

const policies = { other: 0, fifo: 1, roundRobin: 2, batch: 3, idle: 5 };
const resetOnFork = 0x4000_0000;
const realTimePriorityMax = 99;
const niceRange = { min: -20, max: 19 };
const ioClasses = { realTime: 1, idle: 3 };
const ioClassShift = 13;
const maskBytes = 8;

/** The longest turn that the supervisor gives a thread. */
const sliceNs = 5_000_000;

/** The meanings of the first argument of getpriority(2), and of ioprio_get(2). */
const niceScopes = ['thread', 'group', 'user'] as const;
const ioScopes = [undefined, ...niceScopes] as const;

type Scope = (typeof niceScopes)[number];

function threadsIn(kernel: Kernel, scope: Scope, id: number): readonly number[] {
  if (scope === 'thread') return threadExists(kernel, id) ? [id] : [];
  if (scope === 'user') return id === 0 || id === user.id ? allThreadIds(kernel) : [];
  const groupOf = (thread: number): number => processFactsOf(kernel, thread, 'thread').group;
  const group = id || groupOf(0);
  return allThreadIds(kernel).filter((thread) => groupOf(thread) === group);
}

/** Handles a call whose first two arguments select threads. */
const onThreads =
  (
    scopes: readonly (Scope | undefined)[],
    handle: (call: SystemCall, kernel: Kernel, ids: readonly number[]) => Outcome,
  ): CallHandlers[string] =>
  (call, { kernel }) => {
    const scope = scopes[call.int(0)];
    if (scope === undefined) return failure('EINVAL');
    const ids = threadsIn(kernel, scope, call.int(1));
    return ids.length === 0 ? failure('ESRCH') : handle(call, kernel, ids);
  };

/** Handles a call whose first argument is a thread. */
const onThread =
  (handle: (call: SystemCall, kernel: Kernel, id: number) => Outcome): CallHandlers[string] =>
  (call, { kernel }) => {
    const id = call.int(0);
    if (id < 0 && !call.name.endsWith('affinity')) return failure('EINVAL');
    return threadExists(kernel, id) ? handle(call, kernel, id) : failure('ESRCH');
  };

function setPolicy(call: SystemCall, kernel: Kernel, id: number, policy: number, parameterAddress: number): Outcome {
  if (parameterAddress === 0 || !Object.values(policies).includes(policy)) return failure('EINVAL');
  const priority = call.read(parameterAddress, 4).readUInt32LE();
  const isRealTime = policy === policies.fifo || policy === policies.roundRobin;
  if (priority > realTimePriorityMax || isRealTime === (priority === 0)) return failure('EINVAL');
  const leavesIdle = threadInfoOf(kernel, id).policy === policies.idle && policy !== policies.idle;
  return isRealTime || leavesIdle ? failure('EPERM') : changeSetting(kernel, id, 'policy', policy);
}

export const schedulingCalls: CallHandlers = {
  // The kernel returns 20 minus the nice value.
  getpriority: onThreads(
    niceScopes,
    (_, kernel, ids) => 20 - Math.min(...ids.map((id) => threadInfoOf(kernel, id).nice)),
  ),
  setpriority: onThreads(niceScopes, (call, kernel, ids) => {
    const nice = Math.max(niceRange.min, Math.min(call.int(2), niceRange.max));
    const allowed = ids.filter((id) => threadInfoOf(kernel, id).nice <= nice);
    for (const id of allowed) changeSetting(kernel, id, 'nice', nice);
    return allowed.length < ids.length ? failure('EACCES') : 0;
  }),
  ioprio_get: onThreads(ioScopes, (_, kernel, ids) =>
    Math.min(...ids.map((id) => threadInfoOf(kernel, id).ioPriority)),
  ),
  ioprio_set: onThreads(ioScopes, (call, kernel, ids) => {
    const ioClass = call.int(2) >>> ioClassShift;
    if (ioClass > ioClasses.idle) return failure('EINVAL');
    if (ioClass === ioClasses.realTime) return failure('EPERM');
    for (const id of ids) changeSetting(kernel, id, 'ioPriority', call.int(2));
    return 0;
  }),
  sched_getscheduler: onThread((_, kernel, id) => threadInfoOf(kernel, id).policy),
  // The flag resets only the settings that need privileges.
  sched_setscheduler: onThread((call, kernel, id) =>
    setPolicy(call, kernel, id, call.int(1) & ~resetOnFork, call.args[2]),
  ),
  sched_getparam: onThread((call) => (call.args[1] === 0 ? failure('EINVAL') : call.write(call.args[1], int32(0)))),
  sched_setparam: onThread((call, kernel, id) =>
    setPolicy(call, kernel, id, threadInfoOf(kernel, id).policy, call.args[1]),
  ),
  sched_rr_get_interval: onThread((call) => call.writeWords(call.args[1], [0, sliceNs])),
  sched_getaffinity: onThread((call, kernel, id) => {
    if (call.int(1) === 0 || call.int(1) % maskBytes !== 0) return failure('EINVAL');
    call.writeWords(call.args[2], [processorMaskOf(processorIdsOf(threadInfoOf(kernel, id)))]);
    return maskBytes;
  }),
  sched_setaffinity: onThread((call, kernel, id) => {
    const mask = call.int(1) === 0 ? 0 : call.read(call.args[2], 1).readUInt8() & processorMaskOf(processors.ids);
    return mask === 0 ? failure('EINVAL') : changeSetting(kernel, id, 'excludedProcessors', ~mask);
  }),
  getcpu(call, { kernel }) {
    call.write(call.args[0], int32(processorIdsOf(threadInfoOf(kernel, 0))[0] ?? 0));
    return call.write(call.args[1], int32(0));
  },
};
