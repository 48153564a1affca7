/** The parts of CPython's and Go's test suites that test the kernel, and the tests that differ in the simulator. */

const socketClasses = [
  ...['GeneralModuleTests', 'BasicTCPTest', 'BasicUDPTest', 'TCPCloserTest', 'NonBlockingTCPTests', 'TCPTimeoutTest'],
  ...['UDPTimeoutTest', 'NetworkConnection\\w+', 'ContextManagersTest', 'InheritanceTest', 'TestUnixDomain'],
  ...['(Send|Recv)msg(TCP|UDP|UnixStream)Test', 'Interrupted\\w+', 'CreateServer\\w+', 'BasicSocketPairTest'],
  ...['BufferIOTest', 'SendRecvFdsTests'],
];

/** The pattern that selects the tests of each module. */
export const pythonModules = {
  test_os: '.',
  test_posix: '.',
  test_select: '.',
  test_selectors: '.',
  test_epoll: '.',
  test_fcntl: '.',
  test_mmap: '.',
  test_shutil: '.',
  test_time: '.',
  test_socket: `\\.(${socketClasses.join('|')})\\.`,
  'test_asyncio.test_streams': '.',
  'test_asyncio.test_sock_lowlevel': 'EPoll',
  'test_asyncio.test_events': 'EPoll',
  test_signal: '.',
  test_threading: '.',
  test_subprocess: '\\.(POSIXProcessTestCase|ProcessTestCase|RunFuncTestCase)\\.',
};

export const goPackages = ['os', 'time', 'sync', 'os/exec'];

/** The reason for each test that passes only on Linux, by its suite and name. */
export const knownDifferences = {
  'test_os OSErrorTests.test_oserror_filename': 'chroot is refused',
  'test_epoll TestEPoll.test_control_and_wait': 'data on loopback arrives after 20 µs, and not during the write',
  'test_subprocess POSIXProcessTestCase.test_preexec_fork_failure':
    'it skips itself, because RLIMIT_NPROC does not apply if ftest runs as root',
  'test_threading InterruptMainTests.test_can_interrupt_tight_loops':
    'interpreted code without a system call is not preempted',
};
