/**
 * Assertions that the system under test reports about itself, in the JSON Lines format of the Antithesis SDKs.
 *
 * @see https://antithesis.com/docs/using_antithesis/sdk/fallback/
 */
import type { Verdict } from '../../checkers/checker.ts';
import { displayTime } from '../../history/display.ts';
import { maskSecrets } from '../secrets/secrets.ts';
import { orUndefined } from '../support/or-undefined.ts';

/** The process that reported an assertion. */
export interface Origin {
  readonly node: string;
  /** The test command. Absent for a service. */
  readonly command?: string;
  /** A sentence about the event that led to the report, if that is known. */
  readonly explanation?: string;
}

type AssertionKind = 'always' | 'always-or-unreachable' | 'sometimes' | 'reachable' | 'unreachable';

/** The first violation of an assertion. */
export interface AssertionFailure extends Origin {
  /** When ftest read it, in nanoseconds since the run began. */
  readonly timeNs: number;
  /** The file and line. Absent if the SDK does not report them. */
  readonly location?: string;
  /** The assertion's details as JSON text, shortened if they are long. */
  readonly details?: string;
}

export interface Assertion {
  readonly message: string;
  readonly kind: AssertionKind;
  /** Whether it was evaluated. An SDK's catalog also lists assertions that were not. */
  readonly hit: boolean;
  /** Whether its condition was ever true. */
  readonly held: boolean;
  readonly failure?: AssertionFailure;
}

/** The Go SDK 0.9 reports this as violated whenever it is built without cgo. It says nothing about the system. */
const cgoNotice = 'Go application under test compiled with CGO enabled';

/** @internal */
export const detailsLengthMax = 2000;

/** The variable that enables `ftest/assert`. Its value is `stderr` or the path of a file. */
export const assertionsVariable = 'FTEST_ASSERTIONS';

export const assertionsToStderr: Readonly<Record<string, string>> = { [assertionsVariable]: 'stderr' };

/** The start of an assertion in a log. It may follow text that did not end its line. */
export const assertionPrefix = '{"antithesis_assert":';

export const isAssertionLine = (line: string): boolean => line.includes(assertionPrefix);

export class AssertionLog {
  /** Whether some process has reported that the system is ready for test commands. */
  isSetUp = false;
  readonly #byId = new Map<string, Assertion>();

  get assertions(): readonly Assertion[] {
    return [...this.#byId.values()];
  }

  /** Records one line, and returns whether it is an assertion. A repeated line has no effect. */
  add(line: string, origin: Origin, timeNs: number): boolean {
    if (!/antithesis_(?:assert|setup)/.test(line)) return false;
    const { antithesis_setup: setup, antithesis_assert: record } = parse(line);
    if ((typeof setup === 'string' ? setup : setup?.status) === 'complete') this.isSetUp = true;
    const kind = record && kindOf(record);
    if (!record || !kind || typeof record.message !== 'string' || record.message.startsWith(cgoNotice)) return false;
    const { message, hit = false, condition = false } = record;
    const id = `${kind} ${record.id ?? message}`;
    const previous = this.#byId.get(id);
    const isViolated = hit && (kind === 'unreachable' || (kind.startsWith('always') && !condition));
    const failure = previous?.failure ?? (isViolated ? { ...origin, timeNs, ...evidenceOf(record) } : undefined);
    this.#byId.set(id, {
      message,
      kind,
      hit: previous?.hit || hit,
      held: previous?.held || (hit && condition),
      ...(failure && { failure }),
    });
    return true;
  }
}

interface SdkRecord {
  readonly id?: string;
  readonly message?: unknown;
  readonly assert_type?: string;
  readonly must_hit?: boolean;
  readonly hit?: boolean;
  readonly condition?: boolean;
  readonly location?: { readonly file?: string; readonly begin_line?: number } | null;
  readonly details?: unknown;
}

interface SdkLine {
  /** The TypeScript SDK writes only the status. */
  readonly antithesis_setup?: { readonly status?: string } | string | null;
  readonly antithesis_assert?: SdkRecord | null;
}

function parse(line: string): SdkLine {
  // Python writes NaN and Infinity, which JSON lacks. Dropping such a line could hide a violation.
  const quoted = (): string =>
    line.replace(/"(?:[^"\\]|\\.)*"|(NaN|-?Infinity)/g, (all, word) => (word ? `"${word}"` : all));
  return orUndefined(() => JSON.parse(line)) ?? orUndefined(() => JSON.parse(quoted())) ?? {};
}

function kindOf({ assert_type: type, must_hit: mustHit = true }: SdkRecord): AssertionKind | undefined {
  if (type === 'always') return mustHit ? 'always' : 'always-or-unreachable';
  if (type === 'reachability') return mustHit ? 'reachable' : 'unreachable';
  return type === 'sometimes' ? type : undefined;
}

function evidenceOf({ location, details }: SdkRecord): Pick<AssertionFailure, 'location' | 'details'> {
  const text = maskSecrets(JSON.stringify(details ?? {}));
  return {
    ...(location?.file && { location: `${location.file}${location.begin_line ? `:${location.begin_line}` : ''}` }),
    ...(text !== '{}' && { details: text.length > detailsLengthMax ? `${text.slice(0, detailsLengthMax)}…` : text }),
  };
}

/** Returns whether each assertion that a thorough test must reach, or must see hold, was covered. */
export const coverageOf = (
  assertions: readonly Assertion[],
): readonly (readonly [name: string, isReached: boolean])[] =>
  assertions
    .filter(({ kind }) => kind === 'always' || kind === 'sometimes' || kind === 'reachable')
    .map(({ message, kind, hit, held }) => [`${kind} "${message}"`, kind === 'sometimes' ? held : hit]);

export interface AssertionsVerdict extends Verdict {
  /** The number of distinct assertions that were evaluated. */
  readonly evaluated: number;
  /** The violated assertions, the earliest first. */
  readonly violated: readonly (AssertionFailure & Pick<Assertion, 'message' | 'kind'>)[];
}

/** A false Always and a reached Unreachable are violations. An unmet Sometimes is only a gap in coverage. */
export function checkAssertions(assertions: readonly Assertion[]): AssertionsVerdict {
  const violated = assertions
    .flatMap(({ message, kind, failure }) => (failure === undefined ? [] : { message, kind, ...failure }))
    .sort((a, b) => a.timeNs - b.timeNs);
  const evaluated = assertions.filter(({ hit }) => hit).length;
  if (violated.length === 0) return { valid: true, evaluated, violated };
  return { valid: false, reason: violated.map(describeViolation).join('; '), evaluated, violated };
}

export function describeViolation(violation: AssertionsVerdict['violated'][number]): string {
  const { message, kind, node, command, timeNs, location, details } = violation;
  const what = kind === 'unreachable' ? 'was reached' : 'was false';
  const where = `${command === undefined ? '' : `in ${command} `}on ${node}${location ? ` (${location})` : ''}`;
  return `"${message}" ${what} at ${displayTime(timeNs)} ${where}${details ? `, with ${details}` : ''}`;
}
