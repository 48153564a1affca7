/** Puts changes into a form that does not depend on generated values, or on the order of fields. */

import { parseJson } from '../../application/values/exact-json.ts';
import { countEach, getOrInsert, groupBy } from '../../checkers/group-by.ts';
import type { Json } from '../../history/value.ts';
import { includesRow } from './background-rows.ts';
import { type DataRules, matcherOf } from './generated-values.ts';
import type { Change, Effects, Row, RunContext } from './outcome.ts';
import { withRecentResults } from './recent-results.ts';
import { type Template, templateOf, withoutGenerated } from './templates.ts';
import { groupsOf } from './times.ts';

/** One occurrence of a generated id. `role` says where in its value it is. */
export interface Use {
  readonly role: string;
  readonly symbol: string;
}

/** Two values are equal if their texts are, and their uses are the same in some order. */
export interface Shape {
  readonly text: string;
  readonly uses: readonly Use[];
  /** The fields of an object whose names are not generated. */
  readonly fields?: Cells;
}

export type Cells = ReadonlyMap<string, Shape>;

export interface Fact extends Shape {
  readonly change: Change;
  readonly before: Cells | undefined;
  readonly after: Cells | undefined;
}

/** A string, a number, or the name of a field. */
export interface Leaf {
  readonly path: string;
  readonly value: string;
  /** The value without its tokens, but with any other generated parts. */
  readonly template: Template;
  /** Whether it belongs to a row's state before its change. */
  readonly isFormer: boolean;
}

/** The results of `groupsOf` for each path. */
type TimeGroups = ReadonlyMap<string, ReadonlyMap<number, number>>;

/** Deeper values are compared as text. */
const depthMax = 64;

export const exactTextOf = ({ text, uses }: Shape): string =>
  `${text} ${uses.map(({ role, symbol }) => `${role}=${symbol}`).sort()}`;

function combined(brackets: string, parts: readonly (readonly [label: string, shape: Shape])[]): Shape {
  const texts = parts.map(([label, { text }]) => `${label}:${text}`).sort();
  const uses = parts.flatMap(([label, shape]) => shape.uses.map((use) => ({ ...use, role: `${label}/${use.role}` })));
  return { text: `${brackets[0]}${texts}${brackets[1]}`, uses };
}

export const shapeOfRow = (cells: Cells | undefined): Shape =>
  cells === undefined ? { text: '', uses: [] } : combined('{}', [...cells]);

