import { describeContract } from '../testing/contract.ts';

describeContract('sockets.py', {
  knownDifferences: {
    port_in_time_wait: { simulated: 'ok', reason: 'a closed connection frees its port at once' },
    privileged_port: { simulated: 'ok', reason: 'any user may bind any port, as in a Docker container' },
    connect_again_with_a_duplicate: {
      simulated: ['ECONNREFUSED', 'ECONNABORTED'],
      reason: 'a second connection needs a new Unix socket, which the duplicate would not refer to',
    },
    poll_after_connect_has_returned_a_refusal: {
      simulated: 'IN OUT HUP RDHUP',
      reason: 'a Unix socket stays readable once its peer has closed',
    },
    poll_after_shutdown_and_reset: {
      simulated: ['IN OUT HUP RDHUP', 'ECONNRESET'],
      reason: 'a Unix socket gets POLLERR only if it can still write',
    },
    data_after_shutdown_for_reading: { simulated: '', reason: 'a Unix socket discards such data, as POSIX allows' },
    data_arrives_during_the_write: { simulated: false, reason: 'data on loopback arrives shortly after the write' },
    unusual_flags: { simulated: ['ENOTSUP', 'ENOTSUP', 'x', 'ENOTSUP'], reason: 'these flags are only reported' },
  },
  reported: [
    'a second connection on a duplicated socket',
    'a port in TIME_WAIT without SO_REUSEADDR',
    'data that arrives after SHUT_RD',
    'the flag MSG_OOB',
    'the flag MSG_FASTOPEN',
    'the flag MSG_TRUNC on a stream',
    'the flag MSG_WAITALL in recvmsg or with MSG_PEEK',
  ],
});

describeContract('datagrams.py', {
  knownDifferences: {
    poll_after_a_refusal: { simulated: 'IN OUT', reason: 'a Unix socket cannot report POLLERR and stay open' },
    joined_datagram: { simulated: 'a', reason: 'MSG_MORE is only reported' },
  },
  reported: ['the flag MSG_MORE on a datagram socket'],
});

describeContract('socket-options.py', {
  knownDifferences: { unmodelled_option: { simulated: 'x', reason: 'SO_RCVLOWAT is only reported' } },
  reported: [
    'the socket option 9999 of level 6',
    'the socket option 9998 of level 6',
    'the socket option SO_RCVLOWAT',
    'the socket option SO_LINGER with a timeout',
  ],
});
