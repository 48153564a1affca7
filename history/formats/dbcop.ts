/**
 * Reads dbcop's JSON: an array of sessions, each an array of transactions, optionally in the `data` field of an object.
 * An event is `{"Write": {"variable": 0, "version": 1}}` or `["w", 0, 1]`, or before 2020 `{"write": true, "variable":
 * 0, "value": 1, "success": true}`. The initial version is null, or 0 in old files.
 */
import { Buffer } from 'node:buffer';
import { Gaps } from '../gaps.ts';
import type { History } from '../history.ts';
import { MalformedHistory } from '../malformed.ts';
import type { FormatReader, ReadOptions } from '../op-reader.ts';
import { entriesOf, fieldOf, formatValue, isArray, nameOf, type Value } from '../value.ts';
import { JsonReader } from './json.ts';
import { Sessions } from './sessions.ts';

/** The file is a single value, so it must fit in memory. */
const lengthMax = 256 * 1024 * 1024;

export class DbcopReader implements FormatReader {
  readonly #file: string;
  readonly #options: ReadOptions;
  readonly #chunks: Uint8Array[] = [];
  readonly #gaps = new Gaps();
  readonly #sessions = new Sessions();
  #length = 0;

  constructor(options: ReadOptions) {
    this.#options = options;
    this.#file = options.file ?? 'history';
  }

  feed(chunk: Uint8Array): void {
    this.#chunks.push(chunk);
    this.#length += chunk.length;
    if (this.#length > lengthMax) this.refuse(`sessions of at most ${lengthMax / 2 ** 20} MiB`, 'more');
  }

  finish(isTruncated: boolean): History {
    if (isTruncated) this.refuse('the rest of the compressed file', 'a truncated stream');
    const document = new JsonReader(this.#options).parseValue(Buffer.concat(this.#chunks).toString('utf8'));
    this.#expectFields(document, ['params', 'info', 'start', 'end', 'data']);
    const sessions = fieldOf(document, 'data') ?? document;
    for (const [number, session] of this.#items(sessions, 'sessions').entries()) {
      for (const transaction of this.#items(session, 'a session: an array of transactions'))
        this.#transaction(transaction, number);
    }
    return this.#sessions.build().withGaps(this.#gaps.list);
  }

  refuse(expected: string, found: string): never {
    throw new MalformedHistory(this.#file, 1, 1, expected, found);
  }

  #items(value: Value, expected: string): readonly Value[] {
    return isArray(value) ? value : this.refuse(expected, formatValue(value, 40));
  }

  #expectFields(value: Value, known: readonly string[]): void {
    for (const [key] of entriesOf(value) ?? []) {
      if (!known.includes(nameOf(key) ?? '')) this.#gaps.addField(formatValue(key, 40));
    }
  }

  #flag(value: Value, name: string): boolean | undefined {
    const flag = fieldOf(value, name);
    return flag === undefined || typeof flag === 'boolean'
      ? flag
      : this.refuse(`true or false for "${name}"`, formatValue(flag, 40));
  }

  #transaction(value: Value, session: number): void {
    this.#expectFields(value, ['events', 'committed', 'success']);
    const events = this.#items(fieldOf(value, 'events') ?? value, 'a transaction with events');
    const committed = this.#flag(value, 'committed') ?? this.#flag(value, 'success') ?? true;
    const succeeded = events.filter((event) => this.#flag(event, 'success') !== false);
    const transaction = this.#sessions.begin(session, 1, committed);
    for (const event of succeeded) this.#sessions.add(transaction, ...this.#event(event));
  }

  #event(event: Value): [isWrite: boolean, key: Value, value: Value] {
    const f = isArray(event) && event.length === 3 ? nameOf(event[0])?.toLowerCase() : undefined;
    if (isArray(event) && ['r', 'read', 'w', 'write'].includes(f ?? '')) {
      return [f!.startsWith('w'), event[1]!, event[2]!];
    }
    const write = fieldOf(event, 'Write');
    const fields = write ?? fieldOf(event, 'Read') ?? event;
    const key = fieldOf(fields, 'variable');
    if (key === undefined) this.refuse('an event: Read or Write of a variable', formatValue(event, 40));
    if (fields !== event) this.#expectFields(event, [write === undefined ? 'Read' : 'Write', 'success']);
    this.#expectFields(fields, ['variable', 'version', 'value', ...(fields === event ? ['write', 'success'] : [])]);
    const isWrite = write !== undefined || this.#flag(event, 'write') === true;
    return [isWrite, key, fieldOf(fields, 'version') ?? fieldOf(fields, 'value') ?? null];
  }
}
