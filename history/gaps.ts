/**
 * Gaps: the parts of an input that ftest did not understand and that could change the verdict.
 *
 * A reader must support each part of its input, refuse the input, or record a gap in `History.gaps`. A gap turns the
 * verdicts that it could affect into unknown; see history-check/gaps.ts.
 */
import { displayText, truncate } from './display.ts';

/** A part of the input that ftest did not understand and that could change the verdict. */
export interface Gap {
  /** Describes the unsupported input and any remedy, without a final period. */
  readonly reason: string;
  /**
   * The verdicts that cannot be trusted.
   *
   * - `valid`: only observations were left out. They could reveal a violation, but could not excuse one.
   * - `invalid`: the missing part could excuse a violation, but could not reveal one.
   * - `both`: the missing part could change the meaning of the other ops.
   */
  readonly blocks: 'valid' | 'invalid' | 'both';
}

/** The reason of the one gap that the caller can close, by naming the initial value. */
export const unreadInitial = 'the initial value beside the ops was not read: pass it with --initial';

/** A hostile file can have a new field on every line, so later gaps of each kind are not listed. */
const listedMax = 8;

/** Collects the gaps of one input. Each is listed once, with the line on which it first occurs. */
export class Gaps {
  readonly #byReason = new Map<string, Gap>();
  readonly #counts = { valid: 0, invalid: 0, both: 0 };

  add(blocks: Gap['blocks'], reason: string, line?: number): void {
    if (this.#counts[blocks] === listedMax || this.#byReason.has(reason)) return;
    this.#counts[blocks]++;
    const lineText = line === undefined ? '' : ` (line ${line})`;
    this.#byReason.set(reason, { blocks, reason: `${displayText(truncate(reason, 300))}${lineText}` });
  }

  /** Records a field whose meaning is unknown. */
  addField(path: string, line?: number): void {
    this.add('both', `the field ${path} is not supported`, line);
  }

  get list(): readonly Gap[] {
    return [...this.#byReason.values()];
  }
}
