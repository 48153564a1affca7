/**
 * Validates a third-party client's result against its service. For example, a read must return a value in the shape
 * that the checkers expect. For an op without a result, such as a write, the history keeps the invocation's value.
 * Also reports the failure of a system's `setUp`.
 */

import { inspect, isDeepStrictEqual } from 'node:util';
import { SpecError } from '../../harness/diagnostics/bad-input.ts';
import { isRecord } from '../../harness/diagnostics/definition-checks.ts';
import { RuntimeFailed, SetUpFailed } from '../../harness/diagnostics/failures.ts';
import type { Test } from '../../harness/parts/test.ts';
import { isInformative } from '../../harness/results/log-tail.ts';
import { maskSecrets } from '../../harness/secrets/secrets.ts';
import type { Endpoint, ThirdPartySystem } from '../../harness/systems/server-definition.ts';
import { isUnexpectedReply } from '../../history/refusal.ts';
import type { KnownServiceName, Outcome, Service, ServiceName, ServiceOp } from '../../node-contract/service.ts';
import { isWatchResult } from '../../node-contract/services/watch.ts';
import { describeError, withTimeout } from '../with-timeout.ts';

/** The required shape of an `ok` op's value. */
interface ResultShape {
  /** Describes the shape in an error message. */
  readonly description: string;
  matches(value: unknown, op: ServiceOp): boolean;
}

/** Whether a value is plain JSON, which a history can store. */
const isJson = (value: unknown): boolean => {
  if (Array.isArray(value)) return value.every(isJson);
  if (typeof value === 'number') return Number.isFinite(value);
  // A history holds each integer in one form, so a bigint is valid only if a number cannot represent it.
  if (typeof value === 'bigint') return !Number.isSafeInteger(Number(value));
  if (!isRecord(value)) return value === null || typeof value === 'string' || typeof value === 'boolean';
  const prototype: unknown = Object.getPrototypeOf(value);
  return (prototype === Object.prototype || prototype === null) && Object.values(value).every(isJson);
};

const anyJson: ResultShape = { description: 'the result, if any', matches: () => true };
const valueOrNull: ResultShape = {
  description: 'the value that was read, or null',
  matches: (value) => value !== undefined,
};
const nonNull: ResultShape = { description: 'a value', matches: (value) => value !== undefined && value !== null };
const list: ResultShape = { description: 'a list', matches: Array.isArray };
const mapping: ResultShape = { description: 'an object', matches: isRecord };
const wholeNumber: ResultShape = { description: 'an integer', matches: Number.isInteger };
/** The shape of a record whose fields satisfy `matches`. */
const record = (description: string, matches: (value: Readonly<Record<string, unknown>>) => boolean): ResultShape => ({
  description,
  matches: (value) => isRecord(value) && matches(value),
});

const token = record('{ client, token } with an integer token', ({ token }) => Number.isInteger(token));
const sequencer = record('{ client, sequencer } with an integer sequencer', (value) =>
  Number.isInteger(value.sequencer),
);
const version = record(
  '{ client, sequencer, version, replaced }',
  ({ version, replaced }) => Number.isInteger(version) && replaced !== undefined,
);
const grantResult = record(
  '{ lease, ttlMs, handle } with a text as the handle',
  ({ lease, ttlMs, handle }) => Number.isInteger(lease) && typeof ttlMs === 'number' && typeof handle === 'string',
);
const decision = record('{ proposed, decided }', ({ decided }) => decided !== undefined && decided !== null);

const microOps: ResultShape = {
  description: 'the requested micro-ops, in order, with the result of each read',
  matches: (value, { value: argument }) => {
    const expected = argument as readonly (readonly unknown[])[];
    return (
      Array.isArray(value) &&
      value.length === expected.length &&
      value.every((microOp, index) => {
        const [f, key] = expected[index] as readonly unknown[];
        return Array.isArray(microOp) && microOp.length === 3 && microOp[0] === f && isDeepStrictEqual(microOp[1], key);
      })
    );
  },
};
const rowsResult: ResultShape = {
  description: 'a list of rows, or [key, rows] with one row for each that was requested',
  matches(value, { value: argument }) {
    if (!Array.isArray(value) || argument === null) return Array.isArray(value);
    const [, rows] = value as readonly unknown[];
    const [, expected] = argument as readonly [unknown, readonly unknown[]];
    return value.length === 2 && Array.isArray(rows) && rows.length === expected.length;
  },
};
const sendResult: ResultShape = {
  description: "[['send', key, [offset, message]]]",
  matches: (value) =>
    Array.isArray(value) && value.length === 1 && isPair(value[0]?.[2]) && Number.isInteger(value[0][2][0]),
};
const pollResult: ResultShape = {
  description: "[['poll', { key: [[offset, message], …] }]]",
  matches(value) {
    const messages = Array.isArray(value) && value.length === 1 ? value[0]?.[1] : undefined;
    return isRecord(messages) && Object.values(messages).every((each) => Array.isArray(each) && each.every(isPair));
  },
};
const streamTxnResult: ResultShape = {
  description: "[['poll', { key: [[offset, message], …] }], ['send', key, [offset, message]], …]",
  matches: (value) =>
    Array.isArray(value) &&
    pollResult.matches([value[0]], { f: 'poll', value }) &&
    value.slice(1).every((each) => sendResult.matches([each], { f: 'send', value })),
};
const siblingsResult: ResultShape = {
  description: '{ values, context } with a list of values',
  matches: (value) => isRecord(value) && Array.isArray(value.values) && value.context !== undefined,
};
const stateOfJob: ResultShape = {
  description: "{ state } of 'none', 'running', or 'failed', or { state: 'done', output } with a list of pairs",
  matches: (value) => isRecord(value) && Array.isArray(value.output) === (value.state === 'done'),
};
const vote: ResultShape = {
  description: '{ vote, decision }, with null for either if it is unknown',
  matches: (value) => isRecord(value) && value.vote !== undefined && value.decision !== undefined,
};

