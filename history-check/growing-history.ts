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
import { type Extra, type History, invokeCode } from '../history/history.ts';
import { HistoryBuilder } from '../history/history-builder.ts';
import { isIndependent, splitIndependent } from '../history/independent.ts';
import { fsOf } from '../history/invoked-fs.ts';
import { KeyFields, namesObject } from '../history/keys.ts';
import { MalformedHistory } from '../history/malformed.ts';
import { MisplacedValues } from '../history/misplaced-values.ts';
import type { Op, Process } from '../history/op.ts';
import { normalized } from './prepare.ts';

const register = { fs: ['read', 'write', 'cas'] };

/** A history line before normalization. */
interface RecordedLine {
  readonly op: Op;
  readonly extra: Extra | undefined;
  readonly line: number;
}

export class GrowingHistory {
  /** The number of lines so far. */
  lines = 0;
  readonly #file: string;
  /** The open invocations, by the name or number that the file gives their client. */
  readonly #openInvocations = new Map<Process, RecordedLine>();
  readonly #clientNumbers = new Map<Process, number>();
  #nextClientNumber = 0;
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
    const openCount = this.#openInvocations.size;
    const recorded = this.#withOpenOps(this.#parse(lines));
    this.lines += lines.length;
    if (recorded.length === openCount) return [];
    const numbered = withNumberedClients(recorded);
    const history = this.#normalized(numbered);
    this.#isKeyValue &&= fsOf(numbered).every((f) => /^(?:get|put)$/i.test(f));
    const ops: Op[] = [];
    for (let i = openCount; i < history.length; i++) {
      if (!history.isClient(i)) continue;
      const name = recorded.process(i);
      if (recorded.types[i] !== invokeCode) this.#openInvocations.delete(name);
      else this.#openInvocations.set(name, { op: recorded.op(i), extra: recorded.extra(i), line: recorded.line(i) });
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
    const ambiguities = this.#keyFields.fields.map(
      (field): Gap => ({
        blocks: namesObject(field) ? 'both' : 'invalid',
        reason: `the field "${field}" may identify the register: ${advice}`,
      }),
    );
    if (this.#concatenation.isConcatenated) {
      ambiguities.push({
        blocks: 'both',
        reason: `the lines look like the concatenated logs of several clients: ${advice}`,
      });
    }
    return [...this.#gaps.list, ...this.#misplaced.gaps, ...ambiguities];
  }

  #parse(lines: readonly string[]): History {
    const reader = new JsonReader({ file: this.#file });
    try {
      reader.feed(Buffer.from(`${lines.join('\n')}\n`));
      return reader.finish();
    } catch (error) {
      if (!(error instanceof MalformedHistory)) throw error;
      return this.#throwUnsupported(
        this.lines + error.line,
        `requires JSON lines (expected ${error.expected}, found ${error.found})`,
      );
    }
  }

  #withOpenOps(batch: History): History {
    for (const { blocks, reason } of batch.gaps) this.#gaps.add(blocks, reason);
    const builder = new HistoryBuilder();
    const push = ({ op, extra, line }: RecordedLine): void => {
      builder.push(op);
      builder.setLine(line);
      if (extra !== undefined) builder.setExtra(extra);
    };
    for (const open of this.#openInvocations.values()) push(open);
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
    const normalHistory = normalized(recorded, register, this.#file);
    for (const { blocks, reason } of normalHistory.gaps) this.#gaps.add(blocks, reason);
    const invocations = normalHistory.clientInvocations();
    if (!normalHistory.realTime)
      this.#throwUnsupported(normalHistory.line(invocations[0]!), 'needs an invocation before each completion');
    const unsupportedLine = invocations.find((line) => !register.fs.includes(normalHistory.f(line)));
    if (unsupportedLine !== undefined) {
      this.#throwUnsupported(
        normalHistory.line(unsupportedLine),
        `supports only the register ops read, write, and cas, not ${normalHistory.f(unsupportedLine)}`,
      );
    }
    if (invocations.length === 0) return normalHistory;
    const hasTuples = isIndependent(normalHistory);
    this.#hasTuples ??= hasTuples;
    if (this.#hasTuples && !hasTuples) {
      this.#gaps.add(
        'both',
        'the first values were read as [key value], but later ones are not such pairs: check the history without --follow',
      );
    }
    const history = this.#hasTuples && hasTuples ? splitIndependent(normalHistory) : normalHistory;
    validateCompletions(history, this.#file);
    return history;
  }

  /**
   * Gives a named client the same number in every batch. GrowingRegisters needs the numbers only to pair lines, so a
   * number must differ from those of the clients with open ops.
   */
  #numberOf(name: Process): number {
    if (typeof name === 'number' && this.#clientNumbers.size === 0) return name;
    if (this.#clientNumbers.size === 0) {
      for (const open of this.#openInvocations.keys())
        if (typeof open === 'number') this.#clientNumbers.set(open, open);
      for (const number of this.#clientNumbers.values())
        this.#nextClientNumber = Math.max(this.#nextClientNumber, number + 1);
    }
    if (!this.#clientNumbers.has(name)) this.#clientNumbers.set(name, this.#nextClientNumber++);
    return this.#clientNumbers.get(name)!;
  }

  #throwUnsupported(line: number, problem: string): never {
    const message = `${this.#file}:${line}: --follow ${problem}: check the complete history without --follow`;
    throw BadInput.unsupported(displayText(message));
  }
}
