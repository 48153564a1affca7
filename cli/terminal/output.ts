/** Standard output belongs to the result, standard error to everything else. */

export function printProgress(text: string): void {
  process.stderr.write(`${text}\n`);
}

/** One JSON value on a line of its own. */
export function printJson(value: unknown): void {
  process.stdout.write(`${JSON.stringify(value)}\n`);
}

/**
 * A reader that stops listening (`ftest … | head`), or a terminal that is closed, is no failure of the run, which goes on, or ends
 * well, and keeps its exit code.
 */
export function tolerateClosedPipes(): void {
  for (const stream of [process.stdout, process.stderr]) {
    stream.on('error', (error: NodeJS.ErrnoException) => {
      if (error.code !== 'EPIPE' && error.code !== 'EIO') throw error;
    });
  }
}

/** Text for people. It is printed unless the command prints JSON, and is kept for GitHub's job summary. */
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
