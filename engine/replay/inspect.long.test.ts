import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { expect, onTestFinished, test } from 'vitest';
import { ftest, program, temporaryFolder } from '../../cli/testing/ftest.ts';

/** A debugger that prints the source of each script in which it pauses, and resumes. */
const client = `const socket = new WebSocket(process.argv[1]);
  const send = (method, params) => socket.send(JSON.stringify({ id: 1, method, params }));
  socket.onopen = () => ['Debugger.enable', 'Runtime.runIfWaitingForDebugger'].forEach((method) => send(method));
  socket.onmessage = ({ data }) => {
    const { method, params, result } = JSON.parse(data);
    if (method === 'Debugger.paused') send('Debugger.getScriptSource', params.callFrames[0].location);
    if (result?.scriptSource) send('Debugger.resume', void console.log(result.scriptSource));
  };`;

test('replay --inspect stops in a debugger at the chosen time, and does not change the run', async () => {
  const store = join(temporaryFolder(), 'store');
  await ftest(['raft', '--time-limit', '1', '--seed', '1', '--store', store, '--no-report']);
  const args = ['replay', join(store, 'latest'), '--inspect', '--port', '0', '--stop-at', '0.5'];
  const replay = spawn(process.execPath, [fileURLToPath(program), ...args]);
  onTestFinished(() => void replay.kill('SIGKILL'));
  const exit = once(replay, 'exit');
  let stderr = '';
  replay.stderr.on('data', (text) => {
    stderr += text;
  });
  await expect.poll(() => stderr, { timeout: 30_000 }).toMatch(/ws:\/\/127\.0\.0\.1:\S+\n/);
  const [[url], [, stop]] = [/ws:\S+/.exec(stderr), /will stop at (.*)/.exec(stderr)];
  const { stdout } = await promisify(execFile)(process.execPath, ['--experimental-websocket', '-e', client, url]);
  expect(stdout).toContain(stop);
  expect((await exit)[0]).toBe(0);
});
