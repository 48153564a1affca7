/** Joins the lines of one entry in a program's log, and keeps the application's frames of its traceback. */

import { stripVTControlCharacters } from 'node:util';
import { framesMax } from '../../../../application/causes/calling-frames.ts';
import type { CallingFrame } from '../../../../harness/recording/decoded-request.ts';

/** Each matches one line of a traceback. */
const frameFormats = {
  python: /^\s+File "(?<file>[^"]+)", line (?<line>\d+), in (?<name>.+)/,
  java: /^\s+at (?<name>[\w$./<>]+)\((?<file>\w+\.\w+):(?<line>\d+)\)/,
  nodejs: /^\s+at (?:async )?(?:(?<name>[^(]+) \()?(?:file:\/\/)?(?<file>[^()]+):(?<line>\d+):\d+/,
  ruby: /^(?:\s+from |\s*)(?<file>\S+\.rb):(?<line>\d+):in [`'](?<name>[^']+)'$/,
  php: /^#\d+ (?<file>\S+\.php)\((?<line>\d+)\): /,
  go: /^\t(?<file>\S+\.go):(?<line>\d+)/,
};

const libraryFile =
  /^node:|^<|\/(?:node_modules|(?:site|dist)-packages|lib\/(?:python|ruby)[\d.]*|gems|vendor|pkg\/mod|go[\d.-]*\/src)\//;
const libraryClass =
  /^(?:javax?|jakarta|jdk|sun|kotlinx?|reactor|io\.netty|com\.zaxxer|org\.(?:apache|eclipse|hibernate|postgresql|springframework))\./;
const pythonTraceback = /^Traceback \(most recent call last\)/;
const goTraceback = /^goroutine \d+ \[|^created by |^[\w./*()-]+\(.*\)$/;

/** No frame is this long. */
const frameLengthMax = 1000;

export class LogEntry {
  text: string;
  /** The innermost first. */
  readonly #frames: CallingFrame[] = [];
  readonly #folder: string;
  #isInPythonTraceback: boolean;

  /** @param folder The project's folder, to which locations are relative. */
  constructor(line: string, folder: string) {
    this.#isInPythonTraceback = pythonTraceback.test(line);
    this.text = this.#isInPythonTraceback ? 'Traceback:' : line;
    this.#folder = folder;
  }

  /** The application's frames, or else the innermost of a library. */
  get frames(): readonly CallingFrame[] {
    const own = this.#frames.filter(({ isLibrary }) => !isLibrary);
    return own.length > 0
      ? own.slice(0, framesMax)
      : this.#frames.filter(({ location }) => !location?.startsWith('node:')).slice(0, 1);
  }

  /** Returns false if the line starts another entry. */
  append(rawLine: string): boolean {
    const line = stripVTControlCharacters(rawLine.slice(0, frameLengthMax));
    const frame = this.#frameIn(line);
    const isIndented = /^[\s}]/.test(line);
    if (frame !== undefined) this.#frames[this.#isInPythonTraceback ? 'unshift' : 'push'](frame);
    else if (this.#isInPythonTraceback) {
      // The indented lines quote the source, and the exception follows them.
      if (!isIndented) this.text = rawLine;
      this.#isInPythonTraceback = isIndented;
    } else if (!isIndented) return /panic/.test(this.text) && goTraceback.test(line);
    else if (!/^\s+at /.test(line)) this.text += rawLine;
    return true;
  }

  #frameIn(text: string): CallingFrame | undefined {
    const format = Object.values(frameFormats).find((each) => each.test(text));
    const { file, line, name } = format?.exec(text)?.groups ?? {};
    if (file === undefined) return undefined;
    const isLibrary = libraryFile.test(file) || libraryClass.test(name ?? '');
    const location = `${file.replace(`${this.#folder}/`, '')}:${line}`;
    return { location, ...(name && { name }), ...(isLibrary && { isLibrary }) };
  }
}
