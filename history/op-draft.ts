/**
 * One op while its fields are read, whatever the format. Files of different origin write the same thing in different
 * ways: types in upper case, clients by name, times as text or as dates. What can mean one thing only is taken as that.
 */
import { timeOfDate } from './dates.ts';
import type { Extra, OpFields } from './history.ts';
import type { OpType, Process } from './op.ts';
import { exactInteger, isArray, Literal, nameOf, Tagged, type Value } from './value.ts';

/** The client of lines that name none; see clients.ts. */
export const unnamed = '';

export class OpDraft implements OpFields {
  time = Number.NaN;
  process: Process = 0;
  type: OpType = 'invoke';
  f = '';
  key: Value | undefined;
  value: Value = null;
  error: Value | undefined;
  node: string | undefined;
  /** Fields that ftest does not know. */
  extra: { [field: string]: Value } | undefined;
  hasProcess = false;
  hasType = false;
  /** Taken off every time: see setTime. Undefined before the first time, null where nothing is taken off. */
  #epoch: bigint | null | undefined;

  /** What is taken off every time. */
  get epoch(): bigint {
    return this.#epoch ?? 0n;
  }

  /** Begins the next op. */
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

  /** False if a process cannot be called so. */
  setProcess(value: Value): boolean {
    // Null names no client; see resolve.
    if (value === null) return true;
    const process = processOf(value);
    if (process === undefined) return false;
    this.process = process;
    this.hasProcess = true;
    return true;
  }

  /** False if it is no type of an op. */
  setType(value: Value): boolean {
    const type = typeOf(value);
    if (type === undefined) return false;
    this.type = type;
    this.hasType = true;
    return true;
  }

  /** False if it is no name. */
  setF(value: Value): boolean {
    const name = value === null ? '' : nameOf(value);
    if (name !== undefined) this.f = name;
    return name !== undefined;
  }

  /**
   * False if it is no time. Where the first time is beyond 2^53, as nanoseconds since 1970 are, times count from it,
   * and so stay exact.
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
   * Looks for what is missing under other names, and says what is still missing: `process`, `type`, or `f`. An op
   * without process is of an unnamed client.
   */
  resolve(): 'process' | 'type' | 'f' | undefined {
    if (this.extra !== undefined) this.#adopt(this.extra);
    if (!this.hasType) return this.hasProcess ? 'type' : 'process';
    if (!this.hasProcess) this.process = unnamed as Process;
    if (this.f !== '' || this.process === 'nemesis') return undefined;
    // Elle needs no f, since all its ops are transactions; histories written for it often have none.
    if (!isTransaction(this.value)) return this.hasProcess ? 'f' : 'process';
    this.f = 'txn';
    return undefined;
  }

  #adopt(extra: Extra): void {
    if (!this.hasProcess) this.#find(extra, processNames, (value) => value !== null && this.setProcess(value));
    if (!this.hasType) this.#find(extra, typeNames, (value) => this.setType(value));
    if (Number.isNaN(this.time)) this.#find(extra, timeNames, (value) => value !== null && this.setTime(value));
    if (this.f === '' && !isTransaction(this.value)) this.#find(extra, fNames, (value) => this.setF(value));
  }

  #find(extra: Extra, names: readonly string[], set: (value: Value) => boolean): void {
    for (const name of names) if (Object.hasOwn(extra, name) && set(extra[name]!)) return;
  }
}

/** What files call the process and the type, too. */
export const processNames = ['client', 'client_id', 'clientId', 'clientid', 'client-id', 'thread', 'worker', 'session'];
export const typeNames = ['status', 'event', 'phase', 'kind', 'state'];
const timeNames = ['timestamp', 'ts', 'time_ns', 'timeNs', 'at'];
const fNames = ['op', 'operation', 'function', 'func', 'action', 'command', 'method'];

const processMax = 0x7fffffff;

function processOf(value: Value): Process | undefined {
  if (typeof value === 'number' && (value | 0) === value && value >= 0) return value;
  // Threads have numbers beyond 2^31: they name a client as well as any text does.
  const isLarge = typeof value === 'bigint' || Number.isSafeInteger(value);
  const name = isLarge && (value as number) > 0 ? String(value) : nameOf(value)?.normalize('NFKC').trim();
  if (name === undefined || name === '') return undefined;
  if (/^\d{1,10}$/.test(name) && Number(name) <= processMax) return Number(name);
  // Names are what History keeps for processes that are no clients; see clients.ts.
  return (name.toLowerCase() === 'nemesis' ? 'nemesis' : name) as Process;
}

function typeOf(value: Value): OpType | undefined {
  const name = nameOf(value);
  if (isType(name)) return name;
  const plain = name?.normalize('NFKC').trim().toLowerCase();
  const word = /^[:\s]*([a-z]+)[.\s]*$/.exec(plain ?? '')?.[1];
  return isType(word) ? word : undefined;
}

const isType = (name: string | undefined): name is OpType =>
  name === 'invoke' || name === 'ok' || name === 'fail' || name === 'info';

/** Nanoseconds; a date counts from 1970. */
function timeOf(value: Value): number | bigint | undefined {
  if (typeof value === 'number' || typeof value === 'bigint') return value;
  if (value instanceof Tagged) return value.tag === 'inst' ? timeOf(value.value) : undefined;
  const text = value instanceof Literal ? value.text.replace(/M$/, '') : typeof value === 'string' ? value.trim() : '';
  if (/^-?\d{1,40}$/.test(text)) return exactInteger(BigInt(text)) as number | bigint;
  // As spreadsheets show it: 12,345,678.
  if (/^\d{1,3}(?:[,.'\s]\d{3})+$/.test(text) && !/^\d+\.\d+$/.test(text)) return timeOf(text.replace(/\D/g, ''));
  if (/^-?\d{1,40}(?:\.\d+)?(?:[eE][+-]?\d{1,3})?$/.test(text)) return Number(text);
  return timeOfDate(text);
}

/** Whether a value is a list of micro-ops, each with a name: `[["append", 8, 1], ["r", 8, null]]`. */
const isTransaction = (value: Value): boolean =>
  isArray(value) && value.length > 0 && value.every((micro) => isArray(micro) && nameOf(micro[0]) !== undefined);
