/** Measures which lines of the user's files the runs of this thread execute, with V8's block coverage. */
import { type Profiler, Session } from 'node:inspector';
import { fileURLToPath } from 'node:url';
import type { LineCoverage } from '../../../harness/run/interfaces.ts';
import { userFiles } from './programs/modules.ts';
import { isInPackage } from './programs/packages.ts';
import { compiledTexts } from './programs/sources.ts';

/** A line of code, and the offset of its first character. */
interface Line {
  readonly number: number;
  readonly offset: number;
}

/** Skips comments and punctuation. A line that continues with `else` or `catch` counts from its block. */
const firstToken = /^[\s)\]},;]*(?:(?:else|finally|catch\s*(?:\(.*?\))?)\s*\{|(?=[^\s)\]},;/*]))/;

function linesOf(text: string): readonly Line[] {
  let start = 0;
  let isInComment = false;
  return text.split('\n').flatMap((line, i) => {
    const offset = start;
    start += line.length + 1;
    const wasInComment = isInComment;
    isInComment = (wasInComment || /^\s*\/\*/.test(line)) && !line.includes('*/');
    const [skipped] = firstToken.exec(line) ?? [];
    if (wasInComment || skipped === undefined || /^\s*(?:\}\s*)?(?:else|finally)\s*$/.test(line)) return [];
    return { number: i + 1, offset: offset + skipped.length };
  });
}

export class CodeCoverage {
  readonly #session = new Session();
  readonly #lines = new Map<string, readonly Line[]>();

  /** Only code that is compiled from now on is measured. */
  constructor() {
    this.#session.connect();
    this.#session.post('Profiler.enable');
    this.#session.post('Profiler.startPreciseCoverage', { callCount: true, detailed: true });
  }

  /** Returns the coverage since the last call, of the user's files and those of the given packages. */
  take(packages: readonly string[] = []): LineCoverage {
    let scripts: readonly Profiler.ScriptCoverage[] = [];
    // A session answers synchronously on its own thread.
    this.#session.post('Profiler.takePreciseCoverage', (_, answer) => {
      scripts = answer?.result ?? [];
    });
    const files: Record<string, LineCoverage[string]> = {};
    for (const { url, functions } of scripts) {
      const file = url.startsWith('file:') ? fileURLToPath(url) : url;
      const isWanted = userFiles.has(file) || packages.some((name) => isInPackage(file, name));
      const text = isWanted ? compiledTexts.get(file) : undefined;
      if (text === undefined) continue;
      if (!this.#lines.has(text)) this.#lines.set(text, linesOf(text));
      const isReached = new Uint8Array(text.length);
      // Inner ranges come after the ranges that contain them.
      for (const { startOffset, endOffset, count } of functions.flatMap(({ ranges }) => ranges)) {
        isReached.fill(Math.min(1, count), startOffset, endOffset);
      }
      const [reached, missed] = [1, 0].map((flag) =>
        (this.#lines.get(text) ?? []).filter(({ offset }) => isReached[offset] === flag).map(({ number }) => number),
      ) as [number[], number[]];
      files[file] = { reached: [...(files[file]?.reached ?? []), ...reached], missed };
    }
    return files;
  }
}
