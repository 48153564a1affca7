/**
 * Parses the holds of a schedule, such as `hold "UPDATE accounts" from app1 until "COMMIT" from app2 for 1 s`. They have no
 * time, so that they mean the same with every seed.
 */

import { SpecError } from '../diagnostics/bad-input.ts';
import { unknownName } from '../diagnostics/did-you-mean.ts';
import { holdTimeoutMsMax, type RequestMatch, scenarioSender } from '../scenarios/hold.ts';
import { capabilitiesOf } from '../spec/capabilities.ts';
import { nodeIdsOf, type TestSpec } from '../spec/spec.ts';
import { namedNodesOf } from '../systems/roles.ts';
import type { TestedSystem } from '../systems/target-kind.ts';
import { readEntries, ScheduleSyntaxError } from './fault-syntax.ts';

/** A hold that ends at the first of its conditions. It has at least one. */
export interface ScheduledHold {
  readonly match: RequestMatch;
  /** Another request, which must have been answered. */
  readonly until?: RequestMatch | undefined;
  readonly forMs?: number | undefined;
}

/** Returns the nodes that a match means by a name. Throws a SpecError if there are none. */
export function nodesOfEnd(end: 'from' | 'to', name: string, spec: TestSpec): readonly string[] {
  const nodeIds = nodeIdsOf(spec);
  const names = new Map<string, readonly string[]>([
    ...(spec.roles === undefined ? [['app', nodeIds] as const] : namedNodesOf(spec.roles)),
    ...nodeIds.map((id) => [id, [id]] as const),
  ]);
  if (end === 'from' && capabilitiesOf(spec.runtime).deterministic) names.set(scenarioSender, [scenarioSender]);
  const nodes = names.get(name);
  if (nodes !== undefined) return nodes;
  if (end === 'from' && name === scenarioSender) {
    throw SpecError.unsupported(
      `the ${spec.runtime} runtime cannot hold the scenario's own requests, because they pass no proxy: use --runtime sim`,
    );
  }
  throw SpecError.unknownName(unknownName('node', name, names.keys()));
}

const msPerUnit: Readonly<Record<string, number>> = { ms: 1, s: 1000, min: 60_000 };

class HoldReader {
  readonly #text: string;
  readonly #spec: TestSpec;
  #offset = 0;

  constructor(text: string, spec: TestSpec) {
    this.#text = text.trimEnd();
    this.#spec = spec;
  }

  read(): ScheduledHold {
    this.#expect(/^\s*hold\b/, '"hold"', String);
    const match = this.#match();
    const until = this.#skip('until') ? this.#match() : undefined;
    const forMs = this.#skip('for') ? this.#duration() : undefined;
    if (until === undefined && forMs === undefined) throw this.#unexpected('from, to, skip, until, or for');
    if (this.#rest !== '') throw this.#unexpected('the end of the line');
    return { match, until, forMs };
  }

  get #rest(): string {
    return this.#text.slice(this.#offset);
  }

  #match(): RequestMatch {
    const text = this.#expect(
      /^"(?!\s*")(?:\\.|[^"\\])+"|^\/((?:\\.|\[(?:\\.|[^\]\\])*\]|[^/\\[])+)\/([a-z]*)/,
      'a text in double quotes or a /pattern/',
      ([quoted, source, flags]) => (source === undefined ? (JSON.parse(quoted) as string) : new RegExp(source, flags)),
    );
    let match: RequestMatch = { text };
    for (;;) {
      const field = (['from', 'to', 'skip'] as const).find((word) => !(word in match) && this.#skip(word));
      if (field === undefined) return match;
      const value = field === 'skip' ? this.#expect(/^\d+(?!\S)/, 'a whole number', Number) : this.#node(field);
      match = { ...match, [field]: value };
    }
  }

  #node(end: 'from' | 'to'): string {
    return this.#expect(/^\S+/, 'a node', ([name]) => {
      nodesOfEnd(end, name, this.#spec);
      return name;
    });
  }

  #duration(): number {
    return this.#expect(/^(\d*\.?\d+)\s*(ms|s|min)\b/, 'a duration, such as 500 ms', ([text, amount, unit]) => {
      const durationMs = Number(amount) * msPerUnit[unit!]!;
      if (durationMs > holdTimeoutMsMax)
        throw new RangeError(`expected at most ${holdTimeoutMsMax / 1000} s, got ${text}`);
      return durationMs;
    });
  }

  #skip(word: string): boolean {
    const isNext = this.#rest.split(/\s/, 1)[0] === word;
    if (isNext) this.#advance(word.length);
    return isNext;
  }

  /** Consumes a token. An error of `convert` gets the token's position. */
  #expect<Value>(token: RegExp, expected: string, convert: (found: RegExpExecArray) => Value): Value {
    const found = token.exec(this.#rest);
    if (found === null) throw this.#unexpected(expected);
    try {
      const value = convert(found);
      this.#advance(found[0].length);
      return value;
    } catch (error) {
      throw new ScheduleSyntaxError(this.#offset, (error as Error).message);
    }
  }

  #advance(length: number): void {
    this.#offset = this.#text.length - this.#rest.slice(length).trimStart().length;
  }

  #unexpected(expected: string): ScheduleSyntaxError {
    const found = this.#rest === '' ? 'the end of the line' : `"${this.#rest.split(/\s/, 1)[0]}"`;
    return new ScheduleSyntaxError(this.#offset, `expected ${expected}, got ${found}`);
  }
}

/** Parses one entry. Throws a `ScheduleSyntaxError`. */
export const readHold = (text: string, spec: TestSpec): ScheduledHold => new HoldReader(text, spec).read();

/** Parses the holds of a test's schedule. Throws a SpecError if one is invalid, or if the target cannot have holds. */
export function scheduledHoldsOf(spec: TestSpec, system: TestedSystem): readonly ScheduledHold[] {
  const texts = spec.schedule?.holds ?? [];
  if (texts.length > 0 && system.kind !== 'server') {
    throw SpecError.unsupported(
      `ftest cannot hold the requests of ${system.name}, because it sees only those between servers that it starts: remove the holds from the schedule`,
    );
  }
  return readEntries(texts, (text) => ({ at: 0, hold: readHold(text, spec) })).map(({ hold }) => hold);
}

/** Formats a match as in a schedule. */
export function writeMatch({ text = /./, from, to, skip }: RequestMatch): string {
  const pattern = typeof text === 'string' ? JSON.stringify(text) : String(text);
  return [pattern, from && `from ${from}`, to && `to ${to}`, skip && `skip ${skip}`].filter(Boolean).join(' ');
}
