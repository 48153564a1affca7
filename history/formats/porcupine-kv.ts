/**
 * The operations of Porcupine's key-value model, and of its versioned variant in the labs of MIT 6.5840 (2025,
 * models1/kv.go). The input has `Op` (0 get, 1 put, 2 append), `Key`, `Value`, and in the variant `Version`. The output
 * has `Value`, and optionally `Version`, `Err`, and `Unknown`.
 */
import type { Gaps } from '../gaps.ts';
import { fieldName } from '../shape.ts';
import { entriesOf, formatValue, nameOf, type Value, valuesEqual } from '../value.ts';
import type { Dialect, Span, TranslatedOp } from './porcupine.ts';

type Fields = ReadonlyMap<string, Value>;

interface Operation {
  readonly span: Span;
  readonly f: string;
  readonly input: Fields;
  /** Undefined if `Output` is null. */
  readonly output: Fields | undefined;
}

const fs = ['get', 'put', 'append'];
const inputFields = ['op', 'key', 'value', 'version'];
const outputFields = ['value', 'version', 'err', 'unknown'];

export class KeyValueDialect implements Dialect {
  readonly #gaps: Gaps;
  readonly #operations: Operation[] = [];

  constructor(gaps: Gaps) {
    this.#gaps = gaps;
  }

  add(span: Span, rawInput: Value, rawOutput: Value): boolean {
    const input = this.#fieldsOf(rawInput, 'Input', inputFields, span);
    const op = input?.get('op');
    const f = typeof op === 'number' ? fs[op] : nameOf(op)?.toLowerCase();
    if (input === undefined || f === undefined || !fs.includes(f)) return false;
    const output =
      rawOutput === null
        ? undefined
        : (this.#fieldsOf(rawOutput, 'Output', outputFields, span) ?? bareOutput(f, rawOutput));
    this.#operations.push({ span, f, input, output });
    return true;
  }

  /** An unknown field is a gap even if it holds a zero value: `"Ok": false` and `"Expected": ""` have a meaning. */
  #fieldsOf(value: Value, path: string, known: readonly string[], { line }: Span): Fields | undefined {
    const entries = entriesOf(value);
    if (entries === undefined) return undefined;
    const fields = new Map<string, Value>();
    for (const [key, field] of entries) {
      const name = fieldName(nameOf(key) ?? '');
      if (!known.includes(name) || fields.has(name)) this.#gaps.addField(`${path}.${nameOf(key)}`, line);
      else fields.set(name, field);
    }
    return fields;
  }

  finish(): readonly TranslatedOp[] {
    const operations = this.#operations;
    const isVersioned = operations.some((each) => each.input.has('version') || errorOf(each) === 'ErrVersion');
    return operations.map((operation) => (isVersioned ? this.#versioned(operation) : this.#plain(operation)));
  }

  #plain(operation: Operation): TranslatedOp {
    const { span, f, input, output } = operation;
    if (output?.has('version'))
      this.#gaps.add('both', 'Output.Version is not supported without Input.Version', span.line);
    const op = { span, f, key: input.get('key') ?? null };
    if (f === 'get') {
      const error = this.#outcomeOf(operation, ['OK', 'ErrNoKey']);
      const value = output?.get('value') ?? null;
      return { ...op, input: null, output: error === undefined ? undefined : error === 'OK' ? value : null };
    }
    const value = input.get('value') ?? null;
    return { ...op, input: value, output: this.#outcomeOf(operation, ['OK']) === undefined ? undefined : value };
  }

  #versioned(operation: Operation): TranslatedOp {
    const { span, f, input, output } = operation;
    const key = input.get('key') ?? null;
    const entryOf = (fields: Fields): Value => ({
      value: fields.get('value') ?? '',
      version: fields.get('version') ?? 0,
    });
    if (f === 'get') {
      const error = this.#outcomeOf(operation, ['OK', 'ErrNoKey']);
      // A recorder may leave out the version of a read. If it only omits zeros, the value is empty too.
      const entry = output?.has('version') ? entryOf(output) : { value: output?.get('value') ?? '' };
      return { span, f: 'get-versioned', key, input: null, output: error === 'OK' ? entry : error };
    }
    if (f === 'append') this.#gaps.add('both', 'append is not supported together with versions', span.line);
    if (output === undefined && span.return !== undefined) {
      this.#gaps.add('valid', 'a versioned put has no Output, so its result was not checked', span.line);
      return { span, f: 'put-versioned', key, input: entryOf(input), output: 'ErrMaybe' };
    }
    if ((output?.get('version') ?? 0) !== 0)
      this.#gaps.add('valid', 'Output.Version of a put is not checked', span.line);
    const error = this.#outcomeOf(operation, ['OK', 'ErrVersion', 'ErrNoKey', 'ErrMaybe']);
    return { span, f: 'put-versioned', key, input: entryOf(input), output: error };
  }

  /**
   * Returns the operation's error if it is one of `known`, with `OK` for none. Returns undefined if the outcome is
   * unknown. That is the weakest assumption, so an unsupported error cannot cause a false violation.
   */
  #outcomeOf(operation: Operation, known: readonly string[]): string | undefined {
    const { span, f, input, output } = operation;
    const unknown = output?.get('unknown') ?? false;
    if (typeof unknown !== 'boolean') this.#gaps.addField('Output.Unknown with a value of this type', span.line);
    if (unknown !== false) return undefined;
    const value = output?.get('value') ?? '';
    if (span.return === undefined && (f !== 'get' || value === '') && errorOf(operation) === 'OK') return undefined;
    if (f === 'get' && output === undefined) {
      this.#gaps.add('valid', 'a get returned with no Output, which may mean a missing key or a failure', span.line);
      return undefined;
    }
    if (f !== 'get' && value !== '' && !valuesEqual(value, input.get('value') ?? null)) {
      this.#gaps.add('valid', `Output.Value of ${f} operations is not checked`, span.line);
    }
    const error = errorOf(operation);
    if (known.includes(error)) return error;
    if (error !== 'ErrMaybe')
      this.#gaps.add('valid', `the result ${error} of ${f} operations is not supported`, span.line);
    return undefined;
  }
}

/** Reads an output that is not a struct: the value of a get, or the status of a write. */
const bareOutput = (f: string, output: Value): Fields =>
  new Map(f === 'get' ? [['value', output]] : output === true ? [] : [['err', output]]);

function errorOf({ output }: Operation): string {
  const error = output?.get('err') ?? '';
  const name = nameOf(error) ?? formatValue(error, 40);
  return name === '' || name.toUpperCase() === 'OK' ? 'OK' : name;
}
