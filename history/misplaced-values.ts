/** Finds ops whose arguments or results are in a field that ftest does not read, such as `val` or `data`. */

import type { Gap } from './gaps.ts';
import { type History, invokeCode, okCode } from './history.ts';
import { resultNames, updateOps } from './responses.ts';

const readFs: ReadonlySet<string> = new Set(['read', 'get', 'dequeue', 'pop']);

/** Whether an op needs an argument. An `add` does not, because in Jepsen's monotonic test its value is the result. */
const hasArgument = (f: string): boolean => updateOps.has(f) && f !== 'add';

/**
 * Reports a gap if no write has a value but writes have other fields, or if no read has a value but reads have a field
 * that other ops lack. Without the gap such ops would count as writes and reads of nil.
 */
export class MisplacedValues {
  readonly #writes = new ValuelessLines();
  readonly #reads = new ValuelessLines();
  readonly #otherFields = new Set<string>(['final?', 'final', ...resultNames]);
  /** Without other completions, a field such as a latency looks like a result. */
  #hasOtherCompletions = false;

  /** Adds a history or its next part, in linear time. */
  add(history: History): this {
    for (let line = 0; line < history.length && (this.#writes.isValueless || this.#reads.isValueless); line++) {
      if (!history.isClient(line)) continue;
      const [f, type] = [history.f(line), history.types[line]];
      if (type === invokeCode && hasArgument(f)) this.#writes.add(history, line);
      if (type === okCode && readFs.has(f)) this.#reads.add(history, line);
      else if (this.#reads.isValueless) {
        this.#hasOtherCompletions ||= type === okCode;
        for (const field of fieldsOf(history, line)) this.#otherFields.add(field);
      }
    }
    return this;
  }

  get gaps(): readonly Gap[] {
    const readGaps = this.#hasOtherCompletions ? this.#reads.gaps('read', this.#otherFields) : [];
    return [...this.#writes.gaps('write', new Set()), ...readGaps];
  }
}

function fieldsOf(history: History, line: number): readonly string[] {
  const extra = history.extra(line) ?? {};
  return Object.keys(extra).filter((field) => extra[field] !== null);
}

/** The extra fields of some lines, as long as none of those lines has a value. */
class ValuelessLines {
  isValueless = true;
  readonly #fields = new Set<string>();

  add(history: History, line: number): void {
    this.isValueless &&= history.isNil(line);
    if (this.isValueless) for (const field of fieldsOf(history, line)) this.#fields.add(field);
  }

  gaps(noun: string, ignored: ReadonlySet<string>): readonly Gap[] {
    const fields = this.isValueless ? [...this.#fields].filter((field) => !ignored.has(field)).slice(0, 5) : [];
    if (fields.length === 0) return [];
    const fieldList = fields.map((field) => JSON.stringify(field.slice(0, 40))).join(' or ');
    return [
      { blocks: 'both', reason: `no ${noun} has a "value": if it is in the field ${fieldList}, rename that field` },
    ];
  }
}
