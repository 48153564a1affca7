/** Tests terminal output by running the CLI in a pseudo-terminal from util-linux's `script`. */
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import { describe, expect, test } from 'vitest';
import { environmentOf, program, temporaryFolder } from '../testing/ftest.ts';
import { ftestHere } from '../testing/here.ts';

const cwd = temporaryFolder();
const hasTerminal = process.platform === 'linux' && spawnSync('script', ['--version']).status === 0;

async function atTerminal(args: string, columns: number, environment = {}) {
  const line = `stty cols ${columns} rows 30; '${process.execPath}' '${fileURLToPath(program)}' ${args}`;
  // Ink treats an empty CI variable as set.
  const {
    CI: _,
    CONTINUOUS_INTEGRATION: __,
    ...env
  } = environmentOf({ environment: { TERM: 'xterm', ...environment } });
  const child = spawn('script', ['-qec', line, '/dev/null'], { cwd, env, stdio: ['ignore', 'pipe', 'inherit'] });
  let shown = '';
  child.stdout.setEncoding('utf8').on('data', (text: string) => {
    shown += text;
  });
  const [code] = await once(child, 'close');
  return { code, shown };
}

/** Matches the escape codes for colours, bold, and dim. */
// biome-ignore lint/suspicious/noControlCharactersInRegex: escape codes start with a control character
const styles = /\u001b\[\d+m/;

describe.skipIf(!hasTerminal)('in a terminal', () => {
  test('a run shows live node states, even if the terminal is narrow and has no colours', async () => {
    // A single node becomes leader immediately, even on a busy machine.
    const args = 'raft --nodes 1 --runtime process --time-limit 3 --seed 1 --no-report';
    const { code, shown } = await atTerminal(args, 44, { NO_COLOR: '1' });
    expect(code, shown.slice(-2000)).toBe(0);
    expect(shown).toMatch(/★ n1 leader \d/);
    expect(shown).toMatch(/valid ✓/);
    expect(styles.test(shown)).toBe(false);
  });

  test('--quiet shows only the verdict', async () => {
    const { shown } = await atTerminal('raft --time-limit 2 --seed 1 --no-report --quiet', 90);
    expect(shown).not.toContain('pending');
    expect(shown).toContain('valid ✓');
  });
});

test('--fail-fast stops at the first violation and writes no escape codes to a pipe', async () => {
  const args = 'raft --bug stale-read --nemesis partition --time-limit 2000 --seed 2 --fail-fast --json --no-report';
  const { code, stdout, stderr } = await ftestHere(args.split(' '), { cwd });
  expect(code, stderr).toBe(1);
  expect(JSON.parse(stdout)).toMatchObject({ valid: false, interrupted: true });
  expect(JSON.parse(stdout).simulatedMs).toBeLessThan(1_000_000);
  expect(stderr).toMatch(/^violation: .*n\d/m);
  expect(stderr).not.toContain('\u001b');
});
