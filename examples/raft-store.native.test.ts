/** Keeps the cluster tutorial true, without its search. */
import { execFileSync } from 'node:child_process';
import { cpSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { temporaryFolder } from '../cli/testing/ftest.ts';
import { ftestHere } from '../cli/testing/here.ts';
import { applyBlock, codeBlocks } from '../dev/testing/code-blocks.ts';
import { quickGoEnvironment } from '../dev/testing/go-builds.ts';
import { findProgram } from '../runtime/installed.ts';
import { hasSupervisor } from '../runtime/sim/linux/testing/machines.ts';

const cwd = temporaryFolder();
const read = (name) => readFileSync(join(cwd, name), 'utf8');
const blockIn = (language) => codeBlocks('docs/tutorial-cluster.md').find((block) => block.language === language);

/** The restart makes n3 campaign even if it was the first leader. */
const schedule = `ftest-schedule: 1
faults:
  - at 0.1 s isolate n3
  - at 0.2 s kill n3
  - at 0.3 s start n3
  - at 3.5 s kill n1 n2
`;

async function buildAndRun() {
  execFileSync('go', ['build', '-o', 'kv', '.'], { cwd, env: quickGoEnvironment });
  const line = 'cluster --schedule lost.yaml --time-limit 4 --rate 20 --op-timeout 1 --seed 1 --no-report';
  return ftestHere(line.split(' '), { cwd });
}

test.runIf(hasSupervisor && findProgram('go'))('the Raft store loses writes until it is fixed', async () => {
  cpSync(new URL('13-raft-store', import.meta.url), cwd, { recursive: true });
  expect(parse(read('ftest.cluster.yaml'))).toEqual(parse(blockIn('yaml').text));
  rmSync(join(cwd, 'ftest.cluster.yaml'));
  await ftestHere(['init'], { cwd });
  expect(read('ftest.cluster.yaml')).toContain(blockIn('yaml').text);
  writeFileSync(join(cwd, 'lost.yaml'), schedule);
  const before = await buildAndRun();
  expect([before.code, before.stdout], before.stderr).toEqual([1, expect.stringContaining('Lost write')]);
  writeFileSync(join(cwd, 'raft.go'), applyBlock(blockIn('diff'), read('raft.go')));
  const after = await buildAndRun();
  expect(after.code, after.stdout + after.stderr).toBe(0);
});
