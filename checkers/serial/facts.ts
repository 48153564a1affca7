/** Puts changes into a form that does not depend on generated values, or on the order of fields and of array items. */

import { type DataRules, generatedTemplateOf, matcherOf, type Template, templateOf } from './generated-values.ts';
import type { Change, Json, Row } from './outcome.ts';

/** One occurrence of a generated id. `role` says where in its value it is. */
export interface Use {
  readonly role: string;
  readonly symbol: string;
}

/** Two values are equal if their texts are, and their uses are the same in some order. */
export interface Shape {
  readonly text: string;
  readonly uses: readonly Use[];
}

export type Cells = ReadonlyMap<string, Shape>;

export interface Fact extends Shape {
  readonly change: Change;
  readonly before: Cells | undefined;
  readonly after: Cells | undefined;
}

/** Receives the path and the template's text of each string and number. */
export type LeafObserver = (path: string, text: string) => void;

/** Deeper values count as equal. */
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

const shapeOfTemplate = ({ text, symbols }: Template): Shape => ({
  text: JSON.stringify(text),
  uses: symbols.map((symbol, index) => ({ role: String(index), symbol })),
});

/** Many ORMs store JSON in columns of text. */
function parsed(value: Json): Json {
  if (typeof value !== 'string' || !/^[[{]/.test(value)) return value;
  try {
    return JSON.parse(value);
  } catch {
    return value;
  }
}

class FactReader {
  readonly #rules: DataRules;
  readonly #isIgnored: (place: string) => boolean;
  readonly #observe: LeafObserver | undefined;
  /** The integer keys of the inserted rows. An application may take them from a block that it has reserved earlier. */
  readonly #newKeys = new Set<string>();

  constructor(rules: DataRules, observe: LeafObserver | undefined) {
    this.#rules = rules;
    this.#isIgnored = matcherOf(rules.ignored);
    this.#observe = observe;
  }

  read(changes: readonly Change[]): readonly Fact[] {
    for (const { table, after = {} } of changes.filter(({ before }) => before === undefined)) {
      for (const [column, value] of Object.entries(after))
        if (this.#rules.idColumns[`${table}.${column}`]?.isPrimaryKey) this.#newKeys.add(`${table} ${value}`);
    }
    return changes.filter(({ table }) => !this.#isIgnored(table)).flatMap((change) => this.#factOf(change) ?? []);
  }

  #factOf(change: Change): Fact | undefined {
    const before = change.before && this.#cellsOf(change.table, change.before);
    const after = change.after && this.#cellsOf(change.table, change.after);
    const sides = { before: shapeOfRow(before), after: shapeOfRow(after) };
    if (exactTextOf(sides.before) === exactTextOf(sides.after)) return undefined;
    const { text, uses } = combined('()', Object.entries(sides));
    return { change, before, after, text: change.table + text, uses };
  }

  #cellsOf(table: string, row: Row): Cells {
    const columns = Object.entries(row).filter(([column]) => !this.#isIgnored(`${table}.${column}`));
    return new Map(columns.map(([column, value]) => [column, this.#shapeOf(value, `${table}.${column}`, 0)]));
  }

  #shapeOf(stored: Json, path: string, depth: number): Shape {
    const value = depth > depthMax ? null : parsed(stored);
    if (value === null || typeof value === 'boolean') return { text: String(value), uses: [] };
    if (typeof value !== 'object') return shapeOfTemplate(this.#templateOf(String(value), path));
    if (Array.isArray(value)) {
      // A list is often sorted by a generated value, so an item is identified by its content instead of its position.
      const items = value.map((item) => this.#shapeOf(item, `${path}[]`, depth + 1));
      const ranks = new Map([...new Set(items.map(({ text }) => text))].sort().map((text, rank) => [text, rank]));
      return combined(
        '[]',
        items.map((item) => [String(ranks.get(item.text)), item]),
      );
    }
    const fields = Object.entries(value).map(([name, field]) => {
      const key = shapeOfTemplate(this.#templateOf(name, `${path}{}`));
      const { text, uses } = this.#shapeOf(field, `${path}.${key.text}`, depth + 1);
      return [key.text, { text, uses: [...key.uses, ...uses] }] as const;
    });
    return combined('{}', fields);
  }

  #templateOf(value: string, path: string): Template {
    const { nowMs, idColumns, generated } = this.#rules;
    const template = templateOf(value, nowMs);
    if (template.text === '<id>') return template;
    const key = `${idColumns[path]?.table} ${value}`;
    if (this.#newKeys.has(key)) return { text: '<id>', symbols: [key] };
    this.#observe?.(path, template.text);
    return generated.get(path)?.has(template.text) === false ? generatedTemplateOf(value) : template;
  }
}

/** Returns the items that are left if each of `others` cancels one with the same key. */
export function without<Item>(items: readonly Item[], others: readonly Item[], keyOf: (item: Item) => string): Item[] {
  const counts = new Map<string, number>();
  for (const key of others.map(keyOf)) counts.set(key, (counts.get(key) ?? 0) + 1);
  return items.filter((item) => {
    const key = keyOf(item);
    const count = counts.get(key) ?? 0;
    counts.set(key, count - 1);
    return count <= 0;
  });
}

/** Returns a fact for each change, except those that affect only times and ignored places. */
export function factsOf(changes: readonly Change[], rules: DataRules, observe?: LeafObserver): readonly Fact[] {
  const facts = new FactReader(rules, observe).read(changes);
  // In a table without a primary key, an update appears as a deletion and an insertion.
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
