"""Probes of clocks, timers, and timeouts. A real machine may be late, so they check only that nothing is early."""
import ctypes
import os
import resource
import select
import signal
import struct
import threading
import time

from children import *
from runner import answer, main, probe

MS = 1_000_000
ABSOLUTE = 1


def timed(function, *arguments):
    """Returns the result, and whether the call took at least 5 ms."""
    start = time.monotonic()
    return function(*arguments), time.monotonic() - start >= 0.005


@probe
def clocks_agree():
    timespec, timeval = longs(0, 0), longs(0, 0)
    before = time.time()
    raw('clock_gettime', time.CLOCK_REALTIME, timespec)
    raw('gettimeofday', timeval, 0)
    return [before - 2 < seconds <= time.time() for seconds in (timespec[0], timeval[0], raw('time', 0))]


@probe
def invalid_clocks():
    return [answer(time.clock_gettime, clock) for clock in (10, 99, ~5_000_000 << 3 | 2)], raw('clock_gettime', 1, 0)


@probe
def timeouts_expire():
    epoll, events = select.epoll(), ctypes.create_string_buffer(16)
    return [
        timed(raw, 'nanosleep', longs(0, 5 * MS), 0),
        timed(time.sleep, 0.005),
        timed(raw, 'select', 0, 0, 0, 0, longs(0, 5000)),
        timed(c, 'pselect', 0, None, None, None, longs(0, 5 * MS), None),
        timed(c, 'poll', None, 0, 5),
        timed(c, 'ppoll', None, 0, longs(0, 5 * MS), None),
        timed(c, 'epoll_wait', epoll.fileno(), events, 1, 5),
        timed(c, 'epoll_pwait', epoll.fileno(), events, 1, 5, None),
        timed(raw, 'futex', longs(0), 0, 0, longs(0, 5 * MS)),
        timed(signal.sigtimedwait, [signal.SIGUSR1], 0.005),
    ]


@probe
def invalid_timeouts():
    epoll = select.epoll()
    answers = [raw('nanosleep', 0, 0), raw('select', -1, 0, 0, 0, 0), c('epoll_wait', epoll.fileno(), longs(0, 0), 0, -1)]
    for timeout in longs(-1, 0), longs(0, -1), longs(0, 1000 * MS):
        answers += [raw('nanosleep', timeout, 0), c('clock_nanosleep', 1, 0, timeout, None)]
        answers += [c('ppoll', None, 0, timeout, None), raw('futex', longs(0), 0, 0, timeout)]
        answers += [c('sigtimedwait', signal_set(), None, timeout)]
    return answers


@probe
def sleeping_takes_no_cpu_time():
    clocks = time.process_time, time.thread_time, lambda: os.times().user
    before = [clock() for clock in clocks]
    time.sleep(0.2)
    return [clock() - start < 0.1 for clock, start in zip(clocks, before)]


@probe
def cpu_time_of_threads():
    in_thread(compute, 0.01).join()
    by_id = time.clock_gettime(time.pthread_getcpuclockid(threading.get_ident()))
    own, whole = [sum(resource.getrusage(who)[:2]) for who in (resource.RUSAGE_THREAD, resource.RUSAGE_SELF)]
    return by_id <= time.thread_time() <= time.process_time() - 0.009, whole - own >= 0.009, c('getrusage', 7, None)


@probe
def cpu_time_of_children():
    of_children = lambda: sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])
    child = in_child(compute, 0.01)
    os.waitid(os.P_PID, child, os.WEXITED | os.WNOWAIT)
    return of_children(), sum(os.wait4(child, 0)[2][:2]) >= 0.009, of_children() >= 0.009


@probe
def timers_of_cpu_time():
    caught = []
    for kind, number in (signal.ITIMER_VIRTUAL, signal.SIGVTALRM), (signal.ITIMER_PROF, signal.SIGPROF):
        signal.signal(number, lambda number, _: caught.append(number))
        signal.setitimer(kind, 0.002)
        while number not in caught:
            time.monotonic()
        caught.append(signal.getitimer(kind))
    signal.setitimer(signal.ITIMER_PROF, 0.1)
    time.sleep(0.15)
    return caught


@probe
def interval_timer():
    block(signal.SIGALRM)
    signal.setitimer(signal.ITIMER_REAL, 0.002, 0.003)
    caught = [signal.sigtimedwait([signal.SIGALRM], 60).si_signo for _ in range(3)]
    return caught, signal.setitimer(signal.ITIMER_REAL, 0)[1], signal.alarm(0), answer(signal.setitimer, -1, 0)


@probe
def alarm_survives_exec_but_not_fork():
    def sleep_with_alarm():
        signal.setitimer(signal.ITIMER_REAL, 0.02)
        os.execv('/bin/sleep', ['sleep', '50'])

    return exit_code_of(in_child(signal.alarm, 0)), exit_code_of(in_child(sleep_with_alarm)), signal.alarm(0) > 0


@probe
def posix_timer():
    timer, setting = longs(0), longs(0, 0, 0, 0)
    block(signal.SIGRTMIN)
    raw('timer_create', time.CLOCK_MONOTONIC, struct.pack('qii48x', 42, signal.SIGRTMIN, 0), timer)
    raw('timer_settime', timer[0], 0, longs(0, MS, 0, MS), 0)
    time.sleep(0.02)
    info = signal.sigwaitinfo([signal.SIGRTMIN])
    answers = [info.si_code, info.si_status, raw('timer_getoverrun', timer[0]) > 5]
    answers += [raw('timer_gettime', timer[0], setting), setting[1], raw('timer_delete', timer[0])]
    return answers, raw('timer_gettime', timer[0], setting), raw('timer_create', 99, 0, timer)


def expirations_of(timer):
    return struct.unpack('Q', os.read(timer, 8))[0]


@probe
def timer_descriptor_fires():
    def wait_for_timer(clock, flags):
        timer = c('timerfd_create', clock, 0)
        due = 5 * MS + (time.clock_gettime_ns(clock) if flags else 0)
        c('timerfd_settime', timer, flags, longs(0, 0, *divmod(due, 1000 * MS)), None)
        return expirations_of(timer), select.select([timer], [], [], 0)[0]

    return [timed(wait_for_timer, clock, flags) for clock in (0, 1) for flags in (0, ABSOLUTE)]


@probe
def timer_descriptor_counts_intervals():
    timer, setting = c('timerfd_create', time.CLOCK_MONOTONIC, 0), longs(0, 0, 0, 0)
    c('timerfd_settime', timer, 0, longs(0, MS, 0, MS), None)
    time.sleep(0.02)
    answers = [expirations_of(timer) >= 19, os.readv(timer, [bytearray(8)]), c('timerfd_gettime', timer, setting), setting[:3]]
    time.sleep(0.002)
    c('timerfd_settime', timer, 0, longs(0, 0, 0, 0), None)
    return answers, select.select([timer], [], [], 0.005)[0]


@probe
def invalid_timer_descriptors():
    timer = c('timerfd_create', time.CLOCK_MONOTONIC, os.O_NONBLOCK)
    return [
        [c('timerfd_create', *arguments) for arguments in [(2, 0), (1, 1)]],
        [answer(os.read, timer, 8), answer(os.read, timer, 4), answer(os.write, timer, bytes(8))],
        [c('timerfd_settime', timer, 0, longs(0, 0, 0, -1), None), c('timerfd_settime', timer, 8, longs(0, 0, 0, 0), None)],
        [c('timerfd_gettime', fd, longs(0, 0, 0, 0)) for fd in (1, 999)],
    ]


main()
