/** Reproduces every known limitation of the reference targets, in the form that `--expect limit` requires. */
import { expect, test } from 'vitest';
import { once } from '../../dev/testing/once.ts';
import { runOnRaft } from '../../workloads/testing/on-raft.ts';
import { targets } from './index.ts';

/** Disks silently ignore syncs, so a kill loses synced data. */
const unnoticed = { nemesis: ['ignored-fsync'], options: { 'nemesis-budget': 'none' } };
/** Any number of disks may be damaged. */
const damaged = { nemesis: ['misdirect'], options: { 'nemesis-budget': 'none' } };
const withTargetOptions = (choices, more = {}) => ({ ...more, options: { 'target-option': choices } });
const neverFlushed = 'log.flush.interval.messages=9223372036854775807';

/** Clock rates differ by 10%, so n1 still serves reads under its lease after the file has changed. */
const lateLease = {
  ...withTargetOptions('lease-ms=5000'),
  workload: 'register',
  nemesis: [],
  timeLimitMs: 8000,
  schedule: {
    file: 'late-lease.yaml',
    options: [],
    faults: ['at 0.5 s drift n1 -50000 ppm n2 +50000 ppm n3 +50000 ppm', 'at 2 s isolate n1', 'at 7 s heal'],
    ops: [
      'at 0.8 s client 1 write 1 of 0',
      'at 1.5 s client 0 read of 0',
      'at 2.5 s client 1 write 2 of 0',
      'at 6.2 s client 0 read of 0',
    ],
  },
};

/** The target, the checker that should fail, and the run's options. Seeds count up from `seed`, or from 1. */
const runs = [
  ['raft', 'linearizable', { ...unnoticed, nodes: 5, nemesis: ['membership', 'ignored-fsync'] }],
  ['paxos', 'linearizable', unnoticed],
  ['single-decree-paxos', 'consensus', unnoticed],
  ['two-phase-commit', 'recovery', damaged],
  ['three-phase-commit', 'atomic-commitment', { nemesis: ['partition'] }],
  ['lock-service', 'exclusion-by-sequencer', unnoticed],
  ['lock-service', 'linearizable', lateLease],
  ['primary-backup', 'linearizable', unnoticed],
  ['primary-backup', 'linearizable', withTargetOptions('replication=semi-synchronous')],
  ['primary-backup', 'linearizable', withTargetOptions('replication=asynchronous')],
  ['sharded-kv', 'list-append', { ...unnoticed, workload: 'list-append' }],
  ['log-broker', 'kafka', unnoticed],
  ['log-broker', 'kafka', withTargetOptions('acks=1')],
  ['log-broker', 'processed-once', withTargetOptions('acks=1', { workload: 'stream', nemesis: ['partition'] })],
  ['log-broker', 'kafka', withTargetOptions('enable.idempotence=false')],
  [
    'log-broker',
    'kafka',
    withTargetOptions('unclean.leader.election.enable=true,min.insync.replicas=1', { nemesisIntervalMs: 400 }),
  ],
  ['log-broker', 'kafka', withTargetOptions(neverFlushed, { nemesis: ['kill'] })],
  ['log-broker', 'kafka', withTargetOptions(`${neverFlushed},min.insync.replicas=1`, { nemesis: ['kill'] })],
  ['dynamo', 'siblings', unnoticed],
  ['dynamo', 'linearizable', withTargetOptions('quorums=strict', { workload: 'register', nemesis: [] })],
  ['dynamo', 'causal', { workload: 'causal', nodes: 5, nemesis: ['clock'] }],
  ['dynamo', 'siblings', withTargetOptions('conflicts=last-write-wins', { nemesis: [] })],
  ['cache', 'bounded-staleness', { nemesis: ['partition', 'clock'], timeLimitMs: 20_000, seed: 15 }],
  [
    'cache',
    'bounded-staleness',
    withTargetOptions('expired=kept', { nemesis: ['partition'], nemesisIntervalMs: 3000 }),
  ],
  ['cache', 'invariants', withTargetOptions('leases=none', { nemesis: ['packet'] })],
  ['cache', 'recovery', damaged],
  ['chunk-store', 'recovery', damaged],
  ['chunk-store', 'prefix', withTargetOptions('flush=hflush,replication=1', { nodes: 4, nemesis: ['kill'] })],
  ['map-reduce', 'recovery', damaged],
];

const guaranteesOf = ({ guarantees, guaranteesWith }, choices = '') =>
  guaranteesWith?.(Object.fromEntries(choices.split(',').map((choice) => choice.split('=')))) ?? guarantees;

/** Returns the known limitations that a run reproduces, or undefined if no seed makes the checker fail. */
const reproducedLimitations = once(async ([target, checker, { seed: first = 1, ...run }]) => {
  const system = targets.get(target);
  for (let seed = first; seed < first + 40; seed++) {
    const { results } = await runOnRaft({ system, workload: system.defaultWorkload, ...run, seed });
    if (results.checkers[checker]?.valid !== false) continue;
    expect(results.expected).toBe('limit');
    return guaranteesOf(system, run.options?.['target-option']).flatMap(({ property, except }) =>
      results.checkers[property]?.valid === false ? [except] : [],
    );
  }
  return undefined;
});

test.each(runs.map((run) => [`${run[0]}: ${run[1]}, ${JSON.stringify(run[2].options ?? run[2].nemesis)}`, run]))(
  '%s',
  async (_, run) => {
    expect(await reproducedLimitations(run)).toBeDefined();
  },
);

test.each([...targets.values()].map((system) => [system.name, system]))(
  'every known limitation of %s is reproduced',
  async (name, system) => {
    const choices = (system.options ?? []).flatMap((option) => option.values.map((value) => `${option.name}=${value}`));
    const stated = ['', ...choices].flatMap((choice) => guaranteesOf(system, choice).map(({ except }) => except));
    const shown = await Promise.all(runs.filter(([target]) => target === name).map(reproducedLimitations));
    expect([...new Set(stated)].filter((except) => except !== undefined && !shown.flat().includes(except))).toEqual([]);
  },
);
