"""Probes of signals, futexes, scheduling settings, and users."""
import ctypes
import errno
import fcntl
import mmap
import os
import resource
import select
import signal
import threading
import time
from signal import SIGCHLD, SIGCONT, SIGKILL, SIGSTOP, SIGTERM, SIGTSTP, SIGUSR1

from children import *
from runner import NOBODY, answer, libc, main, probe

# Linux's largest process id is smaller.
NO_PROCESS = 5_000_000


@probe
def ways_to_send_a_signal():
    block(SIGUSR1)
    pid = os.getpid()
    senders = [
        lambda: os.kill(pid, SIGUSR1),
        lambda: raw('tkill', pid, SIGUSR1),
        lambda: c('tgkill', pid, pid, SIGUSR1),
        lambda: c('sigqueue', pid, SIGUSR1, None),
        lambda: c('pthread_sigqueue', ctypes.c_ulong(threading.get_ident()), SIGUSR1, None),
        lambda: signal.pidfd_send_signal(os.pidfd_open(pid), SIGUSR1),
        lambda: signal.pidfd_send_signal(os.open(f'/proc/{pid}', os.O_DIRECTORY), SIGUSR1),
    ]
    return [(send(), signal.sigwaitinfo([SIGUSR1]).si_code) for send in senders]


@probe
def signal_ends_a_wait():
    signal.signal(SIGUSR1, lambda *_: None)
    block(SIGUSR1)
    in_child(os.kill, os.getpid(), SIGUSR1)
    paused = in_child(signal.pause)
    await_sleep(paused)
    os.kill(paused, SIGTERM)
    return c('sigsuspend', signal_set()), exit_code_of(paused)


@probe
def main_thread_gets_the_signal():
    signal.signal(signal.SIGALRM, lambda *_: None)
    for _ in range(4):
        in_thread(time.sleep, 100)
    answers = []
    for _ in range(8):
        signal.setitimer(signal.ITIMER_REAL, 0.005, 0.5)
        answers.append(c('poll', None, 0, 900))
    return answers


def stop_and_continue(stop_signal, thread_count):
    (requests, request), (replies, reply) = os.pipe(), os.pipe()

    def serve():
        os.setpgid(0, 0)
        for _ in range(thread_count):
            in_thread(time.sleep, 100)
        os.write(reply, b'ready')
        os.write(reply, os.read(requests, 9))
        signal.pause()

    block(SIGCHLD)
    child = in_child(serve)
    os.read(replies, 9)
    os.kill(child, stop_signal)
    answers = [os.waitpid(child, os.WUNTRACED)[1], signal.sigwaitinfo([SIGCHLD]).si_code, stat_fields(child)[3]]
    os.write(request, b'echo')
    answers += [select.select([replies], [], [], 0.02)[0]]
    os.kill(child, SIGCONT)
    answers += [os.waitpid(child, os.WCONTINUED)[1], signal.sigwaitinfo([SIGCHLD]).si_code, os.read(replies, 9)]
    os.kill(child, stop_signal)
    answers += [os.waitpid(child, os.WUNTRACED)[1]]
    os.kill(child, SIGKILL)
    return answers, exit_code_of(child)


@probe
def stopped_process():
    return stop_and_continue(SIGSTOP, 0)


@probe
def stopped_process_with_threads():
    return stop_and_continue(SIGTSTP, 3)


@probe
def process_stops_itself():
    child = in_child(signal.raise_signal, SIGSTOP)
    status = os.waitpid(child, os.WUNTRACED)[1]
    os.kill(child, SIGTERM)
    time.sleep(0.01)
    return status, os.waitpid(child, os.WNOHANG), os.kill(child, SIGCONT), exit_code_of(child)


@probe
def stop_does_not_end_a_sleep():
    child = in_child(libc.sleep, 50)
    await_sleep(child)
    for number in SIGSTOP, SIGCONT, SIGKILL:
        os.kill(child, number)
        time.sleep(0.01)
    return exit_code_of(child)


@probe
def signal_for_input():
    def write_later(reader):
        await_sleep(reader)
        os.write(write_end, b'x')
        signal.pause()

    read_end, write_end = os.pipe()
    block(signal.SIGIO)
    fcntl.fcntl(read_end, fcntl.F_SETOWN, os.getpid())
    fcntl.fcntl(read_end, fcntl.F_SETFL, os.O_ASYNC)
    child = in_child(write_later, os.getpid())
    return signal.sigwait([signal.SIGIO]), os.kill(child, SIGKILL)