/** Many ORMs store JSON in columns of text, and sessions often encode it in Base64. */
export function parsed(value: Json): Json {
  if (typeof value !== 'string' || !/^[[{]|^eyJ[\w+/=-]+$/.test(value)) return value;
  try {
    return parseJson(value.startsWith('eyJ') ? atob(value.replaceAll('-', '+').replaceAll('_', '/')) : value);
  } catch {
    return value;
  }
}

/** Reads the changes of one run. */
class FactReader {
  /** The leaves with times that follow the clock. */
  readonly times: readonly Leaf[];
  readonly leaves: Leaf[] = [];
  /** The paths of the arrays with several items. */
  readonly arrayPaths = new Set<string>();
  readonly #facts: readonly Fact[];
  /** The results of `factsWith`, by the groups of this run's times. */
  readonly #grouped = new Map<string, readonly Fact[]>();
  readonly #run: Effects;
  readonly #rules: DataRules;
  readonly #timeGroups: TimeGroups | undefined;
  readonly #isIgnored: (place: string) => boolean;
  /** The integer keys of the inserted rows. An application may take them from a block that it has reserved earlier. */
  readonly #newKeys = new Set<string>();
  #isFormer = false;

  constructor(run: Effects, rules: DataRules, timeGroups?: TimeGroups) {
    this.#run = run;
    this.#rules = rules;
    this.#timeGroups = timeGroups;
    this.#isIgnored = matcherOf(rules.ignored);
    for (const { table, after = {} } of run.changes.filter(({ before }) => before === undefined)) {
      for (const [column, value] of Object.entries(after))
        if (rules.idColumns[`${table}.${column}`]?.isPrimaryKey) this.#newKeys.add(`${table} ${value}`);
    }
    this.#facts = run.changes.flatMap((change) => this.#factOf(change) ?? []);
    this.times = this.leaves.filter(({ template }) => template.offsets.length > 0);
  }

  factsWith(groups: TimeGroups): readonly Fact[] {
    const own = this.times.map(({ path, template }) => template.offsets.map(([minMs]) => groups.get(path)?.get(minMs)));
    return getOrInsert(this.#grouped, String(own), () =>
      withoutUnchanged((own.length === 0 ? this : new FactReader(this.#run, this.#rules, groups)).#facts),
    );
  }

  #factOf(change: Change): Fact | undefined {
    const { table } = change;
    const background = this.#rules.background.filter((rows) => includesRow(rows, change));
    if (this.#isIgnored(table) || background.some(({ columns }) => columns === undefined)) return undefined;
    const isCompared = (column: string): boolean =>
      !this.#isIgnored(`${table}.${column}`) && !background.some(({ columns }) => columns?.includes(column));
    const cellsOf = (row: Row): Cells => {
      this.#isFormer = row === change.before;
      const cells = Object.entries(row).filter(([column]) => isCompared(column));
      return new Map(cells.map(([column, value]) => [column, this.#shapeOf(value, `${table}.${column}`, 0)]));
    };
    const [before, after] = [change.before && cellsOf(change.before), change.after && cellsOf(change.after)];
    const sides = { before: shapeOfRow(before), after: shapeOfRow(after) };
    if (exactTextOf(sides.before) === exactTextOf(sides.after)) return undefined;
    const { text, uses } = combined('()', Object.entries(sides));
    return { change, before, after, text: table + text, uses };
  }

  #shapeOf(stored: Json, path: string, depth: number): Shape {
    const value = depth > depthMax ? JSON.stringify(stored) : parsed(stored);
    if (value === null || typeof value === 'boolean') return { text: String(value), uses: [] };
    if (typeof value !== 'object') return this.#shapeOfTemplate(this.#templateOf(String(value), path), path);
    return Array.isArray(value)
      ? this.#shapeOfArray(value, path, depth)
      : this.#shapeOfObject(value as Row, path, depth);
  }

  #shapeOfArray(array: readonly Json[], path: string, depth: number): Shape {
    if (array.length > 1) this.arrayPaths.add(path);
    const items = array.map((item) => this.#shapeOf(item, `${path}[]`, depth + 1));
    if (!this.#rules.unordered.has(path))
      return combined(
        '[]',
        items.map((item, index) => [String(index), item]),
      );
    const ranks = new Map([...new Set(items.map(({ text }) => text))].sort().map((text, rank) => [text, rank]));
    return combined(
      '[]',
      items.map((item) => [String(ranks.get(item.text)), item]),
    );
  }

  #shapeOfObject(object: Row, path: string, depth: number): Shape {
    const fields = new Map<string, Shape>();
    const parts = Object.entries(object).map(([name, field]) => {
      const template = this.#templateOf(name, `${path}{}`);
      const key = this.#shapeOfTemplate(template, `${path}{}`);
      const shape = this.#shapeOf(field, `${path}.${JSON.stringify(template.text)}`, depth + 1);
      if (template.text === name) fields.set(name, shape);
      return [key.text, { text: shape.text, uses: [...key.uses, ...shape.uses] }] as const;
    });
    return { ...combined('{}', parts), fields };
  }

  #shapeOfTemplate({ text, symbols, offsets }: Template, path: string): Shape {
    const groups = offsets.map(([minMs]) => this.#timeGroups?.get(path)?.get(minMs));
    return {
      text: JSON.stringify(text) + groups.join(' '),
      uses: symbols.map((symbol, index) => ({ role: String(index), symbol })),
    };
  }

  #templateOf(value: string, path: string): Template {
    const template = templateOf(value, path, this.#rules, this.#run.context);
    const key = `${this.#rules.idColumns[path]?.table} ${value}`;
    const isId = template.text === '<id>';
    if (!isId && this.#newKeys.has(key)) return { text: '<id>', symbols: [key], offsets: [] };
    this.leaves.push({ path, value, template, isFormer: this.#isFormer });
    const generated = this.#rules.generated.get(path);
    return isId || generated === undefined ? template : withoutGenerated(template, value, generated);
  }
}

const recentReaderOf = withRecentResults(
  (changes: readonly Change[], context: RunContext, rules: DataRules) => new FactReader({ changes, context }, rules),
);

const readerOf = ({ changes, context }: Effects, rules: DataRules): FactReader =>
  recentReaderOf(changes, context, rules);

export const leavesOf = (run: Effects, rules: DataRules): readonly Leaf[] => readerOf(run, rules).leaves;

export const arrayPathsOf = (run: Effects, rules: DataRules): readonly string[] => [...readerOf(run, rules).arrayPaths];

/** Returns the items that are left if each of `others` cancels one with the same key. */
export function without<Item>(items: readonly Item[], others: readonly Item[], keyOf: (item: Item) => string): Item[] {
  const counts = countEach(others.map(keyOf));
  return items.filter((item) => {
    const key = keyOf(item);
    const count = counts.get(key) ?? 0;
    counts.set(key, count - 1);
    return count <= 0;
  });
}

/** In a table without a primary key, an update appears as a deletion and an insertion. */
function withoutUnchanged(facts: readonly Fact[]): readonly Fact[] {
  const inserted = facts.filter(({ before }) => before === undefined);
  const deleted = facts.filter(({ after }) => after === undefined);
  const contentOf = ({ change, before, after }: Fact): string =>
    change.table + exactTextOf(shapeOfRow(before ?? after));
  return [
    ...facts.filter(({ before, after }) => before !== undefined && after !== undefined),
    ...without(inserted, deleted, contentOf),
    ...without(deleted, inserted, contentOf),
  ];
}

/**
 * Returns a fact for each change of each run, except for changes that only renew a time or affect ignored data. Only facts from
 * one call can be compared, because their times are grouped together.
 */
export function factsOf(runs: readonly Effects[], rules: DataRules): readonly (readonly Fact[])[] {
  const readers = runs.map((run) => readerOf(run, rules));
  const times = readers.flatMap((reader) => reader.times);
  const groups: TimeGroups = new Map(
    [...groupBy(times, ({ path }) => path)].map(([path, leaves]) => [
      path,
      groupsOf(leaves.flatMap(({ template }) => template.offsets)),
    ]),
  );
  return readers.map((reader) => reader.factsWith(groups));
}
