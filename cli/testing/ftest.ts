/** Runs the built CLI in a child process. `npm test` builds it first. */
import { spawn } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll } from 'vitest';
import { thriftyFlags } from '../../dev/testing/v8-flags.ts';

export const program = new URL('../../dist/cli/main.js', import.meta.url);

export interface Ended {
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
  readonly stdout: string;
  readonly stderr: string;
  /** The `code` of the error that ended the command. Only `ftestHere` sets it. */
  readonly errorCode?: string;
}

export interface Conditions {
  readonly cwd?: string;
  readonly input?: string | Buffer;
  readonly environment?: Readonly<Record<string, string>>;
  /**
   * Makes the command see one core, so that its pools have one worker thread. Each thread compiles the same code again,
   * so a second one nearly doubles the CPU time of a short search.
   */
  readonly oneCore?: boolean;
  /** Closes the reading end of stdout at once, as `head` may. */
  readonly closeStdout?: boolean;
  /** Called with all of stderr so far. It can send signals to the process. */
  readonly onStderr?: (text: string, kill: (signal: NodeJS.Signals) => void) => void;
}

/** `npm_lifecycle_event` makes ftest print its commands as `npx ftest`. */
export const environmentOf = ({ environment }: Conditions): NodeJS.ProcessEnv => ({
  ...process.env,
  CI: 'true',
  NO_COLOR: '1',
  GITHUB_ACTIONS: '',
  npm_lifecycle_event: 'npx',
  ...environment,
});

const onOneCore = `--require=${fileURLToPath(new URL('one-core.cjs', import.meta.url))}`;

export function ftest(args: readonly string[], conditions: Conditions = {}): Promise<Ended> {
  const flags = conditions.oneCore ? [...thriftyFlags, onOneCore] : thriftyFlags;
  const child = spawn(process.execPath, [...flags, fileURLToPath(program), ...args], {
    cwd: conditions.cwd,
    env: environmentOf(conditions),
  });
  let stdout = '';
  let stderr = '';
  child.stdout.setEncoding('utf8').on('data', (text: string) => {
    stdout += text;
  });
  if (conditions.closeStdout) child.stdout.destroy();
  child.stderr.setEncoding('utf8').on('data', (text: string) => {
    stderr += text;
    conditions.onStderr?.(stderr, (signal) => child.kill(signal));
  });
  child.stdin.on('error', () => {});
  child.stdin.end(conditions.input ?? '');
  return new Promise((resolve, reject) => {
    child.on('error', reject);
    child.on('close', (code, signal) => resolve({ code, signal, stdout, stderr }));
  });
}

/** A folder that is removed when the file's tests have ended. */
export function temporaryFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'ftest-test-'));
  afterAll(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}
