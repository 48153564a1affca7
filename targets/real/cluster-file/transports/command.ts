/** A system's own command, which runs once for each request. */
import childProcess, { type ChildProcess } from 'node:child_process';
import { SpecError } from '../../../../harness/diagnostics/bad-input.ts';
import { fill, forShell, type Scope } from '../placeholders.ts';
import { commandOf, inForeground, refuseBuild } from '../shell-line.ts';
import { type Reply, replyLengthMax, replyTooLong, type Transport } from './transport.ts';

const wordsOf = (line: string, scope: Scope): readonly string[] => commandOf(fill(inForeground(line), scope, forShell));

export const commandTransport = (folder: string): Transport => ({
  check(line, scope) {
    refuseBuild(inForeground(line));
    wordsOf(line, scope);
  },
  open: () => ({ send: (line, scope, signal) => run(wordsOf(line, scope), folder, signal), close() {} }),
});

const run = ([program = '', ...args]: readonly string[], cwd: string, signal: AbortSignal): Promise<Reply> =>
  new Promise((resolve, reject) => {
    // The command leads a process group, so that a timeout also ends the programs of a script or a pipe.
    const child = childProcess.spawn(program, args, { cwd, detached: true });
    const stop = (error: Error): void => {
      reject(error);
      killGroup(child);
    };
    const abort = (): void => stop(new Error('timeout'));
    signal.addEventListener('abort', abort, { once: true });
    const output = { stdout: '', stderr: '' };
    for (const name of ['stdout', 'stderr'] as const) {
      child[name]?.setEncoding('utf8').on('data', (chunk: string) => {
        output[name] += chunk;
        if (output[name].length > replyLengthMax) stop(replyTooLong());
      });
    }
    child.on('error', (error: NodeJS.ErrnoException) => {
      const cannotRun = error.code === 'ENOENT' || error.code === 'EACCES';
      reject(cannotRun ? SpecError.fileAccess(`cannot run ${program} (${error.code})`) : error);
    });
    child.on('close', (code, signalName) => {
      signal.removeEventListener('abort', abort);
      if (code === null) reject(new Error(`${program} was killed by ${signalName}`));
      else resolve(replyOf(code, output.stdout, output.stderr));
    });
    child.stdin?.on('error', () => {}).end();
  });

function killGroup(child: ChildProcess): void {
  const { pid, stdout, stderr } = child;
  if (pid === undefined) return;
  stdout?.destroy();
  stderr?.destroy();
  try {
    process.kill(-pid, 'SIGKILL');
  } catch {
    // A simulated program has no process group.
    child.kill('SIGKILL');
  }
}

/** The text has both streams, because many clients report an error only on stderr, and still exit with 0. */
function replyOf(code: number, stdout: string, stderr: string): Reply {
  const withoutLog: Reply = { status: `exit code ${code}`, kind: code === 0 ? 'success' : 'error', text: stdout };
  const hasBoth = stdout.trim() !== '' && stderr.trim() !== '';
  return { ...withoutLog, text: `${stdout}\n${stderr}`, ...(hasBoth && { withoutLog }) };
}
