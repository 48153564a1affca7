/** Produces the results on x86-64 that the emulated machine must reproduce or explain. */
import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { run } from '../testing/run-program.js';
import { tutorialCommands } from '../testing/tutorial-commands.js';

const checkout = join(import.meta.dirname, '../..');

const configWithHold = `import assert from 'node:assert/strict';
import { defineConfig, defineScenario } from 'ftest';
import { myApp } from './ftest.config.ts';

const soldOnce = defineScenario('my-rule', async ({ url, sql, hold }) => {
  const buy = () => fetch(url('app', '/seats/1'), { method: 'POST' });
  const insert = await hold('INSERT INTO tickets');
  const first = buy();
  await insert.reached;
  await buy();
  insert.release();
  await first;
  assert.equal((await sql('db', 'SELECT * FROM tickets')).length, 1, 'the seat was sold twice');
});

export default defineConfig({ targets: [myApp], workloads: [soldOnce] });
`;

function prepareTutorial(folder) {
  const ftest = (line, exitCode) => {
    const args = [join(checkout, 'dist/cli/main.js'), ...line.split(' ')];
    const { status } = spawnSync(process.execPath, args, { cwd: folder, stdio: ['ignore', 'ignore', 'inherit'] });
    if (status !== exitCode) throw new Error(`ftest ${line} exited with ${status} on the host`);
  };
  const keep = (path, name) => cpSync(realpathSync(join(folder, path)), join(folder, name), { recursive: true });
  mkdirSync(folder);
  symlinkSync(join(checkout, 'node_modules'), join(folder, 'node_modules'));
  writeFileSync(join(folder, 'package.json'), JSON.stringify({ dependencies: { express: '*', pg: '*' } }));
  for (const { command, exitCode } of tutorialCommands(folder)) {
    ftest(command.replace('npx ftest ', ''), exitCode);
    // The rest of the tutorial fixes the race.
    if (exitCode === 1) break;
  }
  keep('store/latest/findings', 'findings-of-host');
  writeFileSync(join(folder, 'hold.config.ts'), configWithHold);
  ftest('my-app --config hold.config.ts --seed 1 --no-report', 1);
  ftest('my-app --seed 1 --no-report', 0);
  keep('store/latest', 'run-of-host');
  for (const name of ['store', 'node_modules']) rmSync(join(folder, name), { recursive: true });
}

export function prepareHostResults(shared) {
  prepareTutorial(join(shared, 'tutorial'));
  const hashes = run(process.execPath, ['dist/dev/bench/hashes.js', '1', '3', 'raft'], { cwd: checkout });
  writeFileSync(join(shared, 'raft-hashes'), hashes);
}
