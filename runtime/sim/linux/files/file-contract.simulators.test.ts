import { describeContract } from '../testing/contract.ts';

describeContract('files.py', {
  knownDifferences: {
    chown_to_another_user: {
      simulated: 'EPERM',
      reason: 'that is the answer outside the user namespace of the probes',
    },
    lease: { simulated: 'EINVAL', reason: 'leases are only reported' },
  },
  reported: ['chown to another user or group', 'the ioctl request 0x7777', 'a file lease (F_SETLEASE)'],
});

describeContract('pipes-and-terminals.py');
