import { expect, test } from 'vitest';
import { defaultSpec } from '../spec/spec.ts';
import { reproduceCommand } from './results.ts';

const spec = defaultSpec('raft', 'register', 7);

test('a run with default options needs only its target, workload, and seed', () => {
  expect(reproduceCommand(spec)).toBe('ftest raft --workload register --seed 7');
});

test('includes every non-default option, with durations in seconds', () => {
  const all = {
    ...spec,
    nemesis: ['partition', 'kill'],
    runtime: 'process' as const,
    nodes: 3,
    concurrency: 7,
    rate: 12.5,
    timeLimitMs: 1500,
    opTimeoutMs: 250,
    nemesisIntervalMs: 3000,
    bug: 'stale-read',
    options: { values: 'small', paranoid: 'true' },
  };
  expect(reproduceCommand(all)).toBe(
    'ftest raft --workload register --nemesis partition,kill --runtime process --nodes 3 --concurrency 7 --rate 12.5 --time-limit 1.5 --op-timeout 0.25 --nemesis-interval 3 --bug stale-read --values small --paranoid --seed 7',
  );
});

test('omits the default concurrency of two clients per node', () => {
  expect(reproduceCommand(defaultSpec('raft', 'register', 1, 3))).toBe(
    'ftest raft --workload register --nodes 3 --seed 1',
  );
});

test('quotes shell metacharacters', () => {
  const odd = { ...spec, options: { values: "it's $HOME" } };
  expect(reproduceCommand(odd)).toContain(`--values 'it'\\''s $HOME'`);
});

test('includes the config file of a custom target', () => {
  expect(reproduceCommand({ ...spec, target: 'own', config: 'my config.ts' })).toContain(" --config 'my config.ts' ");
});
