/**
 * `node dist/dev/bench/power-failures.js [--seed N] [--failures N] [CASE …]`: fails the power of databases in the
 * simulator, under each disk model in turn. A safe case runs until it has had that many failures, and a tenth as many that
 * reordered writes. Each of its runs must be valid. An unsafe case runs until a run is invalid. Exits with 1 otherwise.
 */
import { parseArgs } from 'node:util';
import { createRegistry } from '../../engine/registry.ts';
import { performUnwatched } from '../../engine/runs/perform.ts';
import { diskModels, withOptions } from '../../harness/options/spec-options.ts';
import { unrecorded } from '../../harness/run/memory-journal.ts';
import { defaultSpec } from '../../harness/spec/spec.ts';
import type { ServerDefinition } from '../../harness/systems/server-definition.ts';
import { defineTarget, HttpClient } from '../../index.ts';
import { type WriteBackCounts, writeBacks } from '../../runtime/disk/disk.ts';
import { etcd } from '../../targets/real/etcd/system.ts';
import { postgres } from '../../targets/real/postgres/system.ts';

interface Case {
  readonly target: ServerDefinition;
  readonly workload: string;
  readonly targetOption?: string;
}

const runsMax = 1000;

const sqliteWith = (journalMode: string, synchronous: string): Case => ({
  workload: 'set',
  target: defineTarget({
    name: 'sqlite',
    defaultWorkload: 'set',
    clientPorts: [80],
    plan: ({ ports, folder }) => ({
      command: [
        'python3',
        '-S',
        'dev/bench/testdata/sqlite-sets.py',
        `${ports[80]}`,
        `${folder}/db`,
        journalMode,
        synchronous,
      ],
      volumes: [folder],
    }),
    clients: {
      set({ endpoint }) {
        const http = new HttpClient(endpoint);
        return {
          invoke: async (op, signal) => ({ type: 'ok', value: (await http.send('POST', '/', op, signal)).json }),
          close: () => http.close(),
        };
      },
    },
  }),
});

const postgresSettings = [
  // With so few buffers, the tables have dirty pages too, and not only the log.
  'shared_buffers=256kB',
  'max_connections=50',
  // Recovery would otherwise sync a thousand files in turn, and most failures would meet a server that is still starting.
  'recovery_init_sync_method=syncfs',
];

const postgresWith = (setting: string): Case => ({
  workload: 'list-append',
  targetOption: 'value-size=12000',
  target: {
    ...postgres,
    plan: (placement) => ({
      ...postgres.plan(placement),
      command: ['postgres', ...[...postgresSettings, setting].flatMap((each) => ['-c', each])],
    }),
  },
});

/** A single member, because others would repair what it loses. */
const etcdWith = (environment: Readonly<Record<string, string>>): Case => ({
  workload: 'list-append',
  targetOption: 'value-size=6000',
  target: {
    ...etcd,
    plan: (placement) => ({ ...etcd.plan(placement), environment: { ETCD_SNAPSHOT_COUNT: '50', ...environment } }),
  },
});

const cases: Readonly<Record<string, Case>> = {
  postgres: postgresWith('fsync=on'),
  'postgres-unsafe': postgresWith('fsync=off'),
  'postgres-pages-unsafe': postgresWith('full_page_writes=off'),
  // A commit deletes the journal, and only `extra` syncs that. See https://sqlite.org/pragma.html#pragma_synchronous.
  'sqlite-journal': sqliteWith('delete', 'extra'),
  'sqlite-journal-unsafe': sqliteWith('memory', 'extra'),
  'sqlite-wal': sqliteWith('wal', 'full'),
  'sqlite-wal-unsafe': sqliteWith('wal', 'normal'),
  etcd: etcdWith({}),
  'etcd-unsafe': etcdWith({ ETCD_UNSAFE_NO_FSYNC: 'true' }),
};

class Totals {
  runs = 0;
  valid = 0;
  invalid = 0;
  powerFailures = 0;
  /** The failures that kept some dirty pages and lost others. */
  partial = 0;
  /** The failures that kept a page of some file, and lost one that became dirty before it. */
  reordered = 0;
  keptPages = 0;
  lostPages = 0;

  addWriteBack({ keptPages, lostPages, reorderedFiles }: WriteBackCounts): void {
    if (keptPages === 0 || lostPages === 0) return;
    this.partial++;
    if (reorderedFiles > 0) this.reordered++;
    this.keptPages += keptPages;
    this.lostPages += lostPages;
  }
}

async function runOnce({ target, workload, targetOption }: Case, seed: number, totals: Totals): Promise<void> {
  const diskModel = diskModels[seed % diskModels.length];
  const spec = {
    ...defaultSpec('database', workload, seed, 1),
    // With a slow disk, a failure can meet any sync of a commit, and not only its first.
    nemesis: [seed % 4 === 0 ? 'lose-unfsynced' : 'torn-write', 'slow-disk'],
    rate: 30,
    timeLimitMs: 20_000,
    nemesisIntervalMs: 1000,
    opTimeoutMs: 500,
  };
  const registry = createRegistry({ custom: { targets: [{ ...target, name: 'database' }] }, isLocal: true });
  const { results, history } = await performUnwatched(
    withOptions(spec, { diskModel, targetOption }),
    registry,
    unrecorded,
  );
  const acknowledged = [...history.ops()].filter(({ type }) => type === 'ok').length;
  totals.runs++;
  totals.powerFailures += (results.faults['lose-unfsynced'] ?? 0) + (results.faults['torn-write'] ?? 0);
  if (results.valid === true) totals.valid++;
  const verdict =
    results.valid === true
      ? 'valid'
      : `${results.valid || 'invalid'}: ${results.headline?.line}. ${results.headline?.evidence}`;
  console.log(`  seed ${seed}, ${diskModel}, ${acknowledged} acknowledged ops: ${verdict}`);
  if (results.valid === false) totals.invalid++;
}

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { seed: { type: 'string', default: '1' }, failures: { type: 'string', default: '100' } },
});
const failures = Number(values.failures);

for (const name of positionals.length > 0 ? positionals : Object.keys(cases)) {
  const chosen = cases[name];
  if (chosen === undefined) throw new Error(`unknown case ${name}: expected one of ${Object.keys(cases).join(', ')}`);
  const isSafe = !name.endsWith('-unsafe');
  const totals = new Totals();
  const isDone = (): boolean =>
    isSafe ? totals.powerFailures >= failures && totals.reordered >= failures / 10 : totals.invalid > 0;
  const count = (counts: unknown): void => totals.addWriteBack(counts as WriteBackCounts);
  writeBacks.subscribe(count);
  while (!isDone() && totals.runs < runsMax) await runOnce(chosen, Number(values.seed) + totals.runs, totals);
  writeBacks.unsubscribe(count);
  console.log(name, JSON.stringify(totals));
  if (!isDone() || (isSafe && totals.valid < totals.runs)) process.exitCode = 1;
}
