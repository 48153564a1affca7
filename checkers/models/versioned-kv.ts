/**
 * The key-value store of MIT 6.5840 (2025, lab 2), in which a put names the version that it replaces. Each key is an
 * object of its own. A key that does not exist has version 0 and the empty value.
 *
 * | op              | input              | output                                           |
 * |-----------------|--------------------|--------------------------------------------------|
 * | `get-versioned` | nil                | `{value, version}`, `{value}`, or `"ErrNoKey"`   |
 * | `put-versioned` | `{value, version}` | `"OK"`, `"ErrVersion"`, `"ErrNoKey"`, `"ErrMaybe"` |
 *
 * As in the course's model, a put that returns `ErrMaybe` was executed once before it returned, and only its result is
 * unknown. Unlike that model, this one checks the version that a get returns, and accepts `ErrNoKey` from a put that
 * names a version of a missing key.
 */
import { fieldOf, formatValue, nameOf, type Value, valueKey } from '../../history/value.ts';
import { ALWAYS, type Problem, UNCONSTRAINED } from './automaton.ts';
import { type Calls, CRASHED } from './calls.ts';
import { KeyedStates, MemoizedAutomaton } from './memoized-automaton.ts';
import { type Model, ModelMismatch, unknownOp, type Words } from './model.ts';

const fs = ['get-versioned', 'put-versioned'];

interface Entry {
  /** The value as EDN. */
  readonly value: string;
  readonly version: number;
}

interface Op {
  readonly result: 'found' | 'OK' | 'ErrVersion' | 'ErrNoKey' | 'ErrMaybe';
  readonly value: string;
  /** The version that a put expects or a get found. Undefined if a get did not record it. */
  readonly version: number | undefined;
}

const missing: Entry = { value: '""', version: 0 };

export function versionedKv(): Model {
  return {
    name: 'versioned-kv',
    summary: 'Versioned keys whose puts must name the current version (MIT 6.5840).',
    options: {},
    fs,
    words,
    compile,
  };
}

function successors(state: Entry, { result, value, version }: Op): readonly Entry[] {
  const matches = state.version === version;
  switch (result) {
    case 'found':
      return state.value === value && (matches || version === undefined) ? [state] : [];
    case 'OK':
      return matches ? [{ value, version: state.version + 1 }] : [];
    case 'ErrMaybe':
      return [matches ? { value, version: state.version + 1 } : state];
    case 'ErrVersion':
      return matches ? [] : [state];
    case 'ErrNoKey':
      return state.version === 0 && !matches ? [state] : [];
  }
}

function compile(calls: Calls): Problem {
  const ops: Op[] = [];
  const op = Int32Array.from(calls.f, (_, call) => {
    const parsed = opOf(calls, call);
    return parsed === undefined ? UNCONSTRAINED : ops.push(parsed) - 1;
  });
  const automaton = new MemoizedAutomaton<Entry>(
    {
      initial: missing,
      ops: ops.length,
      successors: (state, opId) => successors(state, ops[opId]!),
      readOnly: (opId) => ops[opId]!.result !== 'OK' && ops[opId]!.result !== 'ErrMaybe',
      describe: (state) => (state.version === 0 ? 'nothing (version 0)' : describe(state)),
    },
    new KeyedStates<Entry>(describe),
  );
  return { automaton, op, matters: new Int32Array(ops.length).fill(ALWAYS), events: calls.events };
}

const describe = ({ value, version }: Pick<Op, 'value' | 'version'>): string =>
  version === undefined ? value : `${value} at version ${version}`;

/** Returns undefined for a get whose outcome is unknown. */
function opOf(calls: Calls, call: number): Op | undefined {
  const f = calls.f[call]!;
  if (!fs.includes(f)) throw unknownOp(calls, call, 'versioned-kv', fs);
  const [input, output] = [calls.input[call]!, calls.output[call]!];
  const refuse = (expected: string, found: Value): never => {
    throw new ModelMismatch(calls.invocation[call]!, `${f} expects ${expected}, but got ${formatValue(found, 40)}`);
  };
  const isCrashed = calls.fate[call] === CRASHED;
  if (f === 'get-versioned') {
    if (isCrashed) return undefined;
    if (nameOf(output) === 'ErrNoKey') return { result: 'found', ...missing };
    return { result: 'found', ...(entryOf(output) ?? refuse('the result {value, version} or ErrNoKey', output)) };
  }
  const entry = entryOf(input);
  if (entry?.version === undefined) return refuse('{value, version}', input);
  // A crashed put that does not match changes nothing, which is the same as not happening.
  const result = isCrashed ? 'OK' : nameOf(output);
  const isKnown = result === 'OK' || result === 'ErrVersion' || result === 'ErrNoKey' || result === 'ErrMaybe';
  return isKnown ? { result, ...entry } : refuse('the result OK, ErrVersion, ErrNoKey, or ErrMaybe', output);
}

function entryOf(fields: Value): Pick<Op, 'value' | 'version'> | undefined {
  const [value, version] = [fieldOf(fields, 'value'), fieldOf(fields, 'version')];
  const isVersion = version === undefined || typeof version === 'bigint' || Number.isInteger(version);
  if (value === undefined || !isVersion) return undefined;
  // A version beyond 2^53 never matches, so rounding it is harmless.
  return { value: valueKey(value), version: version === undefined ? undefined : Number(version) };
}

function describePut({ input }: Calls, call: number): string {
  return `${formatValue(fieldOf(input[call]!, 'value') ?? null, 40)} expecting version ${fieldOf(input[call]!, 'version')}`;
}

const words: Words = {
  noun: (calls, call) => (calls.f[call] === 'get-versioned' ? 'get' : `put of ${describePut(calls, call)}`),
  past(calls, call) {
    const output = calls.output[call]!;
    if (calls.f[call] === 'put-versioned') return `put ${describePut(calls, call)} and got ${nameOf(output)}`;
    const value = formatValue(fieldOf(output, 'value') ?? null, 40);
    return `got ${nameOf(output) ?? describe({ ...entryOf(output)!, value })}`;
  },
};
