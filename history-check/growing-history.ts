/**
 * Reads and normalizes a register history in batches, for `ftest check --follow`, using the same code as for whole
 * histories. Each batch is normalized together with the open invocations, so memory does not grow with completed ops.
 */
import { Buffer } from 'node:buffer';
import { BadInput } from '../harness/diagnostics/bad-input.ts';
import { withNumberedClients } from '../history/clients.ts';
import { validateCompletions } from '../history/completions.ts';
import { Concatenation } from '../history/concatenated.ts';
import { displayText } from '../history/display.ts';
import { JsonReader } from '../history/formats/json.ts';
import { type Gap, Gaps } from '../history/gaps.ts';
import { type Extra, type History, HistoryBuilder, invokeCode } from '../history/history.ts';
import { isIndependent, splitIndependent } from '../history/independent.ts';
import { fsOf } from '../history/invoked-fs.ts';
import { KeyFields, namesObject } from '../history/keys.ts';
import { MalformedHistory } from '../history/malformed.ts';
import { MisplacedValues } from '../history/misplaced-values.ts';
import type { Op, Process } from '../history/op.ts';
import { normalized } from './prepare.ts';

const register = { fs: ['read', 'write', 'cas'] };

/** A history line before normalization. */
interface Recorded {
  readonly op: Op;
  readonly extra: Extra | undefined;
  readonly line: number;
}

export class GrowingHistory {
  /** The number of lines so far. */
  lines = 0;
  readonly #file: string;
  /** The open invocations, by the name or number that the file gives their client. */
  readonly #open = new Map<Process, Recorded>();
  readonly #clients = new Map<Process, number>();
  #unused = 0;
  #epoch: bigint | undefined;
  /** Whether values are tuples `[key value]`. The first batch decides. */
  #hasTuples: boolean | undefined;
  /** Whether every op so far is `get` or `put`, in which case the empty string means a missing value. */
  #isKeyValue = true;
  readonly #gaps = new Gaps();
  readonly #keyFields = new KeyFields(false);
  readonly #concatenation = new Concatenation();
  readonly #misplaced = new MisplacedValues();

  /** `file` is the name of the history in messages. */
  constructor(file: string) {
    this.#file = file;
  }

  /** Takes whole JSON lines, and returns the clients' ops in them. Throws BadInput or HistoryError. */
  add(lines: readonly string[]): readonly Op[] {
    const carried = this.#open.size;
    const recorded = this.#withOpenOps(this.#parse(lines));
    this.lines += lines.length;
    if (recorded.length === carried) return [];
    const numbered = withNumberedClients(recorded);
    const history = this.#normalized(numbered);
    this.#isKeyValue &&= fsOf(numbered).every((f) => /^(?:get|put)$/i.test(f));
    const ops: Op[] = [];
    for (let i = carried; i < history.length; i++) {
      if (!history.isClient(i)) continue;
      const name = recorded.process(i);
      if (recorded.types[i] !== invokeCode) this.#open.delete(name);
      else this.#open.set(name, { op: recorded.op(i), extra: recorded.extra(i), line: recorded.line(i) });
      const op = history.op(i);
      const process = this.#numberOf(name);
      this.#concatenation.add(process, op.time);
      ops.push({ ...op, process, value: this.#isKeyValue && op.value === '' ? null : op.value });
    }
    this.#keyFields.add(history);
    this.#misplaced.add(history);
    return ops;
  }

  /** The gaps so far, including alternative interpretations that can be tested only on a complete history. */
  get gaps(): readonly Gap[] {
    const advice = 'check the history without --follow';
    const doubts = this.#keyFields.fields.map(
      (field): Gap => ({
        blocks: namesObject(field) ? 'both' : 'invalid',
        reason: `the field "${field}" may identify the register: ${advice}`,
      }),
    );
    if (this.#concatenation.isConcatenated) {
      doubts.push({
        blocks: 'both',
        reason: `the lines look like the concatenated logs of several clients: ${advice}`,
      });
    }
    return [...this.#gaps.list, ...this.#misplaced.gaps, ...doubts];
  }

  #parse(lines: readonly string[]): History {
    const reader = new JsonReader({ file: this.#file });
    try {
      reader.feed(Buffer.from(`${lines.join('\n')}\n`));
      return reader.finish();
    } catch (error) {
      if (!(error instanceof MalformedHistory)) throw error;
      return this.#refuse(
        this.lines + error.line,
        `requires JSON lines (expected ${error.expected}, found ${error.found})`,
      );
    }
  }

  #withOpenOps(batch: History): History {
    for (const { blocks, reason } of batch.gaps) this.#gaps.add(blocks, reason);
    const builder = new HistoryBuilder();
    const push = ({ op, extra, line }: Recorded): void => {
      builder.push(op);
      builder.setLine(line);
      if (extra !== undefined) builder.setExtra(extra);
    };
    for (const open of this.#open.values()) push(open);
    if (batch.length > 0) this.#epoch ??= batch.epoch;
    const offset = Number(batch.epoch - (this.#epoch ?? 0n));
    for (let i = 0; i < batch.length; i++) {
      const op = batch.op(i);
      push({
        op: offset === 0 ? op : { ...op, time: op.time + offset },
        extra: batch.extra(i),
        line: this.lines + batch.line(i),
      });
    }
    return builder.build();
  }

  #normalized(recorded: History): History {
    const normal = normalized(recorded, register, this.#file);
    for (const { blocks, reason } of normal.gaps) this.#gaps.add(blocks, reason);
    const invocations = normal.clientInvocations();
    if (!normal.realTime) this.#refuse(normal.line(invocations[0]!), 'needs an invocation before each completion');
    const other = invocations.find((line) => !register.fs.includes(normal.f(line)));
    if (other !== undefined) {
      this.#refuse(normal.line(other), `supports only the register ops read, write, and cas, not ${normal.f(other)}`);
    }
    if (invocations.length === 0) return normal;
    const hasTuples = isIndependent(normal);
    this.#hasTuples ??= hasTuples;
    if (this.#hasTuples && !hasTuples) {
      this.#gaps.add(
        'both',
        'the first values were read as [key value], but later ones are not such pairs: check the history without --follow',
      );
    }
    const history = this.#hasTuples && hasTuples ? splitIndependent(normal) : normal;
    validateCompletions(history, this.#file);
    return history;
  }

  /**
   * Gives a named client the same number in every batch. GrowingRegisters needs the numbers only to pair lines, so a
   * number must differ from those of the clients with open ops.
   */
  #numberOf(name: Process): number {
    if (typeof name === 'number' && this.#clients.size === 0) return name;
    if (this.#clients.size === 0) {
      for (const open of this.#open.keys()) if (typeof open === 'number') this.#clients.set(open, open);
      for (const number of this.#clients.values()) this.#unused = Math.max(this.#unused, number + 1);
    }
    if (!this.#clients.has(name)) this.#clients.set(name, this.#unused++);
    return this.#clients.get(name)!;
  }

  #refuse(line: number, why: string): never {
    const message = `${this.#file}:${line}: --follow ${why}: check the complete history without --follow`;
    throw new BadInput(displayText(message), { code: 'unsupported' });
  }
}
