"""Runs each test of a suite in a process of its own, and prints a line of JSON before and after it.

Usage: runner.py FIRST_INDEX python MODULE PATTERN, or runner.py FIRST_INDEX go BINARY SOURCE_FOLDER.
"""
import contextlib
import functools
import json
import os
import re
import select
import signal
import subprocess
import sys
import tempfile
import unittest

PATIENCE_SECONDS = 100
DETAIL_LENGTH = 600

# These look up names, use hosts other than loopback, or try to change the machine.
EXCLUDED = re.compile(
    'settime|sethostname|[hH]ost_?[nN]ame|host_resolution|idna|[gG]etaddrinfo|[gG]etnameinfo|flowinfo|VSOCK|'
    'InterpreterCrash|local_addr_(skip|nomatch)|multiple_hosts'
)


def report(**fields):
    os.write(1, f'\n@@{json.dumps(fields)}\n'.encode())


def flatten(suite):
    for each in suite:
        yield from flatten(each) if isinstance(each, unittest.TestSuite) else [each]


def run_python(test):
    result = unittest.TestResult()
    unittest.TestSuite([test]).run(result)
    for _, traceback in result.errors + result.failures:
        return 'fail', traceback[-DETAIL_LENGTH:]
    return ('skip', result.skipped[0][1]) if result.skipped else ('pass', '')


def python_tests(module, pattern):
    from test import support

    support.use_resources, support.verbose = [], 0
    tests = flatten(unittest.defaultTestLoader.loadTestsFromName(f'test.{module}'))
    chosen = [test for test in tests if re.search(pattern, test.id())]
    return {test.id().removeprefix(f'test.{module}.'): functools.partial(run_python, test) for test in chosen}


def run_go(binary, folder, name):
    command = [binary, '-test.short', '-test.v', f'-test.run=^{name}$']
    done = subprocess.run(command, cwd=folder, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, errors='replace')
    detail = re.sub(r'(?m)^(=== |\s*--- PASS).*\n', '', done.stdout)[:DETAIL_LENGTH]
    if done.returncode != 0:
        return 'fail', detail
    return 'skip' if f'--- SKIP: {name} ' in done.stdout else 'pass', detail


def go_tests(binary, folder):
    names = subprocess.check_output([binary, '-test.list=^Test'], cwd=folder, text=True).split()
    return {name: functools.partial(run_go, binary, folder, name) for name in names if name.startswith('Test')}


def become_test(test, answer):
    os.setpgid(0, 0)
    os.chdir(tempfile.mkdtemp())
    pid = os.getpid()
    outcome = test()
    # A test that forks may return twice.
    if pid == os.getpid():
        json.dump(outcome, answer)
        answer.flush()
    os._exit(0)


def run_isolated(test):
    with tempfile.TemporaryFile('w+') as answer:
        child = os.fork()
        if child == 0:
            become_test(test, answer)
        descriptor = os.pidfd_open(child)
        has_ended = select.select([descriptor], [], [], PATIENCE_SECONDS)[0]
        os.close(descriptor)
        with contextlib.suppress(OSError):
            os.killpg(child, signal.SIGKILL)
        status = os.waitpid(child, 0)[1]
        if not has_ended:
            return 'hang', ''
        answer.seek(0)
        text = answer.read()
        return json.loads(text) if text else ('fail', f'wait status {status}')


def main(first_index, language, *arguments):
    os.chdir(tempfile.mkdtemp())
    tests = {'python': python_tests, 'go': go_tests}[language](*arguments)
    names = sorted(name for name in tests if not EXCLUDED.search(name))
    for name in names[int(first_index):]:
        report(name=name)
        outcome, detail = run_isolated(tests[name])
        report(name=name, outcome=outcome, detail=detail)


main(*sys.argv[1:])
