"""Observes which times of files a call changes."""
import os
import time

from runner import answer

CLOCK_REALTIME_COARSE = 5


def await_tick():
    """Linux takes file times from a clock that advances only every few milliseconds."""
    start = time.time_ns()
    while time.clock_gettime_ns(CLOCK_REALTIME_COARSE) <= start:
        time.sleep(0.001)


def times_of(status):
    return {'a': status.st_atime_ns, 'm': status.st_mtime_ns, 'c': status.st_ctime_ns}


def changed_times(before, after):
    return ''.join(name for name, value in times_of(after).items() if value != times_of(before)[name])


def effect(files, function, *arguments):
    """Returns the answer of a call, and the letters of the times that it changes in each file."""
    before = [os.stat(file) for file in files]
    await_tick()
    result = answer(function, *arguments)
    return [result, *(changed_times(old, os.stat(file)) for old, file in zip(before, files))]
