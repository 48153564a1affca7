/** Output helpers. Results go to stdout, and everything else goes to stderr. */
import { maskSecrets } from '../../harness/secrets/secrets.ts';

export function printProgress(text: string): void {
  process.stderr.write(`${maskSecrets(text)}\n`);
}

/** Prints a value as one line of JSON. */
export function printJson(value: unknown): void {
  process.stdout.write(`${JSON.stringify(value)}\n`);
}

const streamNames = ['stdout', 'stderr'] as const;

/** Node creates a stream when it is first used, which takes a tenth of a short command's time. */
const isCreated = (name: (typeof streamNames)[number]): boolean =>
  Object.getOwnPropertyDescriptor(process, name)?.get === undefined;

/**
 * Ignores errors from a closed pipe (`ftest … | head`) or terminal, so that the run finishes and keeps its exit code.
 * Takes effect when a stream is created, which it records for `isCreated`.
 */
export function tolerateClosedPipes(): void {
  for (const name of streamNames) {
    const descriptor = Object.getOwnPropertyDescriptor(process, name)!;
    let stream: NodeJS.WriteStream | undefined;
    const get = (): NodeJS.WriteStream => {
      stream ??= (descriptor.get?.call(process) ?? descriptor.value).on('error', (error: NodeJS.ErrnoException) => {
        if (error.code !== 'EPIPE' && error.code !== 'EIO') throw error;
      });
      // The simulator may have replaced the property in the meantime.
      if (Object.getOwnPropertyDescriptor(process, name)?.get === get)
        Object.defineProperty(process, name, { value: stream });
      return stream!;
    };
    Object.defineProperty(process, name, { get });
  }
}

/** Writes to stdout, without creating its stream if possible. A Windows console needs the stream to decode UTF-8. */
export function print(text: string): void {
  let rest = Buffer.from(text);
  try {
    if (!isCreated('stdout') && process.platform !== 'win32') {
      rest = rest.subarray(process.getBuiltinModule('node:fs').writeSync(1, rest));
    }
  } catch {
    // The stream waits for a full pipe, and handles a closed one.
  }
  if (rest.length > 0) process.stdout.write(rest);
}

/** Calls `done` when everything that was printed has been written. */
export function flushOutput(done: () => void): void {
  const flush = (name: (typeof streamNames)[number], next: () => void): unknown =>
    isCreated(name) ? process[name].write('', next) : next();
  flush('stdout', () => flush('stderr', done));
}

/** Human-readable output. It is printed unless `--json` is set, and is kept for GitHub's job summary. */
export class Transcript {
  readonly texts: string[] = [];
  readonly #isSilent: boolean;

  constructor(json = false) {
    this.#isSilent = json;
  }

  write(text: string): void {
    this.texts.push(text);
    if (!this.#isSilent) process.stdout.write(text);
  }
}
