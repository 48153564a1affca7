/** Selects the lines of a node's log that a verdict quotes. */

import { capitalize } from '../../history/display.ts';
import { isAssertionLine } from '../results/assertions.ts';
import { maskSecrets } from '../secrets/secrets.ts';

/** The first line of a crash report in Go, Rust, or Java. The stack that follows can be thousands of lines long. */
const crashLine = /^(?:panic: |fatal error: |thread '.*panicked at |Exception in thread )/;
/** Stack frames, blank lines, and the properties that Node.js prints are less informative than the error itself. */
const stackLine = /^\s*(?:at\s.*)?$|^ {2}\w+: (?:undefined|'.*'|-?\d+),?$|^\}$/;

/** Node.js follows an uncaught error with its stack and its properties, which may fill the whole tail. */
const continuation = /^(?:\s|$|[}\]…]$|Node\.js v\d)/;

export const isInformative = (line: string): boolean => !stackLine.test(line) && !isAssertionLine(line);

const colorCode = /\p{Cc}\[[\d;]*m/gu;

const tailLinesMax = 20;
const quotedLinesMax = 5;
const quotedLengthMax = 500;

/** Keeps the last lines of a log, and the beginning of the last crash report even if it has scrolled out of them. */
export class LogTail {
  readonly #tail: string[] = [];
  #crash: string[] = [];
  #linesSinceCrash = 0;
  /** The first line of the last message. */
  #heading: string | undefined;

  push(rawLine: string): void {
    if (isAssertionLine(rawLine) || /^ {2}\w+: undefined,?$/.test(rawLine)) return;
    // A quote may cut a line in the middle of a secret, which could not be masked afterwards.
    const line = maskSecrets(rawLine.replace(colorCode, ''));
    if (this.#tail.push(line) > tailLinesMax) this.#tail.shift();
    if (!continuation.test(line)) this.#heading = line;
    if (crashLine.test(line)) [this.#crash, this.#linesSinceCrash] = [[], 0];
    else if (this.#crash.length === 0) return;
    if (++this.#linesSinceCrash <= quotedLinesMax) this.#crash.push(line);
  }

  get lines(): readonly string[] {
    const scrolledOut = this.#linesSinceCrash - tailLinesMax;
    const heading = this.#heading === undefined || this.#tail.includes(this.#heading) ? [] : [this.#heading, '…'];
    if (scrolledOut <= 0) return [...heading, ...this.#tail];
    return [...this.#crash.slice(0, scrolledOut), ...(scrolledOut > this.#crash.length ? ['…'] : []), ...this.#tail];
  }
}

/** Selects the start of the last crash report, or otherwise the last lines. The caption has no final punctuation. */
export function quotedLinesOf(
  log: readonly string[],
  possessive = 'its',
): { readonly caption: string; readonly lines: readonly string[]; readonly isEnd?: true } {
  if (log.length === 0) return { caption: `${capitalize(possessive)} log is empty`, lines: [] };
  const informative = log.filter(isInformative);
  const from = (start: number): readonly string[] => informative.slice(start, start + quotedLinesMax);
  const crash = informative.findLastIndex((line) => crashLine.test(line));
  if (crash >= 0) return { caption: `A crash report in ${possessive} log begins`, lines: from(crash) };
  const heading = informative.findLastIndex((line) => !continuation.test(line));
  if (heading >= 0 && heading < informative.length - quotedLinesMax)
    return { caption: `The last message in ${possessive} log begins`, lines: from(heading) };
  return {
    caption: `The end of ${possessive} log`,
    lines: (informative.length > 0 ? informative : log).slice(-quotedLinesMax),
    isEnd: true,
  };
}

/** Quotes those lines in one sentence without a final period. Above `lengthMax`, it omits whole lines, but keeps at least one. */
export function quoteLog(log: readonly string[], possessive = 'its', lengthMax = Number.POSITIVE_INFINITY): string {
  const { caption, lines, isEnd } = quotedLinesOf(log, possessive);
  const quoted = lines.map((line) => line.trim().slice(0, quotedLengthMax));
  while (quoted.length > 1 && quoted.join('').length > lengthMax) quoted.splice(isEnd ? 0 : -1, 1);
  return lines.length === 0 ? caption : `${caption}: ${quoted.join(' | ')}`;
}

const briefLengthMax = 160;

/** Like `quoteLog`, for a warning. */
export const quoteLogBriefly = (log: readonly string[], possessive = 'its'): string =>
  quoteLog(log, possessive, briefLengthMax);
