/**
 * Parses and formats the faults of a schedule, such as `at 10 s isolate the leader` and `at 12.5 s kill n3`. Both
 * directions use the syntax in the fault's descriptor, so every fault round-trips.
 *
 * You can write `leader`, `primaries`, or `all` in place of a node name. It is resolved when the fault fires. The name
 * of a role stands for all of its nodes, and `service=leader` names a role even if a selector has the same name.
 *
 * An entry that ends with a trigger, as in `at 5 s kill triggered on log:became leader`, waits for it.
 */

import { nsPerS } from '../../history/time-units.ts';
import { SpecError } from '../diagnostics/bad-input.ts';
import { orList, unknownName } from '../diagnostics/did-you-mean.ts';
import { type Fault, type FaultName, type FieldSyntax, faultWording, type Link, type Unit } from '../spec/fault.ts';
import type { TestSpec } from '../spec/spec.ts';
import { nodeIdsOf } from '../spec/spec.ts';
import { problemOfFault } from '../spec/validate-fault.ts';
import { orUndefined } from '../support/or-undefined.ts';
import { bareName, namedNodesOf, type RoleNodes, rolePrefix } from '../systems/roles.ts';
import { isSelector, nodeSelectors } from './fault-selectors.ts';

export interface TimedFault {
  /** Nanoseconds since the run began. */
  readonly at: number;
  /** May contain selectors, as in `nodes: ['leader']`, which `resolveSelectors` resolves. */
  readonly fault: Fault;
  /** The trigger to wait for from `at` on. The selector `triggered` is the node that reaches it. */
  readonly trigger?: string;
  /** The number of visits of its I/O site that pass first. */
  readonly skip?: number | undefined;
}

export class ScheduleSyntaxError extends Error {
  override readonly name = 'ScheduleSyntaxError';
  /** The zero-based position of the error in the entry. */
  readonly offset: number;

  constructor(offset: number, message: string) {
    super(message);
    this.offset = offset;
  }
}

/** Parses the entries of a spec's schedule, and sorts them by time. Throws a `SpecError` that quotes an invalid one. */
export function readEntries<Entry extends { readonly at: number }>(
  texts: readonly string[],
  read: (text: string) => Entry,
): readonly Entry[] {
  const entries = texts.map((text) => {
    try {
      return read(text);
    } catch (error) {
      if (!(error instanceof ScheduleSyntaxError)) throw error;
      throw SpecError.invalidSchedule(`invalid schedule entry "${text}": ${error.message}`);
    }
  });
  // The sort is stable, so simultaneous entries keep their order.
  return entries.sort((a, b) => a.at - b.at);
}

/** The latest time in a schedule, in seconds. It equals the largest time limit. */
const secondsMax = 86_400;

/** Returns the accepted units with their scale factors. */
const unitsOf = (unit: Unit): Readonly<Record<string, number>> =>
  unit === 'ms' ? { ms: 1, s: 1000, min: 60_000 } : { [unit]: 1 };

/** The words that can begin a fault. `partition` is written as `cut` or `isolate`. */
const verbs: readonly string[] = [
  'isolate',
  'cut',
  ...Object.keys(faultWording).filter((name) => name !== 'partition'),
];

// Parsing.

interface Word {
  readonly text: string;
  readonly offset: number;
}

const unexpected = ({ text, offset }: Word, expected: string): ScheduleSyntaxError =>
  new ScheduleSyntaxError(offset, `expected ${expected}, got "${text}"`);

/** Words that are ignored, like commas, so that entries can read naturally. */
const fillers = new Set(['the', 'and']);

/** Returns a name for a node that cannot be mistaken for a selector. */
export const escapedNode = (id: string): string => (isSelector(id) ? rolePrefix + id : id);

/** The words that stand for nodes: node ids, roles, and selectors. */
class NodeNames {
  readonly nodeIds: readonly string[];
  readonly #nodes: ReadonlyMap<string, readonly string[]>;

