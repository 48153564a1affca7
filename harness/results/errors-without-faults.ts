/**
 * Finds the errors that clients threw although no fault had been injected. They are valid outcomes for every checker, but
 * they usually mean that the system or its client has a bug.
 */
import { displayText, displayTime, plural, truncate } from '../../history/display.ts';
import type { Op } from '../../history/op.ts';
import { formatValue } from '../../history/value.ts';
import { isInformative } from './log-tail.ts';

/** Errors of one kind of op that differ at most in their numbers. */
export interface ErrorWithoutFault {
  /** The name of the ops. */
  readonly f: string;
  /** The text of the first error. */
  readonly error: string;
  /** The number of ops that ended with such an error. */
  readonly count: number;
  /** When the first one ended, in nanoseconds since the run began. */
  readonly time: number;
  /** The node that received it. */
  readonly node: string;
  /** The lines that the node logged while that op was in flight, or just after. */
  readonly log: readonly string[];
}

/** The name of the verdict that `--strict` adds if there are such errors. */
export const errorsChecker = 'errors';

const kindsMax = 20;
const errorLengthMax = 300;
const logLinesMax = 5;
const recentLinesMax = 200;
/** A real node's log arrives through a pipe, and may be slower than its reply. */
const logDelayNs = 100e6;

const timeoutPattern = /time(?:d[ -]?|[ -])?out/i;

/** Identifies an error regardless of the numbers and ids in it. A number of three digits is probably a status code. */
export const kindOfError = ({ f, error }: Pick<ErrorWithoutFault, 'f' | 'error'>): string =>
  `${f}: ${error.replace(/(?<=(?:status|code|HTTP):? )\d{3}\b|(\b[\w-]*\d[\w-]*)/gi, (text, id) => (id ? '#' : text))}`;

interface LogLine {
  readonly time: number;
  readonly text: string;
}

interface ErrorGroup {
  /** The first op of this kind, and when it was invoked. */
  readonly op: Op;
  readonly invokedAt: number;
  readonly lines: LogLine[];
  /** The completions of this kind. Only the end of the run reveals which of them were thrown. */
  readonly completions: Op[];
}

/** Observes a run from its first successful op until its first fault. */
export class ErrorsWithoutFaults {
  #period: 'before' | 'during' | 'after' = 'before';
  readonly #invokedAt = new Map<Op['process'], number>();
  readonly #recentLines = new Map<string, LogLine[]>();
  readonly #kinds = new Map<string, ErrorGroup>();

  record(op: Op): void {
    if (this.#period === 'after') return;
    if (op.process === 'nemesis') {
      if (op.f !== 'phase' && op.f !== 'settle') this.#period = 'after';
    } else if (op.type === 'invoke') this.#invokedAt.set(op.process, op.time);
    else if (op.type === 'ok') this.#period = 'during';
    else if (this.#period === 'during' && !timeoutPattern.test(errorOf(op))) this.#add(op);
  }

  log(node: string, time: number, text: string): void {
    for (const { op, lines } of this.#kinds.values()) {
      if (op.node === node && time <= op.time + logDelayNs && lines.length < recentLinesMax) lines.push({ time, text });
    }
    if (this.#period === 'after') return;
    const recent = this.#recentLines.get(node) ?? [];
    if (recent.push({ time, text }) > recentLinesMax) recent.shift();
    this.#recentLines.set(node, recent);
  }

  /** Returns the kinds of error for which `isThrown` holds, the earliest first. */
  errors(isThrown: (completion: Op) => boolean): readonly ErrorWithoutFault[] {
    const thrown = [...this.#kinds.values()].flatMap(({ op, invokedAt, lines, completions }) => {
      const count = completions.filter(isThrown).length;
      const log = quotedLines(lines.filter(({ time }) => time >= invokedAt));
      const error = truncate(errorOf(op), errorLengthMax);
      return count === 0 ? [] : [{ f: op.f, error, count, time: op.time, node: op.node ?? '', log }];
    });
    return thrown.slice(0, kindsMax);
  }

  #add(op: Op): void {
    const kind = kindOfError({ f: op.f, error: truncate(errorOf(op), errorLengthMax) });
    const group = this.#kinds.get(kind);
    if (group !== undefined) group.completions.push(op);
    else if (this.#kinds.size < 10 * kindsMax) {
      const lines = [...(this.#recentLines.get(op.node ?? '') ?? [])];
      this.#kinds.set(kind, { op, invokedAt: this.#invokedAt.get(op.process) ?? op.time, lines, completions: [op] });
    }
  }
}

const errorOf = ({ error = 'no error was given' }: Op): string =>
  typeof error === 'string' ? error : formatValue(error);

/** Prefers the lines from the first one that mentions an error, because a busy node also logs other requests. */
function quotedLines(lines: readonly LogLine[]): readonly string[] {
  const informative = [...new Set(lines.map(({ text }) => text))].filter(isInformative);
  const first = informative.findIndex((line) => /error|exception|panic|fatal|fail|traceback/i.test(line));
  const quoted = first < 0 ? informative.slice(-logLinesMax) : informative.slice(first, first + logLinesMax);
  return quoted.map((line) => truncate(line.trim(), errorLengthMax));
}

/** Describes one kind of error and its log lines, without a final period. */
export function describeError({ f, error, time, node, log }: ErrorWithoutFault): string {
  const logged = log.length === 0 ? `${node} logged nothing at that time` : `${node} logged: ${log.join(' | ')}`;
  return displayText(`${f} on ${node} at ${displayTime(time)}: ${error}. ${logged}`);
}

/** Returns the warning for a run's errors, if it has any. */
export function warningsOfErrors(errors: readonly ErrorWithoutFault[]): readonly string[] {
  const [first] = errors;
  if (first === undefined) return [];
  const total = errors.reduce((sum, { count }) => sum + count, 0);
  return [
    `${plural(total, 'op')} ended in an error before any fault was injected. The first was ${describeError(first)}`,
  ];
}
