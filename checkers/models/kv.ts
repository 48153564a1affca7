/**
 * A key-value store with append, as in Porcupine's kv tests. Each key is an independent object that holds one string.
 */

import { withArticle } from '../../history/display.ts';
import { formatValue, type Value } from '../../history/value.ts';
import { firstWhere } from '../binary-search.ts';
import { getOrInsert } from '../group-by.ts';
import { ALWAYS, type Problem, UNCONSTRAINED } from './automaton.ts';
import { type Calls, CRASHED, RETURNED } from './calls.ts';
import { LastReturns, NEVER_OBSERVED } from './last-returns.ts';
import { KeyedStates, MemoizedAutomaton } from './memoized-automaton.ts';
import { type Model, ModelMismatch, unknownOp, type Words } from './model.ts';
import { spansOf } from './polynomial/spans.ts';
import { decideStrings } from './polynomial/strings.ts';
import { register } from './register.ts';
import { allRules, type Rules } from './search-rules.ts';

const fs: readonly string[] = ['get', 'put', 'append'];

/**
 * Creates a model with `get`, `put`, and `append`. A missing key holds the empty string, which a get may also return as
 * nil. A key with appends must hold strings. A key without appends can hold any value and is checked as a register.
 */
export function kv(): Model {
  const withoutAppends = register({ initial: '' });
  const isRegister = (calls: Calls): boolean => calls.f.every((f) => registerFs[f] !== undefined);
  return {
    name: 'kv',
    summary: 'A key-value store with get, put, and string append.',
    options: {},
    fs,
    words: kvWords,
    compile: (calls, rules = allRules) =>
      isRegister(calls) ? withoutAppends.compile(asRegister(calls), rules) : compile(calls, opsOf(calls), rules),
    decide: (calls) => (isRegister(calls) ? withoutAppends.decide!(asRegister(calls)) : decideStrings(calls)),
  };
}

const registerFs: Readonly<Record<string, string>> = { get: 'read', put: 'write' };

/** Translates gets and puts into register calls. */
const asRegister = (calls: Calls): Calls => ({
  ...calls,
  f: calls.f.map((f) => registerFs[f]!),
  input: calls.input.map((value) => value ?? ''),
  output: calls.output.map((value) => value ?? ''),
});

const GET = 0;
const PUT = 1;
const APPEND = 2;

interface KvOp {
  readonly kind: number;
  /** The string that was read, put, or appended. */
  readonly text: string;
}

interface KvOps {
  readonly ops: readonly KvOp[];
  /** Each call's op. Crashed gets and empty appends are UNCONSTRAINED. */
  readonly op: Int32Array;
}

function opsOf(calls: Calls): KvOps {
  const ops: KvOp[] = [];
  const numbers = [new Map<string, number>(), new Map<string, number>(), new Map<string, number>()] as const;
  const op = new Int32Array(calls.length).fill(UNCONSTRAINED);
  for (let call = 0; call < calls.length; call++) {
    const f = calls.f[call]!;
    const kind = fs.indexOf(f);
    if (kind < 0) throw unknownOp(calls, call, 'kv', fs);
    if (kind === GET && calls.fate[call] === CRASHED) continue;
    const text = kind === GET ? textOf(calls, call, calls.output[call] ?? '') : textOf(calls, call, calls.input[call]!);
    if (kind === APPEND && text === '') continue;
    op[call] = getOrInsert(numbers[kind]!, text, () => ops.push({ kind, text }) - 1);
  }
  return { ops, op };
}

function textOf({ invocation, f }: Calls, call: number, value: Value): string {
  if (typeof value === 'string') return value;
  const index = invocation[call]!;
  throw new ModelMismatch(index, `op ${index} is ${withArticle(f[call]!)} of ${formatValue(value)}; expected a string`);
}

function compile(calls: Calls, { ops, op }: KvOps, rules: Rules): Problem {
  const automaton = rules.mergeUnobserved ? observedAutomaton(ops) : plainAutomaton(ops);
  const matters = rules.dropUnobservable ? observableUntil(calls, ops, op) : new Int32Array(ops.length).fill(ALWAYS);
  return { automaton, op, matters, events: calls.events };
}

const flagsOf = (ops: readonly KvOp[]) => ({
  ops: ops.length,
  readOnly: (op: number) => ops[op]!.kind === GET,
  total: (op: number) => ops[op]!.kind !== GET,
  overwrites: (op: number) => ops[op]!.kind === PUT,
});

