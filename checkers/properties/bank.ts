/**
 * Checks the bank workload, which transfers money between accounts and reads all balances at once (Jepsen,
 * tests/bank.clj). Transfers preserve the total, so every read must show the same total regardless of failures.
 * Snapshot isolation is sufficient for this.
 */
import type { History } from '../../history/history.ts';
import { isWithin } from '../../history/invoked-fs.ts';
import {
  entriesOf,
  exactInteger,
  fieldOf,
  formatValue,
  isArray,
  type Json,
  toJson,
  type Value,
  valueKey,
} from '../../history/value.ts';
import type { Checker } from '../checker.ts';
import { formatWhen } from '../event-times.ts';
import { addTo, countEach } from '../group-by.ts';
import { type Calls, RETURNED } from '../models/calls.ts';
import { Findings } from './findings.ts';
import { fixedPointOf, fixedPointOne, formatFixedPoint } from './numbers.ts';
import { type ObjectCalls, type ObjectVerdict, objectChecker, verdictFrom } from './object-checker.ts';
import type { Property } from './property.ts';
import { unexpectedResult } from './uncheckable-ops.ts';

export interface BankOptions {
  /** The expected accounts. By default any account is accepted. `"0"` equals 0, because JSON keys are strings. */
  readonly accounts?: readonly Value[];
  /** The expected total, a number. Defaults to the most frequent total among the reads. */
  readonly total?: Value;
  /** Whether balances may be negative. Defaults to true. */
  readonly negativeBalances?: boolean;
}

/** The kinds of incorrect read. If several apply, the first one listed here is reported. */
export type BankErrorKind = 'unexpected-key' | 'nil-balance' | 'wrong-total' | 'negative-value';

export interface BankError {
  readonly kind: BankErrorKind;
  /** The read's completion line. */
  readonly read: number;
  readonly total?: Json;
  /** The accounts that are unexpected, have a nil balance, or are overdrawn. */
  readonly accounts?: readonly Json[];
}

export interface BankErrors {
  readonly count: number;
  readonly first: BankError;
  readonly last: BankError;
  readonly worst: BankError;
  /** The reads with the lowest and highest totals. Only present for `wrong-total`. */
  readonly lowest?: BankError;
  readonly highest?: BankError;
}

export interface BankVerdict extends ObjectVerdict {
  readonly readCount: number;
  readonly errorCount: number;
  /** The expected total, as a string if it is not a safe integer. */
  readonly total: Json;
  readonly firstError?: BankError;
  readonly errors: Readonly<Partial<Record<BankErrorKind, BankErrors>>>;
}

/**
 * Checks each `read`, which returns all balances as integers or decimals. Other ops are ignored, as in Jepsen, but the
 * verdict is unknown if one of them looks like a read under another name. Takes linear time.
 */
export const bank = (options: BankOptions = {}): Checker => objectChecker('bank', (object) => check(object, options));

const headlines = {
  'unexpected-key': { name: 'Unexpected key' },
  'nil-balance': { name: 'Nil balance' },
  'wrong-total': { name: 'Account balances do not add up', isOld: true },
  'negative-value': { name: 'Overdrawn account' },
} as const;

export const bankProperty: Property = {
  name: 'bank',
  summary: 'Transfers between accounts: every read shows the same total balance.',
  fs: ['transfer', 'read'],
  recognizes: (fs) => fs.includes('transfer') && isWithin(fs, bankProperty.fs),
  checker: bank,
  timeless: true,
  checkedFor: 'a constant total',
  headlines,
  ifValid: ['total balance preserved', 'errorCount'],
};

/** Whether every op except reads has `from` and `to` fields, which identifies a bank regardless of op names. */
export function isBankHistory(history: History): boolean {
  let transferCount = 0;
  for (const line of history.clientInvocations()) {
    if (history.f(line) === 'read') continue;
    const value = history.value(line);
    if (fieldOf(value, 'from') === undefined || fieldOf(value, 'to') === undefined) return false;
    transferCount++;
  }
  return transferCount > 0;
}

interface Balances {
  readonly call: number;
  readonly entries: readonly (readonly [Value, Value])[];
  /** The sum in fixed point, ignoring nil balances. */
  readonly total: bigint;
}

