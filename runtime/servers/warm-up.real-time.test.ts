import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { temporaryFolder } from '../../cli/testing/ftest.ts';
import { ftestHere } from '../../cli/testing/here.ts';

const cwd = temporaryFolder();

const lateEcho = `#!/usr/bin/env node
const servesAt = Date.now() + 700;
require('node:readline').createInterface({ input: process.stdin }).on('line', (line) => {
  const { src, dest, body } = JSON.parse(line);
  const echo = Date.now() < servesAt ? { type: 'error', code: 11 } : { type: 'echo_ok', echo: body.echo };
  const reply = body.type === 'init' ? { type: 'init_ok' } : echo;
  console.log(JSON.stringify({ src: dest, dest: src, body: { ...reply, in_reply_to: body.msg_id } }));
});`;

test('--warm-up delays the load until a program serves', async () => {
  writeFileSync(join(cwd, 'echo.js'), lateEcho, { mode: 0o755 });
  const command = 'test -w echo --bin ./echo.js --runtime sim --seed 1 --time-limit 0.2 --rate 100 --no-report --json';
  const verdictWith = async (...args) => {
    const { stdout } = await ftestHere([...command.split(' '), ...args], { cwd, oneCore: true });
    return JSON.parse(stdout).valid;
  };
  expect([await verdictWith(), await verdictWith('--warm-up', '1')]).toEqual([false, true]);
});
