/** A long-lived shell that runs scripts in sequence. The harness controls each pod through one. */

import { RuntimeFailed } from '../../harness/diagnostics/failures.ts';
import { withTimeout } from '../with-timeout.ts';
import { ReplyQueue } from './reply-queue.ts';

/** A connection to a program's standard streams. */
export interface Attached {
  write(text: string): void;
  /** Resolves when the program has exited and all its output has been read. */
  readonly ended: Promise<void>;
}

/** Attaches to a program that is about to start. `line` receives each line of stdout and stderr. */
export type Attach = (line: (line: string) => void) => Promise<Attached>;

/** A script normally takes milliseconds. */
const scriptTimeoutMs = 20_000;

const doneMarker = 'ftest-done';

export interface Shell {
  /** Resolves when the shell has exited. */
  readonly ended: Promise<void>;
  /** Runs a script after all earlier ones and resolves with its output. Rejects with a RuntimeFailed if it fails. */
  run(script: string): Promise<string>;
  /** Runs a command such as `nft -f -` with `input` on its stdin. */
  feed(program: string, input: string): Promise<string>;
}

/** @param attach Attaches to a bash that reads commands from stdin. */
export async function openShell(attach: Attach): Promise<Shell> {
  const replies = new ReplyQueue<readonly [code: number, output: string]>('a pod');
  const { write, ended } = await attach((line) => {
    const [, code] = line.match(new RegExp(`^${doneMarker} (\\d+)$`)) ?? [];
    if (code !== undefined) replies.deliver([Number(code), replies.output.splice(0).join('\n')]);
    else if (replies.isWaiting) replies.output.push(line);
  });
  async function run(script: string): Promise<string> {
    const result = replies.expect();
    write(`{ :\n${script}\n} 2>&1\necho "${doneMarker} $?"\n`);
    const exited = ended.then((): never => {
      throw new RuntimeFailed("a pod, which owns a node's network, has exited");
    });
    const timeoutError = (): Error => new RuntimeFailed('a pod did not respond within 20 s');
    const [code, output] = await withTimeout(scriptTimeoutMs, () => Promise.race([result, exited]), timeoutError);
    if (code === 0) return output;
    throw new RuntimeFailed(`the command "${script.trim().split('\n')[0]}" failed in a pod: ${output}`);
  }
  return { ended, run, feed: (program, input) => run(`${program} <<'ftest-input'\n${input}ftest-input`) };
}
