/**
 * `npm run bench -- throughput BUILD[,BUILD…] ARGUMENT…`: runs one ftest command with each built checkout in turn, and prints
 * its simulated runs per CPU minute. The time is that of all processes. The command runs in the folder where npm was called.
 */
import { mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { execa } from 'execa';
import { costOf } from './command-cost.ts';
import { root } from './measured.ts';

export async function benchThroughput([builds = root, ...args]: readonly string[]): Promise<void> {
  const cwd = process.env.INIT_CWD ?? '.';
  for (const build of builds.split(',')) {
    const folder = mkdtempSync(join(tmpdir(), 'ftest-bench-'));
    const counter = join(folder, 'runs');
    writeFileSync(counter, '');
    const env = {
      NODE_OPTIONS: `--require "${join(root, 'dev/bench/testdata/count-runs.cjs')}"`,
      FTEST_RUN_COUNTER: counter,
    };
    const words = [resolve(cwd, build, 'dist/cli/main.js'), ...args, '--json'];
    const command = execa(process.execPath, words, { cwd, env, reject: false, stderr: 'inherit' });
    const { cpuS } = await costOf(command);
    const { stdout, exitCode } = await command;
    // Only `shrink` does not report its runs. The counter includes repeated runs too.
    const { longRuns, runs = longRuns ?? statSync(counter).size, unknown, faults } = JSON.parse(stdout || '{}');
    const rate = ((60 * runs) / cpuS).toFixed(1);
    console.log(
      `${build}: ${runs} runs in ${cpuS.toFixed(0)} CPU s, ${rate} per CPU minute`,
      JSON.stringify({ exitCode, unknown, faults }),
    );
    rmSync(folder, { recursive: true });
  }
}
