"""Random calls on a few names and descriptors. Each answer includes what the call has changed in the status of each name."""
import os
import stat

from file_times import await_tick, changed_times
from runner import answer

FIRST_FILES = ['a', 'd/a', 'd/e/a']
NAMES = [*FIRST_FILES, 'b', 'b/a', 'd', 'd/b', 'd/e']
SLOTS = [0, 1]
OFFSETS = [0, 2, 4095, 9000]
DATA = [b'', b'x', b'hello']
FLAGS = [os.O_RDWR | flags for flags in [0, os.O_CREAT, os.O_CREAT | os.O_EXCL, os.O_TRUNC, os.O_APPEND, os.O_NOFOLLOW, os.O_DSYNC]]


def enter_files():
    """Uses the files that the test has put into the project folder, or creates them."""
    prepared = f'../real/{os.path.basename(os.getcwd())}'
    if os.path.exists(prepared):
        return os.chdir(prepared)
    os.makedirs('d/e')
    for name in FIRST_FILES:
        with open(name, 'w') as file:
            file.write(name)


def describe(before, after):
    """Returns None if nothing has changed. The size and link count of a folder depend on the file system."""
    if isinstance(after, str):
        return None if before == after else after
    if isinstance(before, str) or before.st_ino != after.st_ino:
        change = 'new'
    elif stat.S_ISREG(after.st_mode):
        change = changed_times(before, after)
    else:
        change = changed_times(before, after).replace('a', '')
    sizes = [] if stat.S_ISDIR(after.st_mode) else [after.st_size, after.st_nlink]
    return [change, stat.filemode(after.st_mode), *sizes] if change else None


class FileCalls:
    def __init__(self, random):
        os.umask(0o022)
        enter_files()
        self.random = random
        self.descriptors = [os.open('a', os.O_RDWR) for _ in SLOTS]
        self.statuses = self.read_statuses()
        # Each call has a function, and the choices for each of its arguments.
        self.calls = {
            'open': (self.open, SLOTS, NAMES, FLAGS),
            'create': (self.open, SLOTS, NAMES, [os.O_WRONLY | os.O_CREAT]),
            'read': (self.on_slot(os.read), SLOTS, [1, 8]),
            'write': (self.on_slot(os.write), SLOTS, DATA),
            'pwrite': (self.on_slot(os.pwrite), SLOTS, DATA, OFFSETS),
            'lseek': (self.on_slot(os.lseek), SLOTS, [-1, *OFFSETS], [os.SEEK_SET, os.SEEK_CUR, os.SEEK_END]),
            'ftruncate': (self.on_slot(os.ftruncate), SLOTS, OFFSETS),
            'fsync': (self.on_slot(os.fsync), SLOTS),
            # The owner keeps access, because a new hard link to a project's file misses later changes of permissions.
            'fchmod': (self.on_slot(os.fchmod), SLOTS, [0o640, 0o600]),
            'cat': (self.cat, NAMES),
            'list': (lambda name: sorted(os.listdir(name)), ['.', 'b', 'd', 'd/e']),
            'mkdir': (os.mkdir, NAMES),
            'rmdir': (os.rmdir, NAMES),
            'unlink': (os.unlink, NAMES),
            'rename': (os.rename, NAMES, NAMES),
            'link': (os.link, NAMES, NAMES),
            'symlink': (os.symlink, ['a', 'b', 'd'], NAMES),
            'chmod': (os.chmod, NAMES, [0o700, 0o755]),
            'chown': (os.lchown, NAMES, [-1, os.getuid()], [os.getgid()]),
            'utime': (os.utime, NAMES, [None, (1, 2), (2**31 - 1, 3)]),
        }

    def step(self):
        name = self.random.choice(list(self.calls))
        function, *choices = self.calls[name]
        arguments = [self.random.choice(each) for each in choices]
        result = answer(function, *arguments)
        before, self.statuses = self.statuses, self.read_statuses()
        changes = {path: describe(before[path], after) for path, after in self.statuses.items()}
        return f'{name} {arguments}', [result, {path: change for path, change in changes.items() if change}]

    def read_statuses(self):
        await_tick()
        return {name: answer(os.lstat, name) for name in ['.', *NAMES]}

    def on_slot(self, function):
        return lambda slot, *arguments: function(self.descriptors[slot], *arguments)

    def open(self, slot, name, flags):
        opened = os.open(name, flags, 0o644)
        os.close(self.descriptors[slot])
        self.descriptors[slot] = opened

    def cat(self, name):
        with open(name, 'rb', buffering=0) as file:
            return file.read(20000).replace(b'\0', b'')