  constructor(nodeIds: readonly string[], roles: readonly RoleNodes[], aliases: readonly string[]) {
    this.nodeIds = nodeIds.map(escapedNode);
    this.#nodes = new Map([...[...nodeIds, ...aliases].map((id) => [id, [id]] as const), ...namedNodesOf(roles)]);
  }

  has(text: string | undefined): boolean {
    return text !== undefined && (isSelector(text) || this.#nodes.has(bareName(text)));
  }

  /** Returns the nodes that a word names. A selector stays as it is. */
  read({ text, offset }: Word): readonly string[] {
    const nodes = isSelector(text) ? [text] : this.#nodes.get(bareName(text))?.map(escapedNode);
    if (nodes !== undefined) return nodes;
    throw new ScheduleSyntaxError(
      offset,
      unknownName('node', bareName(text), [...this.#nodes.keys(), ...nodeSelectors]),
    );
  }
}

const quotedText = /"(?:[^"\\]|\\.)*"/;
const quotedOrPlainWord = new RegExp(`${quotedText.source}|[^\\s,]+`, 'g');

class WordReader {
  readonly #words: readonly Word[];
  readonly #end: number;
  #next = 0;

  constructor(text: string, names: NodeNames) {
    // A unit may follow its number without a space, as in `10s`.
    this.#words = [...text.matchAll(quotedOrPlainWord)].flatMap(({ 0: word, index }) =>
      names.has(word)
        ? { text: word, offset: index }
        : [...word.matchAll(/[+-]?\.?\d[\d.]*(?=[a-z%]*$)|.+/gi)]
            .map((match) => ({ text: match[0], offset: index + match.index }))
            .filter((part) => !fillers.has(part.text)),
    );
    this.#end = text.trimEnd().length;
  }

  peek(ahead = 0): string | undefined {
    return this.#words[this.#next + ahead]?.text;
  }

  /** Returns the next word without consuming it, or an empty word at the end. */
  peekWord(): Word {
    return this.#words[this.#next] ?? { text: '', offset: this.#end };
  }