function check({ history, calls }: ObjectCalls, options: BankOptions): BankVerdict {
  const reads: Balances[] = [];
  for (let call = 0; call < calls.length; call++) {
    if (calls.f[call] !== 'read' || calls.fate[call] !== RETURNED) continue;
    const entries = accountsIn(calls.output[call]!);
    const total = entries === undefined ? undefined : totalOf(entries);
    if (entries === undefined || total === undefined) unexpectedResult(calls, call, 'a map or a list of balances');
    reads.push({ call, entries, total });
  }
  const total = options.total === undefined ? mostFrequentTotal(reads) : fixedPointOf(options.total);
  if (total === undefined) throw new TypeError('the total of a bank must be a number');
  const knownAccounts = options.accounts === undefined ? undefined : new Set(options.accounts.map(nameOf));

  const tolerance = toleranceOf(reads);

  const findings = new Findings<typeof headlines>();
  const errors = new Map<BankErrorKind, RankedError[]>();
  let firstError: BankError | undefined;
  for (const { call, entries, total: readTotal } of reads) {
    const readError = errorIn(
      entries,
      distance(readTotal, total) > tolerance ? distance(readTotal, total) : 0n,
      knownAccounts,
      options.negativeBalances ?? true,
    );
    if (readError === undefined) continue;
    const { kind, accounts, severity } = readError;
    const read = calls.completion[call]!;
    const error: BankError = {
      kind,
      read,
      ...(kind === 'wrong-total' ? { total: fixedPointToJson(readTotal) } : {}),
      ...(accounts === undefined ? {} : { accounts: accounts.map(toJson) }),
    };
    if (firstError === undefined || read < firstError.read) firstError = error;
    addTo(errors, kind, { error, severity, total: readTotal });
    findings.add(kind, () => ({
      lines: [calls.invocation[call]!, read],
      sentence: `The read by process ${calls.process[call]} that completed ${formatWhen(history, read)} ${sentenceOf(readError, readTotal, `${formatFixedPoint(total)}${options.total === undefined ? ' as in other reads' : ''}`)}.`,
    }));
  }
  const violation = findings.reason(['unexpected-key', 'nil-balance', 'wrong-total', 'negative-value']);
  return {
    ...verdictFrom(violation, {
      unknown: describeUncheckedRead(history, calls, reads),
      untested: reads.length === 0 ? 'no balances were read' : undefined,
    }),
    readCount: reads.length,
    errorCount: [...errors.values()].reduce((count, { length }) => count + length, 0),
    total: fixedPointToJson(total),
    ...(firstError === undefined ? {} : { firstError }),
    errors: Object.fromEntries([...errors].map(([kind, all]) => [kind, summaryOf(all)])),
    findings: findings.reported,
  };
}

/** Describes the first op other than `read` that takes no argument and returns as many balances as some read does. */
function describeUncheckedRead(history: History, calls: Calls, reads: readonly Balances[]): string | undefined {
  const sizes = new Set(reads.map(({ entries }) => entries.length));
  for (let call = 0; call < calls.length; call++) {
    const f = calls.f[call]!;
    if (f === 'read' || f === 'transfer' || calls.fate[call] !== RETURNED || calls.input[call] !== null) continue;
    const entries = accountsIn(calls.output[call]!);
    if (entries === undefined || !sizes.has(entries.length) || totalOf(entries) === undefined) continue;
    const line = history.line(calls.completion[call]!);
    return `line ${line}: the op ${f} returned balances, but only ops named read are checked: rename it to read`;
  }
  return undefined;
}

interface ReadError {
  readonly kind: BankErrorKind;
  readonly accounts?: readonly Value[];
  /** Ranks errors of the same kind. Higher is worse. */
  readonly severity: bigint;
}

const distance = (a: bigint, b: bigint): bigint => (a > b ? a - b : b - a);

function errorIn(
  entries: Balances['entries'],
  totalError: bigint,
  knownAccounts: ReadonlySet<string> | undefined,
  negativeBalances: boolean,
): ReadError | undefined {
  const accountsWhere = (predicate: (account: Value, balance: Value) => boolean): Value[] =>
    entries.flatMap(([account, balance]) => (predicate(account, balance) ? [account] : []));
  if (knownAccounts !== undefined) {
    const accounts = accountsWhere((account) => !knownAccounts.has(nameOf(account)));
    if (accounts.length > 0) return { kind: 'unexpected-key', accounts, severity: BigInt(accounts.length) };
  }
  if (entries.some(([, balance]) => balance === null)) {
    const accounts = accountsWhere((_, balance) => balance === null);
    return { kind: 'nil-balance', accounts, severity: BigInt(accounts.length) };
  }
  if (totalError > 0n) return { kind: 'wrong-total', severity: totalError };
  const isNegative = (balance: Value): boolean => (fixedPointOf(balance) ?? 0n) < 0n;
  if (negativeBalances || !entries.some(([, balance]) => isNegative(balance))) return undefined;
  const overdrawn = entries.filter(([, balance]) => isNegative(balance));
  return { kind: 'negative-value', accounts: overdrawn.map(([account]) => account), severity: -totalOf(overdrawn)! };
}

