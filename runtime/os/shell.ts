/** A shell that goes on, and carries out scripts one after the other: what a pod is told by. */
import { RuntimeFailed } from '../failure.ts';

/** A program's stdin, stdout, and stderr. */
export interface Attached {
  write(text: string): void;
  /** Resolves when it has ended, and all it said has been heard. */
  readonly ended: Promise<void>;
}

/** Attaches to a program that is about to start; `line` is given what it says, of both streams, line by line. */
export type Attach = (line: (line: string) => void) => Promise<Attached>;

/** A script takes milliseconds. */
const scriptTimeoutMs = 20_000;

const done = 'ftest-done';

interface Script {
  readonly output: string[];
  end(code: number): void;
}

export class Shell {
  /** Resolves when it has ended. */
  readonly ended: Promise<void>;
  readonly #attached: Attached;
  /** Sent and not ended, in order. */
  readonly #scripts: Script[];

  private constructor(attached: Attached, scripts: Script[]) {
    this.ended = attached.ended;
    this.#attached = attached;
    this.#scripts = scripts;
  }

  /** @param attach to a bash that reads its stdin. */
  static async open(attach: Attach): Promise<Shell> {
    const scripts: Script[] = [];
    const attached = await attach((line) => {
      const [, code] = line.match(new RegExp(`^${done} (\\d+)$`)) ?? [];
      if (code === undefined) scripts[0]?.output.push(line);
      else scripts.shift()?.end(Number(code));
    });
    return new Shell(attached, scripts);
  }

  /** Runs a script, after those before it; resolves with its output, and rejects with a RuntimeFailed if it fails. */
  async run(script: string): Promise<string> {
    let timer: NodeJS.Timeout | undefined;
    const ran = new Promise<string>((resolve, reject) => {
      const output: string[] = [];
      const end = (code: number): void => {
        const text = output.join('\n');
        if (code === 0) resolve(text);
        else reject(new RuntimeFailed(`a pod could not carry out "${script.trim().split('\n')[0]}": ${text}`));
      };
      timer = setTimeout(() => reject(new RuntimeFailed('a pod has not answered for 20 s')), scriptTimeoutMs);
      this.#scripts.push({ output, end });
      this.#attached.write(`{ :\n${script}\n} 2>&1\necho "${done} $?"\n`);
    });
    const gone = this.ended.then((): never => {
      throw new RuntimeFailed('a pod, which owns the network of a node, has ended');
    });
    try {
      return await Promise.race([ran, gone]);
    } finally {
      clearTimeout(timer);
    }
  }

  /** Gives a program its input: `nft -f -`. */
  feed(program: string, input: string): Promise<string> {
    return this.run(`${program} <<'ftest-input'\n${input}ftest-input`);
  }
}