/** Builds an automaton whose states are the strings themselves. */
function plainAutomaton(ops: readonly KvOp[]): MemoizedAutomaton<string> {
  const successors = (state: string, op: number): readonly string[] => {
    const { kind, text } = ops[op]!;
    if (kind === GET) return state === text ? [state] : [];
    return [kind === PUT ? text : state + text];
  };
  return new MemoizedAutomaton(
    { ...flagsOf(ops), initial: '', successors, describe: (state) => formatValue(state) },
    new KeyedStates((state) => state),
  );
}

/** A prefix of the get results: the first `length` characters shared by the sorted results in the range [from, to). */
interface Prefix {
  readonly from: number;
  readonly to: number;
  readonly length: number;
}

/**
 * Builds an automaton whose states are prefixes of get results. All other strings merge into one state, because no get
 * can succeed on them until the next put. A step's cost depends on the length of its argument and the logarithm of the
 * number of gets, but not on the length of the stored string.
 */
function observedAutomaton(ops: readonly KvOp[]): MemoizedAutomaton<Prefix> {
  const results = ops.flatMap(({ kind, text }) => (kind === GET ? [text] : [])).sort(compareStrings);
  const extended = ({ from, to, length }: Prefix, text: string): Prefix => {
    const continuation = (i: number): string => results[i]!.slice(length, length + text.length);
    return {
      from: firstWhere(from, to, (i) => continuation(i) >= text),
      to: firstWhere(from, to, (i) => continuation(i) > text),
      length: length + text.length,
    };
  };
  const empty: Prefix = { from: 0, to: results.length, length: 0 };
  const isExact = ({ from, to, length }: Prefix, text: string): boolean =>
    from < to && length === text.length && results[from] === text;
  const successors = (state: Prefix, op: number): readonly Prefix[] => {
    const { kind, text } = ops[op]!;
    if (kind === GET) return isExact(state, text) ? [state] : [];
    return [extended(kind === PUT ? empty : state, text)];
  };
  return new MemoizedAutomaton<Prefix>(
    {
      ...flagsOf(ops),
      initial: empty,
      successors,
      describe: ({ from, to, length }) =>
        from < to ? formatValue(results[from]!.slice(0, length)) : length === 0 ? '""' : 'a string that no get returns',
    },
    // Assumes strings shorter than 2^29 characters and fewer than 2^24 gets.
    new KeyedStates(({ from, to, length }) => (from < to ? from * 2 ** 29 + length : -1)),
  );
}

/** Compares by UTF-16 code units, like `<`. */
const compareStrings = (one: string, other: string): number => (one < other ? -1 : one > other ? 1 : 0);

/** The maximum number of characters that `observableUntil` scans. After that, crashed ops are assumed to always matter. */
const scannedMax = 2 ** 28;

/**
 * Computes when each crashed op stops mattering: at the last return of a get whose result starts with the text of the
 * put, or contains the text of the append. If the op is linearized later or never observed, removing it changes the
 * string only until the next put, and no get reads it in between.
 */
function observableUntil(calls: Calls, ops: readonly KvOp[], op: Int32Array): Int32Array {
  const returns = spansOf(calls).returned;
  const lastGetReturn = new LastReturns(ops.length);
  const hasCrashed = new Uint8Array(ops.length);
  for (let call = 0; call < calls.length; call++) {
    const opId = op[call]!;
    if (opId === UNCONSTRAINED) continue;
    if (ops[opId]!.kind === GET) lastGetReturn.observe(opId, returns[call]!);
    else if (calls.fate[call] === CRASHED) hasCrashed[opId] = 1;
  }
  const gets = [...ops.keys()].filter((opId) => ops[opId]!.kind === GET);
  gets.sort((one, other) => lastGetReturn.of(other) - lastGetReturn.of(one));
  let scanned = 0;
  const lastGet = (observes: (results: string) => boolean): number => {
    for (const opId of gets) {
      const results = ops[opId]!.text;
      scanned += results.length;
      if (scanned > scannedMax) return ALWAYS;
      if (observes(results)) return lastGetReturn.of(opId);
    }
    return NEVER_OBSERVED;
  };
  return Int32Array.from(ops, ({ kind, text }, opId) => {
    if (hasCrashed[opId] === 0) return ALWAYS;
    return lastGet(kind === PUT ? (results) => results.startsWith(text) : (results) => results.includes(text));
  });
}

const kvWords: Words = {
  noun({ f, input, output, fate }, call) {
    if (f[call] !== 'get') return `${f[call]} of ${formatValue(input[call]!)}`;
    return fate[call] === RETURNED ? `get of ${formatValue(output[call]!)}` : 'get';
  },
  past({ f, input, output }, call) {
    if (f[call] === 'get') return `got ${formatValue(output[call]!)}`;
    return f[call] === 'put' ? `put ${formatValue(input[call]!)}` : `appended ${formatValue(input[call]!)}`;
  },
};
