/**
 * Accumulates one op's fields in any format. It accepts unambiguous variants, such as upper-case types, named clients,
 * and times written as strings or dates.
 */
import { timeOfDate } from './dates.ts';
import type { Extra } from './history.ts';
import type { OpFields } from './history-builder.ts';
import type { OpType, Process } from './op.ts';
import { exactInteger, isArray, Literal, nameOf, Tagged, type Value } from './value.ts';

/** The client name for lines that have no process. See clients.ts. */
export const unnamedClient = '';

export class OpDraft implements OpFields {
  time = Number.NaN;
  process: Process = 0;
  type: OpType = 'invoke';
  f = '';
  key: Value | undefined;
  value: Value = null;
  error: Value | undefined;
  node: string | undefined;
  /** Unrecognized fields. */
  extra: { [field: string]: Value } | undefined;
  hasProcess = false;
  hasType = false;
  /** See `setTime`. Undefined before the first timestamp, and null if no offset is needed. */
  #epoch: bigint | null | undefined;

  /** The offset that is subtracted from every timestamp. */
  get epoch(): bigint {
    return this.#epoch ?? 0n;
  }

  /** Resets the draft for the next op. */
  clear(): void {
    this.time = Number.NaN;
    this.f = '';
    this.key = undefined;
    this.value = null;
    this.error = undefined;
    this.node = undefined;
    this.extra = undefined;
    this.hasProcess = false;
    this.hasType = false;
  }

  /** Returns false if the value is not a valid process. */
  setProcess(value: Value): boolean {
    // Null means that the line has no process. See `resolve`.
    if (value === null) return true;
    const process = processOf(value);
    if (process === undefined) return false;
    this.process = process;
    this.hasProcess = true;
    return true;
  }

  /** Returns false if the value is not an op type. */
  setType(value: Value): boolean {
    const type = typeOf(value);
    if (type === undefined) return false;
    this.type = type;
    this.hasType = true;
    return true;
  }

  /** Returns false if the value is not a name. */
  setF(value: Value): boolean {
    const name = value === null ? '' : nameOf(value);
    if (name !== undefined) this.f = name;
    return name !== undefined;
  }

  /**
   * Returns false if the value is not a time. If the first timestamp exceeds 2^53, as nanoseconds since 1970 do, it
   * becomes the epoch so that later ones stay exact.
   */
  setTime(value: Value): boolean {
    const time = value === null ? Number.NaN : timeOf(value);
    if (time === undefined) return false;
    if (value === null) return true;
    if (this.#epoch === undefined) this.#epoch = typeof time === 'bigint' ? time : null;
    if (typeof time === 'bigint') this.time = Number(time - (this.#epoch ?? 0n));
    else this.time = this.#epoch === null ? time : time - Number(this.#epoch);
    return true;
  }

  /**
   * Fills in missing fields from their aliases and returns a required field that is still missing, if any. An op
   * without a process belongs to the unnamed client.
   */
  resolve(): 'process' | 'type' | 'f' | undefined {
    if (this.extra !== undefined) this.#applyAliases(this.extra);
    if (!this.hasType) return this.hasProcess ? 'type' : 'process';
    if (!this.hasProcess) this.process = unnamedClient as Process;
    if (this.f !== '' || this.process === 'nemesis') return undefined;
    // Elle needs no f, since all its ops are transactions; histories written for it often have none.
    if (!isTransaction(this.value)) return this.hasProcess ? 'f' : 'process';
    this.f = 'txn';
    return undefined;
  }

  #applyAliases(extra: Extra): void {
    if (!this.hasProcess) this.#find(extra, processNames, (value) => value !== null && this.setProcess(value));
    if (!this.hasType) this.#find(extra, typeNames, (value) => this.setType(value));
    if (Number.isNaN(this.time)) this.#find(extra, timeNames, (value) => value !== null && this.setTime(value));
    if (this.f === '' && !isTransaction(this.value)) this.#find(extra, fNames, (value) => this.setF(value));
  }

  #find(extra: Extra, names: readonly string[], set: (value: Value) => boolean): void {
    for (const name of names) if (Object.hasOwn(extra, name) && set(extra[name]!)) return;
  }
}

/** Aliases of the standard fields. */
export const processNames = ['client', 'client_id', 'clientId', 'clientid', 'client-id', 'thread', 'worker', 'session'];
export const typeNames = ['status', 'event', 'phase', 'kind', 'state'];
const timeNames = ['timestamp', 'ts', 'time_ns', 'timeNs', 'at'];
const fNames = ['op', 'operation', 'function', 'func', 'action', 'command', 'method'];

const processMax = 0x7fffffff;

function processOf(value: Value): Process | undefined {
  if (typeof value === 'number' && (value | 0) === value && value >= 0) return value;
  // Thread ids can exceed 2^31, so large numbers are treated as names.
  const isLarge = typeof value === 'bigint' || Number.isSafeInteger(value);
  const name = isLarge && (value as number) > 0 ? String(value) : nameOf(value)?.normalize('NFKC').trim();
  if (name === undefined || name === '') return undefined;
  if (/^\d{1,10}$/.test(name) && Number(name) <= processMax) return Number(name);
  // History stores names as non-client processes until clients.ts numbers them.
  return (name.toLowerCase() === 'nemesis' ? 'nemesis' : name) as Process;
}

function typeOf(value: Value): OpType | undefined {
  const name = nameOf(value);
  if (isType(name)) return name;
  const normalized = name?.normalize('NFKC').trim().toLowerCase();
  const word = /^[:\s]*([a-z]+)[.\s]*$/.exec(normalized ?? '')?.[1];
  return isType(word) ? word : undefined;
}

export const isType = (name: string | undefined): name is OpType =>
  name === 'invoke' || name === 'ok' || name === 'fail' || name === 'info';

/** Parses a time in nanoseconds. Dates are relative to 1970. */
function timeOf(value: Value): number | bigint | undefined {
  if (typeof value === 'number' || typeof value === 'bigint') return value;
  if (value instanceof Tagged) return value.tag === 'inst' ? timeOf(value.value) : undefined;
  const text = value instanceof Literal ? value.text.replace(/M$/, '') : typeof value === 'string' ? value.trim() : '';
  if (/^-?\d{1,40}$/.test(text)) return exactInteger(BigInt(text)) as number | bigint;
  // Spreadsheets add digit separators: 12,345,678.
  if (/^\d{1,3}(?:[,.'\s]\d{3})+$/.test(text) && !/^\d+\.\d+$/.test(text)) return timeOf(text.replace(/\D/g, ''));
  if (/^-?\d{1,40}(?:\.\d+)?(?:[eE][+-]?\d{1,3})?$/.test(text)) return Number(text);
  return timeOfDate(text);
}

/** Whether a value is a list of micro-ops, each with a name: `[["append", 8, 1], ["r", 8, null]]`. */
export const isTransaction = (value: Value): value is readonly Value[] =>
  isArray(value) && value.length > 0 && value.every((microOp) => isArray(microOp) && nameOf(microOp[0]) !== undefined);
