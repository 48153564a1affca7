/** A long-lived shell that runs scripts in sequence. The harness controls each pod through one. */

import { RuntimeFailed } from '../../../harness/diagnostics/failures.ts';
import { withTimeout } from '../../with-timeout.ts';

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

interface Script {
  readonly output: string[];
  end(code: number): void;
}

export class Shell {
  /** Resolves when the shell has exited. */
  readonly ended: Promise<void>;
  readonly #attached: Attached;
  /** Pending scripts, oldest first. */
  readonly #scripts: Script[];

  private constructor(attached: Attached, scripts: Script[]) {
    this.ended = attached.ended;
    this.#attached = attached;
    this.#scripts = scripts;
  }

  /** @param attach Attaches to a bash that reads commands from stdin. */
  static async open(attach: Attach): Promise<Shell> {
    const scripts: Script[] = [];
    const attached = await attach((line) => {
      const [, code] = line.match(new RegExp(`^${doneMarker} (\\d+)$`)) ?? [];
      if (code === undefined) scripts[0]?.output.push(line);
      else scripts.shift()?.end(Number(code));
    });
    return new Shell(attached, scripts);
  }

  /** Runs a script after all earlier ones and resolves with its output. Rejects with a RuntimeFailed if it fails. */
  async run(script: string): Promise<string> {
    const result = new Promise<string>((resolve, reject) => {
      const output: string[] = [];
      const end = (code: number): void => {
        const text = output.join('\n');
        if (code === 0) resolve(text);
        else reject(new RuntimeFailed(`the command "${script.trim().split('\n')[0]}" failed in a pod: ${text}`));
      };

      this.#scripts.push({ output, end });
      this.#attached.write(`{ :\n${script}\n} 2>&1\necho "${doneMarker} $?"\n`);
    });
    const exited = this.ended.then((): never => {
      throw new RuntimeFailed("a pod, which owns a node's network, has exited");
    });
    const timeoutError = (): Error => new RuntimeFailed('a pod did not respond within 20 s');
    return withTimeout(scriptTimeoutMs, () => Promise.race([result, exited]), timeoutError);
  }

  /** Runs a command such as `nft -f -` with `input` on its stdin. */
  feed(program: string, input: string): Promise<string> {
    return this.run(`${program} <<'ftest-input'\n${input}ftest-input`);
  }
}
