/** Runs `explore --suite` and `replay` on the projects in testing/, each of which has correct and faulty tests. */
import { execFileSync, spawn } from 'node:child_process';
import { cpSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, onTestFinished, test } from 'vitest';
import { parse, stringify } from 'yaml';
import { program } from '../../cli/testing/ftest.ts';
import { ftestHere, rejection } from '../../cli/testing/here.ts';
import { sized } from '../../dev/testing/cases.ts';
import { closedPort } from '../../dev/testing/closed-port.ts';
import { mentioning } from '../../dev/testing/error-with.ts';
import { findProgram } from '../../runtime/installed.ts';
import { hasSupervisor } from '../../runtime/sim/linux/testing/machines.ts';
import { folderWith } from '../../targets/real/databases/testing/target.ts';

const rounds = sized(60, 1000);
const has = (name) => findProgram(name) !== undefined;
const shell = (cwd, command) => execFileSync('sh', ['-c', command], { cwd, encoding: 'utf8' });

function projectOf(language) {
  const project = folderWith({});
  cpSync(fileURLToPath(new URL(`testing/${language}`, import.meta.url)), project, { recursive: true });
  return project;
}

const filesOf = (project) => readdirSync(project, { recursive: true }).filter((path) => !path.startsWith('store'));

async function ftestIn(cwd, ...args) {
  const ended = await ftestHere([...args, '--json'], { cwd, oneCore: true });
  return { ...ended, ...(ended.stdout !== '' && JSON.parse(ended.stdout)) };
}

async function explore(project, suite, count = rounds, ...args) {
  const results = await ftestIn(project, 'explore', '--suite', suite, '--seed', '1', '--rounds', `${count}`, ...args);
  expect(results.tests, results.stderr).toBeDefined();
  return { ...results, byName: Object.fromEntries(results.tests.map((each) => [each.test.name, each])) };
}

const passed = { status: 'passed', runs: rounds, failures: 0 };

const stallIn = (name) => expect.objectContaining({ place: expect.objectContaining({ function: name }) });

/** Matches a test with one finding, which repeats, and has a stall in this function. */
const flaky = (needs, name, fields = {}) => ({
  status: 'flaky',
  findings: [
    { needs, repeatsExactly: true, variation: { stalls: expect.arrayContaining([stallIn(name)]) }, ...fields },
  ],
});

const waitsOf = ({ findings: [{ threads }] }) => threads.map(({ frames: [{ file, line }] }) => `${file}:${line}`);

