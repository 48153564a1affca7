import { expect, test } from 'vitest';
import { frameworks, symptomIn } from './frameworks.ts';

const { go, rust, googletest } = frameworks;

test("a test of Go keeps the user's flags and subtests, but not the files or the default timeout of the go command", () => {
  const args = [
    '-test.testlogfile=/tmp/log',
    '-test.timeout=10m0s',
    '-test.run',
    'Raft/slow',
    '-test.short=true',
    '-mine',
  ];
  expect(go.listArguments(args)).toEqual(['-test.list=Raft', '-test.short=true', '-mine']);
  expect(go.runArguments(args, 'TestRaft')).toEqual([
    '-test.run=^TestRaft$/slow',
    '-test.v',
    '-test.short=true',
    '-mine',
  ]);
  expect(go.runArguments(['-test.timeout=5s'], 'TestA')).toEqual(['-test.run=^TestA$', '-test.v', '-test.timeout=5s']);
  expect(go.testsIn(['starting', 'TestÄ', 'BenchmarkA', 'ExampleB', 'Test server is up'])).toEqual([
    'TestÄ',
    'ExampleB',
  ]);
});

test('each alternative of a pattern of Go has its own subtests', () => {
  const args = ['-test.run=TestA|Test(B|C)/[/|]y|TestC/z'];
  expect(go.listArguments(args)).toEqual(['-test.list=TestA|Test(B|C)|TestC']);
  expect(['TestA', 'TestB', 'TestC'].map((name) => go.runArguments(args, name)[0])).toEqual([
    '-test.run=^TestA$',
    '-test.run=^TestB$/[/|]y',
    '-test.run=^TestC$/[/|]y|^TestC$/z',
  ]);
  expect(go.testsIn(['setting up... TestA'])).toEqual(['TestA']);
});

test('a test of Go counts as skipped if it has not run, but not if only a subtest was skipped', () => {
  expect(go.wasSkipped('testing: warning: no tests to run\nPASS\n', 'TestA')).toBe(true);
  expect(go.wasSkipped('=== RUN   TestA\n    --- SKIP: TestA/b (0.00s)\n--- PASS: TestA (0.00s)\n', 'TestA')).toBe(
    false,
  );
});

test("a test of Rust runs without the user's filters", () => {
  expect(rust.testsIn(['a::b: test', 'c: benchmark', '', '1 test, 1 benchmark'])).toEqual(['a::b']);
  expect(rust.runArguments(['a::', '--ignored'], 'a::b')).toEqual(['a::b', '--exact', '--nocapture', '--ignored']);
});

test("GoogleTest's listing has suites, parameters, and other output", () => {
  const listing = [
    'Running main() from a.cc',
    'Log.',
    '  Adds',
    'Sizes/Queue.  # TypeParam = int',
    '  Pops/0  # GetParam() = 1',
  ];
  expect(googletest.testsIn([...listing, 'done', '  indented'])).toEqual(['Log.Adds', 'Sizes/Queue.Pops/0']);
});

test('a symptom keeps its source line, and loses values', () => {
  expect(symptomIn('log\npanic: index out of range [7] at 0xc0001 [recovered]\n')).toBe(
    'panic: index out of range [N] at N',
  );
  expect(symptomIn("thread 'a' (3) panicked at src/lib.rs:34:9:\nleft: 1")).toBe('panicked at src/lib.rs:34:9');
  expect(symptomIn('--- FAIL: TestA')).toBe('');
});
