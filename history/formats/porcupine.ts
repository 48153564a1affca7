/**
 * Reads Porcupine operations serialized by Go, as a sequence or array of objects such as `{"ClientId": 1, "Input": …,
 * "Call": 10, "Output": …, "Return": 20}`. An op spans the closed interval from its call to its return. The meaning of
 * `Input` and `Output` depends on the model; see porcupine-kv.ts and porcupine-etcd.ts.
 */
import type { History } from '../history.ts';
import type { HistoryBuilder } from '../history-builder.ts';
import type { OpType } from '../op.ts';
import { fieldName } from '../shape.ts';
import { formatValue, type Value } from '../value.ts';
import { JsonReader } from './json.ts';
import { EtcdDialect, isEtcdRequest } from './porcupine-etcd.ts';
import { KeyValueDialect } from './porcupine-kv.ts';

/** The place of an operation in time and in the file. */
export interface Span {
  readonly client: Value;
  readonly call: bigint;
  /** Undefined if the operation never returned. */
  readonly return: bigint | undefined;
  readonly line: number;
}

/** An operation as an op of a history. */
export interface TranslatedOp {
  readonly span: Span;
  readonly f: string;
  readonly key?: Value;
  readonly input: Value;
  /** Undefined if the outcome is unknown. */
  readonly output: Value | undefined;
}

/** Translates the operations of one Porcupine model. */
export interface Dialect {
  /** Adds the next operation. Returns false if its input does not belong to this model. */
  add(span: Span, input: Value, output: Value): boolean;
  /** Returns the ops, after the last operation was added. */
  finish(): readonly TranslatedOp[];
}

/** Porcupine's checker does not read `Metadata`. */
const knownFields = new Set(['clientid', 'input', 'call', 'output', 'return', 'metadata']);

/** Recorders use the largest int64, or a number close to it, for an operation that never returned. */
const neverReturnedMin = 2n ** 62n;

export class PorcupineReader extends JsonReader {
  #dialect: Dialect | undefined;
  #fields = new Map<string, Value>();
  #opOffset = 0;
  #line = 1;

  protected override get isUnrecognized(): boolean {
    return false;
  }

  protected override beginOp(): void {
    this.#fields = new Map();
    this.#opOffset = this.pos;
    this.#line = this.line;
  }

  protected override assign({ name }: { readonly name: string }, value: Value, nameAt: number): void {
    const field = fieldName(name);
    if (this.#fields.has(field)) this.malformed(nameAt, 'each field once', `a second "${name}"`);
    if (!knownFields.has(field)) this.builder.gaps.addField(name, this.#line);
    this.#fields.set(field, value);
  }

  protected override endOp(): void {
    const input = this.#fields.get('input') ?? null;
    const output = this.#fields.get('output') ?? null;
    this.#dialect ??= isEtcdRequest(input) ? new EtcdDialect(this.builder) : new KeyValueDialect(this.builder.gaps);
    if (this.#dialect.add(this.#span(output), input, output)) return;
    const expected = 'an "Input" with "Op" (0 get, 1 put, 2 append), "Key", and "Value", or only requests of etcd';
    this.malformed(this.#opOffset, expected, formatValue(input, 60));
  }

  #span(output: Value): Span {
    const [call, end] = [this.#timeOf('call'), this.#timeOf('return')];
    // A recorder that fills in the response later leaves both fields unset if none arrives.
    const isPending = end >= neverReturnedMin || (end < call && end <= 0n && output === null);
    if (end < call && !isPending)
      this.malformed(this.#opOffset, `a "Return" of at least ${call}, the "Call"`, `${end}`);
    return { client: this.#fields.get('clientid') ?? 0, call, return: isPending ? undefined : end, line: this.#line };
  }

  #timeOf(name: string): bigint {
    const value = this.#fields.get(name);
    if (typeof value === 'bigint' || Number.isInteger(value)) return BigInt(value as number | bigint);
    return this.malformed(
      this.#opOffset,
      `an integer for "${name}"`,
      value === undefined ? 'none' : formatValue(value, 40),
    );
  }

  override finish(isTruncated: boolean): History {
    const { cutAtLine } = super.finish(isTruncated);
    pushEvents(this.builder, this.#dialect?.finish() ?? []);
    return this.builder.build(cutAtLine);
  }
}

interface Event {
  readonly time: bigint;
  readonly type: OpType;
  readonly process: number;
  readonly op: TranslatedOp;
}

function pushEvents(builder: HistoryBuilder, ops: readonly TranslatedOp[]): void {
  const events = eventsOf(ops);
  builder.epoch = events[0]?.time ?? 0n;
  for (const { time, type, process, op } of events) {
    const value = type === 'ok' ? op.output! : op.input;
    builder.push({ time: Number(time - builder.epoch), process, type, f: op.f, key: op.key, value });
    builder.setLine(op.span.line);
  }
}

/** Sorts invocations and completions by time. At equal times invocations come first, so ops that touch are concurrent. */
function eventsOf(ops: readonly TranslatedOp[]): readonly Event[] {
  const processes = new Processes();
  const events: Event[] = [];
  let last = -neverReturnedMin;
  for (const { span } of ops) {
    const time = span.return ?? span.call;
    if (time > last) last = time;
  }
  for (const op of ops.toSorted((a, b) => Number(a.span.call - b.span.call))) {
    // An op with a known outcome but no return time is concurrent with everything after its call.
    const end = op.output === undefined ? undefined : (op.span.return ?? last);
    const process = processes.of(op.span.client, op.span.call, end);
    events.push({ time: op.span.call, type: 'invoke', process, op });
    if (end !== undefined) events.push({ time: end, type: 'ok', process, op });
  }
  const kind = ({ type }: Event): number => (type === 'invoke' ? 0 : 1);
  return events.sort((a, b) => Number(a.time - b.time) || kind(a) - kind(b));
}

/** Assigns process numbers. A process is single-threaded, but a Porcupine client may have overlapping ops. */
class Processes {
  readonly #endedAt: (bigint | undefined)[] = [];
  readonly #processesByClient = new Map<string, number[]>();

  /** Returns one of the client's processes that is idle at `begin`, and reserves it until `end`, or forever. */
  of(client: Value, begin: bigint, end: bigint | undefined): number {
    const name = formatValue(client);
    let processes = this.#processesByClient.get(name);
    if (processes === undefined) {
      processes = [];
      this.#processesByClient.set(name, processes);
    }
    const idle = processes.findIndex((process) => this.#endedAt[process]! < begin);
    const process = idle < 0 ? this.#endedAt.length : processes[idle]!;
    if (idle < 0) processes.push(process);
    this.#endedAt[process] = end;
    // A process whose op never returns cannot be reused.
    if (end === undefined) processes.splice(processes.indexOf(process), 1);
    return process;
  }
}
