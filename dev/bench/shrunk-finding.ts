/** How small a finding gets on one thread, and whether its schedule file shows it again. */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Finding } from '../../exploring/job.ts';
import { isSameViolation, violationOf } from '../../exploring/violation.ts';
import type { Registry } from '../../harness/resolved-test.ts';
import type { Results } from '../../harness/results.ts';
import { scheduleOf } from '../../harness/schedule/schedule-of.ts';
import { answer } from '../../library/explore/explore-questions.ts';
import { makeSmaller, type Workers } from '../../library/explore/smaller-run.ts';
import { cpuSeconds } from './cpu-time.ts';
import type { Shrunk } from './explored-table.ts';

const program = fileURLToPath(new URL('../../cli/main.js', import.meta.url));

export async function measureShrinking(finding: Finding, registry: Registry, limitS: number): Promise<Shrunk> {
  const began = cpuSeconds();
  const over = new AbortController();
  const here: Workers = {
    width: 1,
    async close() {},
    run(question) {
      if (cpuSeconds() - began >= limitS) over.abort();
      return answer(question, registry);
    },
  };
  const small = await makeSmaller(finding, here, registry, Number.POSITIVE_INFINITY, over.signal);
  const cpuS = Number((cpuSeconds() - began).toFixed(1));
  const { stdout, stderr } = runAsFile(small);
  // A run in which a node throws has no results.
  if (stdout === '') return { cpuS, isSeenAgain: finding.violation.kind === 'threw' && stderr.includes(' threw ') };
  const results = JSON.parse(stdout) as Results;
  const crashes = small.spec.schedule?.steps?.filter((step) => step.includes(' s crash ')).length ?? 0;
  return {
    cpuS,
    isSeenAgain: isSameViolation(finding.violation, violationOf(results)),
    faults: Object.values(results.faults).reduce((sum, count) => sum + count, crashes),
    ops: results.stats.invoke,
  };
}

function runAsFile({ spec }: Finding): { readonly stdout: string; readonly stderr: string } {
  const cwd = mkdtempSync(join(tmpdir(), 'ftest-explored-'));
  try {
    writeFileSync(join(cwd, 'small.yaml'), scheduleOf(spec));
    const args = [program, spec.target, '--schedule', 'small.yaml', '--json', '--no-report'];
    return spawnSync(process.execPath, args, { cwd, encoding: 'utf8', maxBuffer: 1 << 28 });
  } finally {
    rmSync(cwd, { recursive: true, force: true });
  }
}
