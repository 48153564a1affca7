"""Probes of /proc and of the facts of a machine. The values differ from a real machine's, but must agree with each other."""
import ctypes
import mmap
import os
import signal
import time

from children import *
from runner import answer, main, probe

AT_FDCWD = -100


def read(path, folder=None):
    with open(os.open(path, os.O_RDONLY, dir_fd=folder)) as file:
        return file.read()


def fields_of(*place):
    return {name: value.strip() for name, value in (line.split(':', 1) for line in read(*place).splitlines())}


def existence_of(path):
    """Returns the distinct answers of the calls that look for a file."""
    name, status = path.encode(), ctypes.create_string_buffer(256)
    answers = [raw('open', name, 0), raw('stat', name, status), raw('lstat', name, status), c('access', name, os.R_OK)]
    answers += [raw(call, AT_FDCWD, name, os.R_OK, 0) for call in ('faccessat', 'faccessat2')]
    answers += [c('openat', AT_FDCWD, name, 0), c('fstatat', AT_FDCWD, name, status, 0)]
    return sorted({each if isinstance(each, str) else 'exists' for each in answers})


@probe
def modelled_files_exist():
    names = 'self self/cgroup self/mountinfo thread-self/stat mounts net/dev sys/kernel sys/fs/pipe-max-size none 5000000/stat'
    return {name: existence_of(f'/proc/{name}') for name in names.split()}


@probe
def shared_memory_is_not_on_the_disk():
    return os.stat('/dev/shm').st_dev != os.stat('/').st_dev


@probe
def unmodelled_file():
    os.chdir('/proc')
    return existence_of('/proc/interrupts') + existence_of('interrupts') + existence_of('/usr/..//proc/interrupts')


@probe
def optional_file():
    return existence_of('/proc/self/uid_map')


@probe
def writing_a_setting():
    return answer(lambda: os.close(os.open('/proc/self/oom_score_adj', os.O_WRONLY)))


@probe
def own_process():
    os.setsid()
    block(signal.SIGUSR1)
    in_thread(time.sleep, 100)
    stat, status = stat_fields('self'), fields_of('status', os.open('/proc/self', os.O_RDONLY))
    ids = [int(each) for each in (stat[1], stat[5], stat[6], status['Pid'], stat[4], status['PPid'])]
    names = 'Name State Uid Gid Threads TracerPid SigBlk'.split()
    return ids == [os.getpid()] * 4 + [os.getppid()] * 2, len(stat), stat[2:4], stat[20], [status[name] for name in names]


@probe
def states_of_a_child():
    child = in_child(signal.pause)
    await_sleep(child)
    started = stat_fields(child)[22]
    os.kill(child, signal.SIGKILL)
    os.waitid(os.P_PID, child, os.WEXITED | os.WNOWAIT)
    return stat_fields(child)[3], stat_fields(child)[22] == started, exit_code_of(child), answer(stat_fields, child)


@probe
def facts_agree():
    uname, before = os.uname(), time.clock_gettime(time.CLOCK_BOOTTIME)
    return [
        [read(f'/proc/sys/kernel/{name}').strip() for name in ('ostype', 'hostname', 'osrelease')] == list(uname[:3]),
        fields_of('/proc/meminfo')['MemTotal'] == f'{os.sysconf("SC_PHYS_PAGES") * mmap.PAGESIZE // 1024} kB',
        read('/proc/cpuinfo').count('processor\t') == os.cpu_count(),
        before - 0.02 < float(read('/proc/uptime').split()[0]) < time.clock_gettime(time.CLOCK_BOOTTIME) + 0.02,
        '/' in [line.split()[4] for line in read('/proc/self/mountinfo').splitlines()],
    ]


@probe
def file_systems():
    own = os.statvfs('.')
    return own.f_bavail > 0, own.f_flag & os.ST_RDONLY, os.fstatvfs(os.pipe()[0]).f_blocks, answer(os.statvfs, 'none')


@probe
def resident_page():
    memory, flags = mmap.mmap(-1, 1), longs(0)
    memory[0] = 1
    return c('mincore', ctypes.byref(ctypes.c_char.from_buffer(memory)), 1, flags), flags[0]


@probe
def repeated_sysinfo():
    first, second, later = (ctypes.create_string_buffer(112) for _ in range(3))
    results = [c('sysinfo', first), c('sysinfo', second)]
    time.sleep(1.1)
    c('sysinfo', later)
    uptime, total_memory = slice(0, 8), slice(32, 40)
    return results, first[total_memory] == second[total_memory], later[uptime] != second[uptime]


@probe
def random_bytes():
    return raw('getrandom', longs(0), 8, 0), raw('getrandom', longs(0), 8, 256), os.urandom(16) != os.urandom(16)


main()