function sentenceOf({ kind, accounts = [] }: ReadError, readTotal: bigint, total: string): string {
  const names = accounts.map((account) => formatValue(account)).join(', ');
  switch (kind) {
    case 'unexpected-key':
      return `shows unexpected accounts: ${names}`;
    case 'nil-balance':
      return `shows a nil balance for ${names}`;
    case 'wrong-total':
      return `shows ${formatFixedPoint(readTotal)} in total, not ${total}`;
    case 'negative-value':
      return `shows a negative balance for ${names}`;
  }
}

/** An incorrect read, with the figures by which it is ranked. */
interface RankedError {
  readonly error: BankError;
  readonly severity: bigint;
  readonly total: bigint;
}

/** Summarizes the errors of one kind. Ties go to the earliest. */
function summaryOf(errors: readonly RankedError[]): BankErrors {
  const highestBy = (rank: (each: RankedError) => bigint): BankError =>
    errors.reduce((best, each) => (rank(each) > rank(best) ? each : best)).error;
  const [first, last, worst] = [errors[0]!.error, errors.at(-1)!.error, highestBy(({ severity }) => severity)];
  const bounds = first.kind === 'wrong-total' && {
    lowest: highestBy(({ total }) => -total),
    highest: highestBy(({ total }) => total),
  };
  return { count: errors.length, first, last, worst, ...bounds };
}

/** Returns the most frequent total. Ties go to the one that was read first. */
function mostFrequentTotal(reads: readonly Balances[]): bigint {
  const complete = reads.filter(({ entries }) => entries.every(([, balance]) => balance !== null));
  const counts = countEach(complete.map(({ total }) => total));
  let mostFrequent = 0n;
  for (const [total, count] of counts) if (count > (counts.get(mostFrequent) ?? 0)) mostFrequent = total;
  return mostFrequent;
}

/** Extracts accounts and balances from a map, a list of balances by position, or a list of pairs or rows. */
function accountsIn(read: Value): Balances['entries'] | undefined {
  if (!isArray(read)) return entriesOf(read);
  return read.map((item, position) => {
    if (isArray(item) && item.length === 2) return [item[0]!, item[1]!];
    const balance = fieldOf(item, 'balance');
    return balance === undefined ? [position, item] : [fieldOf(item, 'id') ?? position, balance];
  });
}

/** The sum in fixed point, or undefined if a balance is not a number. A nil balance counts as 0. */
function totalOf(entries: Balances['entries']): bigint | undefined {
  let total = 0n;
  for (const [, balance] of entries) {
    const number = balance === null ? 0n : fixedPointOf(balance);
    if (number === undefined) return undefined;
    total += number;
  }
  return total;
}

/** Binary floats are rounded by every transfer, so totals may differ by this fraction of the balances. */
const floatTolerance = 1e-12;

/** Whether a balance is a float that needs more than 15 significant digits or 9 decimal places, as rounded ones do. */
const isRounded = (balance: Value): boolean =>
  typeof balance === 'number' &&
  !Number.isInteger(balance) &&
  (Number(balance.toPrecision(15)) !== balance || Number(balance.toFixed(9)) !== balance);

/** How far totals may differ, in fixed point. It is 0 unless some balance is a rounded float. */
function toleranceOf(reads: readonly Balances[]): bigint {
  if (!reads.some(({ entries }) => entries.some(([, balance]) => isRounded(balance)))) return 0n;
  let largest = 0;
  for (const { entries } of reads) {
    let size = 0;
    for (const [, balance] of entries)
      if (typeof balance === 'number' && !Number.isInteger(balance)) size += Math.abs(balance);
    largest = Math.max(largest, size);
  }
  return fixedPointOf(largest * floatTolerance)!;
}

const fixedPointToJson = (fixed: bigint): Json =>
  fixed % fixedPointOne === 0n ? toJson(exactInteger(fixed / fixedPointOne)) : formatFixedPoint(fixed);

const nameOf = (account: Value): string => (typeof account === 'string' ? account : valueKey(account));