@probe
def robust_mutex_of_a_killed_process():
    memory, attributes, (locked, report_lock) = mmap.mmap(-1, 64), longs(0), os.pipe()
    mutex = ctypes.byref(ctypes.c_char.from_buffer(memory))
    libc.pthread_mutexattr_setpshared(attributes, 1)
    libc.pthread_mutexattr_setrobust(attributes, 1)
    libc.pthread_mutex_init(mutex, attributes)

    def hold():
        libc.pthread_mutex_lock(mutex)
        os.write(report_lock, b'x')
        signal.pause()

    owner = in_child(hold)
    os.read(locked, 1)
    waiter = in_child(libc.pthread_mutex_lock, mutex)
    await_sleep(waiter)
    os.kill(owner, SIGKILL)
    return errno.errorcode[exit_code_of(waiter)]


@probe
def futex_checks_its_word():
    WAIT, WAKE, COMPARE_AND_REQUEUE = 0, 1, 4
    calls = [(longs(1), WAIT, 0, 0), (8, WAIT, 0, 0), (longs(0), WAKE, 1), (longs(1), COMPARE_AND_REQUEUE, 1, 1, longs(0), 0)]
    return [raw('futex', *arguments) for arguments in calls]


@probe
def priorities():
    resource.setrlimit(resource.RLIMIT_NICE, (0, 0))
    os.setpgid(0, 0)
    answers = [answer(os.setpriority, os.PRIO_PROCESS, 0, nice) for nice in (99, 0)]
    answers += [answer(os.getpriority, *who) for who in [(os.PRIO_PGRP, 0), (os.PRIO_PROCESS, NO_PROCESS), (9, 0)]]
    return answers, exit_code_of(in_child(os.nice, 0)), stat_fields('self')[18:20]


@probe
def io_priorities():
    return [raw('ioprio_set', 1, 0, kind << 13 | 5) for kind in (2, 1, 6)], raw('ioprio_get', 1, 0), raw('ioprio_get', 0, 0)


@probe
def scheduling_policies():
    resource.setrlimit(resource.RLIMIT_RTPRIO, (0, 0))
    changes = [(os.SCHED_BATCH, 0), (os.SCHED_FIFO, 1), (os.SCHED_FIFO, 0), (os.SCHED_OTHER, 1), (77, 0)]
    return [
        [answer(os.sched_setscheduler, 0, policy, os.sched_param(priority)) for policy, priority in changes],
        [answer(os.sched_getscheduler, pid) for pid in (0, -1, NO_PROCESS)],
        [answer(os.sched_setparam, 0, os.sched_param(priority)) for priority in (0, 1)],
        [os.sched_getparam(0), 0 <= os.sched_rr_get_interval(0) < 1, os.sched_yield()],
    ]


@probe
def affinity():
    last, current = max(os.sched_getaffinity(0)), longs(0)
    os.sched_setaffinity(0, [last])
    raw('getcpu', current, 0, 0)
    is_inherited = exit_code_of(in_child(lambda: os.sched_getaffinity(0) == {last}))
    return current[0] == last, is_inherited, answer(os.sched_setaffinity, 0, []), answer(os.sched_getaffinity, -1)


def change_ids(to):
    calls = [(os.setuid, 1), (os.setgid, 1), (os.setreuid, 2), (os.setregid, 2), (os.setresuid, 3), (os.setresgid, 3)]
    return [answer(function, *[to] * count) for function, count in calls]


@probe
def own_user():
    return change_ids(NOBODY), os.getresuid(), set(os.getgroups()) <= {NOBODY}, answer(os.setgroups, [])


@probe
def other_user():
    return sorted(set(change_ids(1234)))


@probe
def limit_of_cpu_time():
    raw('setrlimit', resource.RLIMIT_CPU, longs(100, 100))
    return resource.getrlimit(resource.RLIMIT_CPU)


@probe
def allowing_the_time_stamp_counter():
    PR_SET_TSC, PR_TSC_ENABLE = 26, 1
    return c('prctl', PR_SET_TSC, PR_TSC_ENABLE)


@probe
def new_user_namespace():
    CLONE_NEWUSER = 0x10000000
    child = raw('clone', CLONE_NEWUSER | SIGCHLD, 0, 0, 0, 0)
    if child == 0:
        os._exit(0)
    return child if isinstance(child, str) else exit_code_of(child)


main()