  take(expected: string): Word {
    const word = this.#words[this.#next];
    if (word === undefined) throw new ScheduleSyntaxError(this.#end, `expected ${expected}, got the end of the line`);
    this.#next++;
    return word;
  }

  expect(text: string, expected: string): void {
    if (!this.skip(text)) throw unexpected(this.take(expected), expected);
  }

  skip(text: string): boolean {
    const found = this.peek() === text;
    if (found) this.#next++;
    return found;
  }

  end(): void {
    const word = this.#words[this.#next];
    if (word !== undefined) throw unexpected(word, 'the end of the line');
  }
}

/** Whether an entry can end with this trigger: that of a server, or a single word. */
export const isTriggerName = (name: string): boolean => /^(?:(?:log|status|fsync|io):|[\w-]+$)/.test(name);

function splitAtTrigger(text: string, names: NodeNames): readonly [entry: string, trigger?: string] {
  const masked = text.replace(quotedText, (quoted) => '"'.repeat(quoted.length));
  const keyword = /\son\s+(?=(?:log|status|fsync|io):|[\w-]+\s*$)/.exec(masked);
  if (keyword === null) return [text];
  const trigger = text.slice(keyword.index + keyword[0].length);
  const areNodes = names.has('on') && names.has(trigger.trim());
  return areNodes ? [text] : [text.slice(0, keyword.index), trigger];
}

/**
 * Parses an entry such as `at 10 s kill n3`, in which `at` is optional. Throws `ScheduleSyntaxError` on a syntax error.
 *
 * @param aliases Further names of single nodes, which the caller resolves.
 */
export function readTimedFault(
  text: string,
  nodeIds: readonly string[],
  roles: readonly RoleNodes[] = [],
  aliases: readonly string[] = [],
): TimedFault {
  const names = new NodeNames(nodeIds, roles, aliases);
  const [entry, trigger] = splitAtTrigger(text, names);
  const skipClause = trigger === undefined ? null : /\sskip\s+(\d+)\s*$/.exec(entry);
  if (skipClause !== null && !trigger!.startsWith('io:'))
    throw new ScheduleSyntaxError(skipClause.index + 1, 'skip needs a trigger that begins with io:');
  const words = new WordReader(entry.slice(0, skipClause?.index), names);
  words.skip('at');
  const first = words.peekWord();
  const timeMs = readAmount(words, 'ms', 'a time, such as 10 s');
  if (timeMs < 0 || timeMs > secondsMax * 1000) {
    throw new ScheduleSyntaxError(first.offset, `expected a time from 0 to ${secondsMax} s, got ${first.text}`);
  }
  const fault = readFault(words, names);
  words.end();
  return {
    at: Math.round(timeMs * 1e6),
    fault,
    ...(trigger !== undefined && { trigger: trigger.trim() }),
    ...(skipClause !== null && { skip: Number(skipClause[1]) }),
  };
}

function readFault(words: WordReader, names: NodeNames): Fault {
  const verb = words.take('a fault, such as kill n1');
  if (verb.text === 'isolate') return partitionOf(readIsolated(words, names), names.nodeIds);
  if (verb.text === 'cut') return partitionOf(readCut(words, names), names.nodeIds);
  if (!verbs.includes(verb.text)) throw new ScheduleSyntaxError(verb.offset, unknownName('fault', verb.text, verbs));
  const f = verb.text as FaultName;
  const { syntax } = faultWording[f];
  const fields = syntax
    .map((part, index) => [part.field, readPart(part, words, names, keywordsOf(syntax.slice(index + 1)))] as const)
    .filter(([, value]) => value !== undefined);
  const fault = { f, ...Object.fromEntries(fields) } as Fault;
  const problem = problemOfFault(fault);
  if (problem !== undefined) throw new ScheduleSyntaxError(verb.offset, problem);
  return fault;
}

/** Returns the keywords with which these parts can begin. */
function keywordsOf([first, ...rest]: readonly FieldSyntax[]): readonly string[] {
  const word = first !== undefined && 'word' in first ? first.word : undefined;
  return word === undefined ? [] : [word, ...keywordsOf(rest)];
}

/** A keyword that has its value ends a list of nodes or links, even if a service has that name. */
function isAtKeyword(words: WordReader, names: NodeNames, keywords: readonly string[]): boolean {
  const value = words.peek(1);
  if (value === undefined || !keywords.includes(words.peek()!)) return false;
  return /^[\d.]+$/.test(value) || !(isLinks(value, names) || keywords.includes(value));
}

function readPart(part: FieldSyntax, words: WordReader, names: NodeNames, nextKeywords: readonly string[]): unknown {
  switch (part.is) {
    case 'nodes':
      return readNodes(words, names, nextKeywords);
    case 'name':
      return words.take(`the name of the ${part.field}`).text;
    case 'version?':
      return words.peek() === undefined ? undefined : readVersion(words);
    case 'version':
      return readVersion(words);
    case 'node':
      return readNode(words.take('a node'), names);
    case 'node?':
      return words.peek() === undefined ? undefined : readNode(words.take('a node'), names);
    case 'links':
      return readLinks(words, names, nextKeywords);
    case 'duration?':
      return words.skip(part.word) ? readAmount(words, 'ms', exampleOf('ms')) : undefined;
    case 'errno?':
      return words.skip(part.word) ? words.take('an error, such as EIO').text : undefined;
    case 'call':
      return readCall(words, part.word);
    case 'amounts':
      return readAmounts(words, part.unit, names);
    case 'amount': {
      const { word, unit, fallback } = part;
      if (fallback !== undefined && word !== undefined && words.peek() !== word) return fallback;
      if (word !== undefined) words.expect(word, `"${word}" and a number`);
      return readAmount(words, unit, exampleOf(unit));
    }
  }
}

const examples: Readonly<Record<Unit, string>> = {
  ms: '200 ms',
  '%': '30 %',
  'bit/s': '1000 bit/s',
  ppm: '+50000 ppm',
  bytes: '100 bytes',
  times: '10 times',
  '': '7',
};

const exampleOf = (unit: Unit): string => `a number, such as ${examples[unit]}`;

function readAmount(words: WordReader, unit: Unit, expected: string): number {
  const number = words.take(expected);
  const value = /^[+-]?(?:\d+\.?\d*|\.\d+)$/.test(number.text) ? Number(number.text) : Number.NaN;
  if (!Number.isFinite(value)) throw unexpected(number, expected);
  if (unit === '') return value;
  const factors = unitsOf(unit);
  const expectedUnit = `${orList(Object.keys(factors))} after ${number.text}`;
  const unitWord = words.take(expectedUnit);
  if (!Object.hasOwn(factors, unitWord.text)) throw unexpected(unitWord, expectedUnit);
  return value * factors[unitWord.text]!;
}

function readCall(words: WordReader, keyword: string): string {
  const expected = 'a system call in double quotes, such as "fsync /data"';
  words.expect(keyword, `"${keyword}" and ${expected}`);
  const word = words.take(expected);
  const call: unknown = orUndefined(() => JSON.parse(word.text), 'any');
  if (typeof call !== 'string' || call === '') throw unexpected(word, expected);
  return call;
}

function readNode(word: Word, names: NodeNames): string {
  const nodes = names.read(word);
  if (nodes.length === 1) return nodes[0]!;
  throw new ScheduleSyntaxError(word.offset, `expected one node, got "${word.text}": choose ${orList(nodes)}`);
}

function readNodes(words: WordReader, names: NodeNames, nextKeywords: readonly string[] = []): readonly string[] {
  const found = [...names.read(words.take('a node, such as n1 or leader'))];
  while (names.has(words.peek()) && !isAtKeyword(words, names, nextKeywords)) found.push(...names.read(words.take('')));
  return found;
}

/** Parses a clause such as `to version=3.6 image=db:3.6`. */
function readVersion(words: WordReader): string {
  const expected = '"to" and the new version, such as bug=none or version=3.6';
  words.expect('to', expected);
  const choices: string[] = [];
  do {
    const choice = words.take(expected);
    if (!/^[^=]+=./.test(choice.text)) throw unexpected(choice, expected);
    choices.push(choice.text);
  } while (words.peek() !== undefined);
  return choices.join(',');
}

function readAmounts(words: WordReader, unit: Unit, names: NodeNames): Readonly<Record<string, number>> {
  const amounts: Record<string, number> = {};
  do {
    const nodes = names.read(words.take('a node and a number'));
    const by = readAmount(words, unit, exampleOf(unit));
    for (const node of nodes) amounts[node] = by;
  } while (words.peek() !== undefined);
  return amounts;
}

/**
 * Splits a link into its ends. `n1-n2` and `n1:n2` mean both directions, `n1>n2` means one direction, and `n1` alone means
 * all of its links. Names may contain hyphens, so the first split into two known names wins.
 */
function splitLink(text: string, names: NodeNames): readonly [from: string, way: string, to: string] {
  if (names.has(text)) return [text, '-', 'all'];
  const splits = [...text.matchAll(/[>:]/.test(text) ? /[>:]/g : /-/g)].map(
    ({ 0: separator, index }) => [text.slice(0, index), separator, text.slice(index + 1)] as const,
  );
  return (
    splits.find(([from, , to]) => names.has(from) && names.has(to)) ??
    splits.findLast(([from]) => names.has(from)) ??
    splits[0] ?? [text, '-', 'all']
  );
}

function readLinks(words: WordReader, names: NodeNames, nextKeywords: readonly string[] = []): readonly Link[] {
  const found: Link[] = [];
  const expected = 'links, such as n1-n2, n1>n2, or n1';
  do {
    const { text, offset } = words.take(expected);
    const [first, separator, second] = splitLink(text, names);
    const isWellFormed = [first, second].every((end) => names.has(end) || /^[^>:]+$/.test(end));
    if (!isWellFormed) throw unexpected({ text, offset }, expected);
    const [firstSide, others] = [names.read({ text: first, offset }), names.read({ text: second, offset })];
    for (const from of firstSide) {
      for (const to of others.filter((other) => other !== from || isSelector(other))) {
        found.push({ from, to });
        if (separator !== '>') found.push({ from: to, to: from });
      }
    }
  } while (isLinks(words.peek(), names) && !isAtKeyword(words, names, nextKeywords));
  return found;
}

function isLinks(text: string | undefined, names: NodeNames): boolean {
  const [from, , to] = splitLink(text ?? '', names);
  return names.has(from) && names.has(to);
}

/** Parses the nodes of `isolate n1 n2`, which can reach only each other. */
function readIsolated(words: WordReader, names: NodeNames): readonly Link[] {
  const { offset } = words.peekWord();
  const isolated = readNodes(words, names);
  if (isolated.length === 1) return bothWays(isolated, ['all']);
  if (isolated.some(isSelector)) {
    throw unexpected({ text: isolated.join(' '), offset }, `node names or exactly one of ${orList(nodeSelectors)}`);
  }
  return bothWays(
    isolated,
    names.nodeIds.filter((node) => !isolated.includes(node)),
  );
}

/** Parses the arguments of `cut`: either two sides, as in `n1 n2 from n3 n4 n5`, or a list of links. */
function readCut(words: WordReader, names: NodeNames): readonly Link[] {
  const first = words.peek() ?? '';
  if (!names.has(first)) return readLinks(words, names);
  const firstSide = readNodes(words, names);
  words.expect('from', '"from" and the nodes on the other side');
  return bothWays(firstSide, readNodes(words, names));
}

const bothWays = (firstSide: readonly string[], others: readonly string[]): readonly Link[] =>
  firstSide.flatMap((a) =>
    others.flatMap((b) => [
      { from: b, to: a },
      { from: a, to: b },
    ]),
  );

/** Builds a partition from its links, inferring the shape and direction that the history records. */
function partitionOf(cut: readonly Link[], nodeIds: readonly string[]): Fault {
  const isBothWays = ({ from, to }: Link): boolean => cut.some((other) => other.from === to && other.to === from);
  const isIsolation = cut.every(({ from, to }) => from === 'all' || to === 'all') || sideOf(cut, nodeIds)?.length === 1;
  const shape = isIsolation ? 'one' : 'links';
  return { f: 'partition', shape, direction: cut.some(isBothWays) ? 'both' : 'from', cut };
}

// Formatting.

/** Formats a fault so that `readTimedFault` returns an equivalent one. */
export function writeTimedFault({ at, fault, trigger, skip }: TimedFault, nodeIds: readonly string[]): string {
  const waiting = trigger === undefined ? '' : `${skip ? ` skip ${skip}` : ''} on ${trigger}`;
  return `at ${secondsOf(at)} s ${writeFault(fault, nodeIds)}${waiting}`;
}

/**
 * Formats a fault that was injected. It contains no selectors, so nodes with the name of one are escaped.
 *
 * @param selectors the selectors to write in place of some nodes
 */
export function writeInjectedFault(
  timed: TimedFault,
  nodeIds: readonly string[],
  selectors: ReadonlyMap<string, string> = new Map(),
): string {
  const nameOf = (id: string): string => selectors.get(id) ?? escapedNode(id);
  const json = JSON.stringify(timed.fault).replace(/(?<!"(?:f|process|call)":)"([\w.:-]+)"/g, (text, word: string) =>
    nodeIds.includes(word) ? `"${nameOf(word)}"` : text,
  );
  return writeTimedFault({ ...timed, fault: JSON.parse(json) as Fault }, nodeIds.map(nameOf));
}

/** Formats nanoseconds as seconds, exactly and without trailing zeros. */
export const secondsOf = (ns: number): string => (ns / nsPerS).toFixed(9).replace(/\.?0+$/, '');

export function writeFault(fault: Fault, nodeIds: readonly string[]): string {
  if (fault.f === 'partition') return writePartition(fault.cut, nodeIds);
  const fields: Readonly<Record<string, unknown>> = fault;
  return [
    fault.f,
    ...faultWording[fault.f].syntax.flatMap((part) => writePart(part, fields[part.field], nodeIds)),
  ].join(' ');
}

function writePart(part: FieldSyntax, value: unknown, nodeIds: readonly string[]): readonly string[] {
  switch (part.is) {
    case 'nodes':
      return value as readonly string[];
    case 'name':
    case 'node':
      return [value as string];
    case 'version':
    case 'version?':
      return value === undefined ? [] : ['to', ...(value as string).split(',')];
    case 'node?':
      return value === undefined ? [] : [value as string];
    case 'links':
      return writeLinks(value as readonly Link[], nodeIds);
    case 'duration?':
      return value === undefined ? [] : [part.word, decimal(value as number), 'ms'];
    case 'errno?':
      return value === undefined ? [] : [part.word, value as string];
    case 'call':
      return [part.word, JSON.stringify(value)];
    case 'amounts':
      return Object.entries(value as Record<string, number>).map(
        ([node, by]) => `${node} ${by < 0 ? '' : '+'}${decimal(by)} ${part.unit}`,
      );
    case 'amount': {
      if (value === part.fallback) return [];
      return [part.word ?? '', decimal(value as number), part.unit].filter((word) => word !== '');
    }
  }
}

/** Formats a number without an exponent, with enough digits to round-trip. */
function decimal(value: number): string {
  const shortest = String(value);
  if (!shortest.includes('e')) return shortest;
  for (let digits = 0; digits <= 100; digits++) {
    const text = value.toFixed(digits);
    if (Number(text) === value) return text;
  }
  throw new Error(`${value} cannot be written without an exponent`);
}

function writeLinks(all: readonly Link[], nodeIds: readonly string[]): readonly string[] {
  const bothWaysSeparator = nodeIds.some((id) => id.includes('-')) ? ':' : '-';
  const hasLink = (from: string, to: string): boolean => all.some((link) => link.from === from && link.to === to);
  const written = new Set<string>();
  for (const { from, to } of all) {
    if (!hasLink(to, from)) written.add(`${from}>${to}`);
    else if (!written.has(to + bothWaysSeparator + from)) written.add(from + bothWaysSeparator + to);
  }
  return [...written];
}

function writePartition(cut: readonly Link[], nodeIds: readonly string[]): string {
  const [first, second, ...others] = cut;
  if (first?.from === 'all' && second?.to === 'all' && first.to === second.from && others.length === 0)
    return `isolate ${first.to}`;
  const side = sideOf(cut, nodeIds);
  if (side === undefined) return `cut ${writeLinks(cut, nodeIds).join(' ')}`;
  if (side.length === 1) return `isolate ${side[0]}`;
  return `cut ${side.join(' ')} from ${nodeIds.filter((node) => !side.includes(node)).join(' ')}`;
}

/** Returns the smaller side if the links split the cluster cleanly in two, in both directions. */
function sideOf(cut: readonly Link[], nodeIds: readonly string[]): readonly string[] | undefined {
  const reaches = (from: string, to: string): boolean =>
    from === to || !cut.some((link) => link.from === from && link.to === to);
  const [first = ''] = nodeIds;
  const side = nodeIds.filter((node) => reaches(first, node));
  const isCompleteSplit = nodeIds.every((from) =>
    nodeIds.every((to) => reaches(from, to) === (side.includes(from) === side.includes(to))),
  );
  if (!isCompleteSplit || side.length === nodeIds.length) return undefined;
  return side.length * 2 <= nodeIds.length ? side : nodeIds.filter((node) => !side.includes(node));
}

/** Parses the argument of `inject`. Throws a `ScheduleSyntaxError`. */
export const readInjected = (text: string, spec: TestSpec): Fault =>
  readTimedFault(`at 0 s ${text}`, nodeIdsOf(spec), spec.roles).fault;
