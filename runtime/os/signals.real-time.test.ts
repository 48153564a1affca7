import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { type Bundle, bundle } from '../testing/bundle.ts';

const signals = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;

describe('onExit', () => {
  let module: Bundle;
  beforeAll(async () => {
    module = await bundle('runtime/os/signals.ts');
  });
  afterAll(() => module.remove());

  /** Runs `lines` in a child process, sends it a signal, and returns its output and exit status. */
  async function ended(lines: string, signal: NodeJS.Signals) {
    const program = `
      import { writeSync } from 'node:fs';
      import { onExit } from ${JSON.stringify(module.path)};
      const say = (words) => writeSync(1, words + ' ');
      ${lines}
      setInterval(() => {}, 1000);
      say('ready');`;
    const child = spawn(process.execPath, ['--input-type=module', '-e', program], {
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    let said = '';
    child.stdout.setEncoding('utf8').on('data', (text: string) => {
      if (said === '') child.kill(signal);
      said += text;
    });
    const [code, by] = await once(child, 'close');
    return { said: said.trim(), code, by };
  }

  test.each(signals)('cleans up on %s and then lets the signal terminate the process', async (signal) => {
    const lines = `onExit(() => say('abandoned')); process.on('exit', () => say('exit'));`;
    expect(await ended(lines, signal)).toEqual({ said: 'ready abandoned', code: null, by: signal });
  });

  test('cleans up every active run', async () => {
    const lines = `onExit(() => say('first')); onExit(() => say('second'));`;
    expect(await ended(lines, 'SIGINT')).toEqual({ said: 'ready first second', code: null, by: 'SIGINT' });
  });

  test('does nothing after it is released', async () => {
    const lines = `onExit(() => say('abandoned'))();`;
    expect(await ended(lines, 'SIGTERM')).toEqual({ said: 'ready', code: null, by: 'SIGTERM' });
  });

  test.each(['before', 'after'])('defers to a listener that the program added %s the run started', async (when) => {
    const listen = `process.on('SIGINT', () => process.exit(7));`;
    const run = `onExit(() => say('abandoned'));`;
    const lines = when === 'before' ? listen + run : run + listen;
    expect(await ended(lines, 'SIGINT')).toEqual({ said: 'ready abandoned', code: 7, by: null });
    expect((await ended(lines, 'SIGHUP')).said).toBe('ready abandoned');
  });
});