describe.runIf(hasSupervisor && process.arch === 'x64')(
  'explore --suite',
  { timeout: sized(300_000, 3_600_000) },
  () => {
    test.runIf(has('go'))(
      'explains each kind of test in Go, and replays a failure before and after its fix',
      async () => {
        const project = projectOf('go');
        const files = filesOf(project);
        const { code, byName, path } = await explore(project, 'go test ./...');
        expect(code).toBe(1);
        expect(byName).toMatchObject({
          TestCorrectWithdrawal: passed,
          TestCorrectTransfer: passed,
          TestCorrectTimeout: passed,
          TestCorrectCollection: passed,
          TestCorrectEcho: passed,
          TestCorrectStop: passed,
          TestFaultyStop: flaky('delay', 'ticker.(*Reporter).run', { symptom: 'panic: send on closed channel' }),
          TestFaultyWithdrawal: flaky('order', expect.stringMatching(/^bank\.\(\*Account\)/), {
            output: mentioning('the balance is -100'),
            evidence: { without: { failures: 0 } },
          }),
          TestFaultyTransfer: flaky('order', 'bank.move', { ending: 'deadlock' }),
          TestFaultyTimeout: { status: 'flaky', findings: [{ needs: 'delay' }] },
          TestBroken: { status: 'always-fails', findings: [] },
          TestNeedsLinux: { status: 'fails-only-in-simulator', findings: [] },
          TestSkipped: { status: 'skipped' },
        });
        expect(waitsOf(byName.TestFaultyTransfer)).toEqual([
          'bank/bank_test.go:18',
          'bank/bank.go:49',
          'bank/bank.go:49',
        ]);
        const [overlap] = byName.TestFaultyStop.findings;
        expect(overlap.variation.stalls[0].until.place.function).toBe('ticker.(*Reporter).StopWithoutWaiting');
        expect(overlap.evidence.with.failures).toBeGreaterThanOrEqual(4);
        expect(filesOf(project)).toEqual(files);
        expect(readFileSync(join(project, path, 'index.html'), 'utf8')).toContain('bank/bank.go:49');

        const [{ file }] = byName.TestFaultyWithdrawal.findings;
        const replay = async () =>
          (await ftestIn(project, 'replay', file, '--suite', 'go test ./bank', '--runs', '20')).findings[0];
        expect(await replay()).toMatchObject({ valid: false, runs: 1, failure: { isIdentical: true } });
        const source = readFileSync(join(project, 'bank/bank.go'), 'utf8');
        writeFileSync(join(project, 'bank/bank.go'), `// All lines have moved.\n\n${source}`);
        expect(await replay()).toMatchObject({ valid: false, failure: { isIdentical: false } });
        const fixed = source.replace(
          'Lock()\n\ta.balance -= amount',
          'Lock()\n\tif a.balance >= amount { a.balance -= amount }',
        );
        writeFileSync(join(project, 'bank/bank.go'), fixed);
        expect(await replay()).toMatchObject({ valid: true, runs: 21 });
        writeFileSync(join(project, 'bank/bank.go'), `${fixed}func broken() { misspelled() }`);
        const { findings } = await ftestIn(project, 'replay', file, '--suite', 'go test ./...');
        expect(JSON.stringify(findings)).toContain('undefined: misspelled');
      },
    );

    test.runIf(has('cargo'))('explains a race and a deadlock in Rust', async () => {
      const project = projectOf('rust');
      const files = filesOf(project);
      const { byName } = await explore(project, 'cargo test');
      expect(byName).toMatchObject({
        'tests::correct_tickets': passed,
        'tests::correct_swaps': passed,
        'tests::faulty_tickets': flaky('order', 'tickets::take_ticket_in_two_steps'),
        'tests::faulty_swaps': flaky('order', 'tickets::swap', { ending: 'deadlock' }),
        'tests::ignored': { status: 'skipped' },
      });
      expect(waitsOf(byName['tests::faulty_swaps']).slice(-2)).toEqual(['src/lib.rs:16', 'src/lib.rs:16']);
      expect(filesOf(project)).toEqual(files);
    });

    test('explains a lost signal in optimized C, and passes its correct version', async () => {
      const project = projectOf('c');
      shell(project, 'cc -O2 -g -pthread -o correct queue.c && cc -O2 -g -pthread -DFAULTY -o faulty queue.c');
      expect(await explore(project, './correct')).toMatchObject({ code: 0, valid: true, tests: [passed] });
      const { code, tests } = await explore(project, './faulty');
      expect([code, tests[0].status, waitsOf(tests[0])]).toEqual([1, 'flaky', ['queue.c:21']]);
      expect(tests[0].findings).toMatchObject([{ ending: 'deadlock', threads: [{ state: 'in pthread_cond_wait' }] }]);
    });

    test('runs any other command as one test, with the variables that it needs, and without a network', async () => {
      const script =
        'import os, socket\nos.environ["HOME_TOWN"]\nassert socket.socket().connect_ex(("192.0.2.1", 80)) != 0';
      const project = folderWith({ 'check.py': script });
      process.env.HOME_TOWN = 'Oslo';
      onTestFinished(() => delete process.env.HOME_TOWN);
      const { valid, tests, withoutPlaces } = await explore(project, '/usr/bin/python3 -S check.py', 3);
      expect({ valid, tests }).toMatchObject({ valid: true, tests: [{ status: 'passed', runs: 3, places: 0 }] });
      expect(withoutPlaces).toEqual([{ path: mentioning('python'), reason: mentioning('Python') }]);
    });

    test('finds a race directly after a thread has woken another, in a program without places', async () => {
      const source = `#include <pthread.h>
        #include <semaphore.h>
        #include <unistd.h>
        sem_t done;
        volatile int result;
        void *work(void *unused) { usleep(5000); sem_post(&done); result = 1; return unused; }
        int main() {
          pthread_t thread;
          sem_init(&done, 0, 0), pthread_create(&thread, 0, work, 0), sem_wait(&done);
          return result != 1;
        }`;
      const project = folderWith({ 'early.c': source });
      shell(project, 'cc -s -pthread -o early early.c');
      expect((await explore(project, './early', 30)).tests).toMatchObject([{ status: 'flaky', places: 0 }]);
    });

    test.runIf(has('c++'))('explains a deadlock between lambdas that were inlined into the library', async () => {
      const source = `#include <mutex>
        #include <thread>
        int main() {
          std::mutex a, b;
          std::thread one([&] { std::lock_guard<std::mutex> outer(a), inner(b); });
          std::thread other([&] { std::lock_guard<std::mutex> outer(b), inner(a); });
          one.join(), other.join();
        }`;
      const project = folderWith({ 'locks.cc': source });
      shell(project, 'c++ -O2 -g -pthread -o locks locks.cc');
      const { tests } = await explore(project, './locks --filter=Locks.* "a?"');
      expect(tests).toMatchObject([{ test: { program: './locks' }, ...flaky('order', 'operator()') }]);
      expect(waitsOf(tests[0])).toEqual(['locks.cc:7', 'locks.cc:5', 'locks.cc:6']);
    });

    test('finds a race in code that is hot before the first thread starts, and masks the secrets in its output', async () => {
      const source = `#include <pthread.h>
        #include <stdio.h>
        #include <stdlib.h>
        int total;
        void *add(void *unused) { int old = total; total = old + 1; return unused; }
        int main() {
          pthread_t thread;
          for (int i = 0; i < 1000; i++) add(0);
          pthread_create(&thread, 0, add, 0), add(0), pthread_join(thread, 0);
          puts(getenv("API_TOKEN"));
          return total != 1002;
        }`;
      const project = folderWith({ 'sum.c': source });
      shell(project, 'cc -g -pthread -o sum sum.c');
      process.env.API_TOKEN = 'f00dfeedc0ffee42';
      onTestFinished(() => delete process.env.API_TOKEN);
      const { tests, stdout } = await explore(project, './sum');
      expect(tests).toMatchObject([flaky('order', 'add')]);
      expect(stdout).not.toContain(process.env.API_TOKEN);
    });

    test('ends a stall only at a visit that happens meanwhile, and not at one that waits for the stalled thread', async () => {
      const source = `#include <pthread.h>
        #include <stdlib.h>
        #include <unistd.h>
        int is_open = 1, *buffer;
        void flush() { *buffer += 1; }
        void *flush_often(void *unused) { while (usleep(7000), is_open) flush(); return unused; }
        void after_join() { is_open--; }
        int main() {
          pthread_t thread;
          buffer = malloc(sizeof *buffer), pthread_create(&thread, 0, flush_often, 0), usleep(500000);
          is_open = 0;
          buffer = 0;
          pthread_join(thread, 0);
          for (int i = 0; i < 2; i++) after_join();
        }`;
      const project = folderWith({ 'log.c': source });
      shell(project, 'cc -g -pthread -o log log.c');
      const { tests } = await explore(project, './log');
      expect(tests).toMatchObject([flaky('delay', expect.stringMatching(/^flush/))]);
      const [{ file, variation }] = tests[0].findings;
      expect(variation.stalls[0].until.place).toMatchObject({ function: 'main', line: expect.toBeOneOf([11, 12, 13]) });

      const late = { function: 'after_join', file: 'log.c', line: 7, position: 'at its entry', skip: 0 };
      const kept = parse(readFileSync(join(project, file), 'utf8'));
      writeFileSync(
        join(project, file),
        stringify({ ...kept, stalls: [{ ...kept.stalls[0], until: late, timeMs: 8 }] }),
      );
      const { findings } = await ftestIn(project, 'replay', file, '--suite', './log');
      expect(findings).toMatchObject([{ valid: false, runs: 1 }]);
      expect(Object.keys(findings[0].failure.variation.stalls[0])).not.toContain('until');
    });

    test('lists a test that the simulator cannot run', async () => {
      const project = folderWith({
        'queue.c': '#include <sys/msg.h>\nint main() { return msgctl(-1, IPC_STAT, 0) + 1; }',
      });
      shell(project, 'cc -o queue queue.c');
      expect(await explore(project, './queue', 5)).toMatchObject({
        code: 2,
        tests: [{ status: 'unsupported', runs: 0, reason: mentioning('msgctl') }],
      });
    });

    test.runIf(has('redis-server'))('has the same results with the workers of a queue', async () => {
      const project = projectOf('c');
      shell(project, 'cc -g -pthread -DFAULTY -o faulty queue.c');
      const port = await closedPort();
      const url = `redis://127.0.0.1:${port}`;
      const server = spawn('redis-server', ['--port', `${port}`, '--bind', '127.0.0.1', '--save', '']);
      await new Promise((resolve) => server.stdout.on('data', (text) => /Ready to accept/.test(text) && resolve()));
      const args = [fileURLToPath(program), 'worker', url, '--suite', './faulty', '--workers', '1'];
      const worker = spawn(process.execPath, args, { cwd: project, stdio: 'ignore' });
      onTestFinished(() => [worker, server].forEach((each) => void each.kill('SIGKILL')));
      const countsOf = ({ tests: [{ runs, failures, findings }] }) => [runs, failures, findings[0].variation];
      expect(countsOf(await explore(project, './faulty', 30, '--queue', url))).toEqual(
        countsOf(await explore(project, './faulty', 30)),
      );
    });

    test.runIf(has('go'))('refuses a suite that does not build, and options that do not apply', async () => {
      const project = folderWith({ 'go.mod': 'module broken', 'a_test.go': 'package broken\nfunc (' });
      const attempt = (...args) => ftestHere(['explore', ...args], { cwd: project, oneCore: true });
      expect(await attempt('--suite', 'go test')).toMatchObject(rejection('invalid-value', 'a_test.go'));
      expect(await attempt('--suite', 'go', 'test')).toMatchObject(rejection('conflict', 'quotes'));
      expect(await attempt('--suite', 'go test', '--nemesis', 'kill')).toMatchObject(
        rejection('conflict', '--nemesis'),
      );
      expect(await ftestHere(['replay', 'absent.yaml', '--suite', 'go test'], { cwd: project })).toMatchObject(
        rejection('not-a-run', 'does not exist'),
      );
      expect(await attempt('raft', '--max-delay', '1')).toMatchObject(rejection('conflict', '--max-delay'));
    });
  },
);