const watchResult = (description: string): ResultShape => ({
  description,
  matches: (value, { f, value: argument }) =>
    isRecord(value) && isWatchResult(f, value) && value.id === (argument as { readonly id?: number }).id,
});

const isPair = (value: unknown): boolean => Array.isArray(value) && value.length === 2;

/** The ops that have a result, by service. */
const resultShapes: Readonly<Record<KnownServiceName, Readonly<Record<string, ResultShape>>>> = {
  register: { read: valueOrNull },
  cache: { read: valueOrNull },
  txn: { txn: microOps },
  bank: { read: mapping },
  queue: { dequeue: valueOrNull },
  'work-queue': { dequeue: valueOrNull },
  set: { read: list },
  counter: { read: wholeNumber },
  lock: { acquire: token },
  fencing: { acquire: sequencer, store: version },
  'unique-ids': { generate: nonNull },
  rows: { add: mapping, read: rowsResult },
  log: { send: sendResult, poll: pollResult },
  stream: { send: sendResult, poll: pollResult, txn: streamTxnResult },
  file: { read: list },
  jobs: { result: stateOfJob },
  'atomic-commit': { inspect: vote },
  consensus: { propose: decision, learn: valueOrNull },
  siblings: { read: siblingsResult },
  watch: {
    change: watchResult('{ revision, changes }'),
    watch: watchResult('the argument with an integer revision added'),
    poll: watchResult('{ id, responses }'),
  },
  lease: { grant: grantResult, list },
  echo: { echo: valueOrNull },
  broadcast: { read: list },
};

const types: readonly unknown[] = ['ok', 'fail', 'info'];

/**
 * Validates a client's result and converts it to an outcome.
 *
 * @param name The system's name, for the error message.
 * @param errorOf Creates the error. Its argument describes the expected value, if only the value is wrong.
 * @throws SpecError if the result has the wrong shape
 */
export function outcomeOf(
  name: string,
  service: ServiceName,
  op: ServiceOp,
  answer: unknown,
  errorOf = (result?: string): SpecError => {
    const expected =
      result === undefined
        ? "{ type: 'ok', 'fail', or 'info', value }"
        : `{ type: 'ok', value } and a JSON value that is ${result}`;
    return SpecError.invalidDefinition(
      `a client of ${name} must resolve ${op.f} with ${expected}, but returned ${inspect(answer, { breakLength: Infinity, compact: true })}`,
    );
  },
): Outcome {
  if (!isRecord(answer) || !types.includes(answer.type)) throw errorOf();
  const { type, value, error, exchanges } = answer as unknown as Outcome;
  if (exchanges !== undefined && exchanges !== null && !(Array.isArray(exchanges) && exchanges.every(isExchange))) {
    throw SpecError.invalidDefinition(
      `a client of ${name} must give the exchanges of ${op.f} as an array of { request, reply } with two strings, but gave ${maskSecrets(inspect(exchanges, { breakLength: Infinity, compact: true }))}`,
    );
  }
  const common = { type, ...(exchanges && { exchanges }) };
  if (type !== 'ok')
    return {
      ...common,
      value: type === 'fail' && isUnexpectedReply(error) && isJson(value) ? value : op.value,
      ...(error === undefined ? {} : { error: isJson(error) ? error : describeError(error) }),
    };
  const serviceShapes: Readonly<Record<string, ResultShape>> | undefined = resultShapes[service as KnownServiceName];
  // The shapes of a custom service's results are unknown, so any JSON is accepted.
  if (serviceShapes === undefined && (value === undefined || isJson(value)))
    return { ...common, value: value ?? op.value };
  const result = serviceShapes === undefined ? anyJson : serviceShapes[op.f];
  if (result === undefined) return { ...common, value: op.value };
  if (isJson(value) && result.matches(value, op)) return { ...common, value };
  throw errorOf(result.description);
}

const isExchange = (each: unknown): boolean =>
  isRecord(each) && typeof each.request === 'string' && typeof each.reply === 'string';

/** Returns the name under which `outcomeOf` checks a service's results. */
export const checkedNameOf = ({ name, isCustom }: Pick<Service, 'name' | 'isCustom'>): ServiceName =>
  isCustom ? 'custom' : name;

const timeoutMs = 60_000;
const quotedLinesMax = 10;

/** Rejects with a SpecError if the target is described wrongly, and with a RuntimeFailed after any other failure or a timeout. */
export async function setUp(
  system: ThirdPartySystem,
  endpoints: readonly Endpoint[],
  { service, targetOptions }: Pick<Test, 'service' | 'targetOptions'>,
  logOf: (node: string) => readonly string[] = () => [],
): Promise<void> {
  const { setUpTimeoutMs = timeoutMs } = system;
  try {
    await withTimeout(setUpTimeoutMs, async () => {
      await system.setUp?.(endpoints, targetOptions);
      await system.setUpService?.(service.name, endpoints, targetOptions);
    });
  } catch (error) {
    if (error instanceof SetUpFailed)
      throw error.withLog(logOf(error.node).filter(isInformative).slice(-quotedLinesMax));
    if (error instanceof SpecError && error.code === 'invalid-definition') throw error;
    throw new RuntimeFailed(`could not set up ${system.name}: ${describeError(error)}`);
  }
}
