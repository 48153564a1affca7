import { describeContract } from '../testing/contract.ts';

describeContract('clocks.py');

describeContract('processes.py', {
  knownDifferences: {
    other_user: {
      simulated: ['EPERM'],
      reason: 'the real probe is in a user namespace, in which other ids are invalid',
    },
    limit_of_cpu_time: { simulated: [-1, -1], reason: 'the kernel would limit the real CPU time' },
    allowing_the_time_stamp_counter: { simulated: 'EINVAL', reason: 'it would reveal the real time' },
    new_user_namespace: { simulated: 'EPERM', reason: 'the supervisor does not follow nested namespaces' },
  },
  reported: ['the limit RLIMIT_CPU', 'the prctl option PR_SET_TSC', 'a new user namespace'],
});

describeContract('facts.py', {
  knownDifferences: {
    unmodelled_file: { simulated: ['ENOENT', 'ENOENT', 'ENOENT'], reason: 'the file is only reported' },
    optional_file: { simulated: ['ENOENT'], reason: 'a kernel need not have the file' },
    writing_a_setting: { simulated: 'EROFS', reason: '/proc is read-only' },
  },
  reported: ['the file /proc/interrupts', 'the file /proc/PID/oom_score_adj for writing'],
});
