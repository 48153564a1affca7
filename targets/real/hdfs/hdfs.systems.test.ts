import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { isKnownLimitation } from '../../../harness/parts/guarantees.ts';
import { tlsFilesBeside } from '../../../harness/systems/tls.ts';
import { jarsOf } from '../hadoop/program.ts';
import { canRun, planOf, runUnder } from '../hadoop/testing/cluster.ts';
import { guaranteesWith } from './guarantees.ts';
import { restartAfterLostJournals } from './plan.ts';
import { hdfs } from './system.ts';

test('hflush gives up the guarantee only in power failures, and plain reads only if a deposed name node may be alive', () => {
  const excusing = (options: Record<string, string>) =>
    ['partition', 'kill', 'pause', 'lose-unfsynced'].filter((fault) =>
      isKnownLimitation(guaranteesWith(options), 'prefix', [fault]),
    );
  expect(excusing({})).toEqual([]);
  expect(excusing({ flush: 'hflush' })).toEqual(['lose-unfsynced']);
  expect(excusing({ reads: 'plain' })).toEqual(['partition', 'pause']);
});

test('one name node formats, and options and TLS reach the configuration', () => {
  expect(planOf(hdfs, 'name1').command?.[0]).toContain('NameHost true');
  expect(planOf(hdfs, 'name2').command?.[0]).toContain('NameHost false');
  const site = planOf(hdfs, 'data2', 'flush=hflush', { tls: tlsFilesBeside('/data') }).files?.['/conf/hdfs-site.xml'];
  for (const value of ['hflush', 'HTTPS_ONLY', 'qjournal://data1:8485;data2:8485;data3:8485/ftest'])
    expect(site).toContain(`<value>${value}</value>`);
  expect(site).not.toContain('undefined');
});

test('a name node restarts after losing its journals, and any other exit ends the node', () => {
  const cwd = mkdtempSync(join(tmpdir(), 'ftest-hdfs-'));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  const nameNode = '[ -e lived ] && exit 7; : > lived; echo "Error: flush failed for required journal" >> log; exit 1';
  expect(spawnSync('bash', ['-c', restartAfterLostJournals(nameNode, 'log')], { cwd, timeout: 10_000 }).status).toBe(7);
});

test.runIf(canRun('hdfs', [jarsOf.hdfs]))(
  'appends continue without the active name node and without a data node',
  { timeout: 600_000 },
  async () => {
    const { broken, succeeded } = await runUnder('hdfs', 60, [
      'at 5 s pause the leader',
      'at 35 s resume all',
      'at 40 s kill data2',
    ]);
    expect(broken).toEqual([]);
    expect(succeeded('append', 10, 35).length).toBeGreaterThan(0);
    expect(succeeded('append', 45, 60).length).toBeGreaterThan(0);
  },
);
