/** Decides which parts of a statement are left out. The syntax tree says what each part is, and where it starts. */

import type { ColumnRef, InsertStmt, Node, ParseResult, RangeVar, ResTarget, SelectStmt } from 'libpg-query';
import { getOrInsert } from '../../checkers/group-by.ts';
import type { Range, SqlOutline } from './sql-outline.ts';

/** Values that seldom explain anything. */
const routineValue = /^(?:default|null|current_timestamp|now\(\)|'(?:|\{\}|\[\]|\d{4}-\d\d-\d\d[T ].*)')$/i;
const joinWord = /^(?:left|right|full|inner|cross|natural|outer|join)$/;
const listItemsKept = 2;
const assignmentsMax = 20;
/** Written values are often the evidence, so they may take this many times the desired length. */
const assignmentsOverflow = 1.4;

/** Groups the objects in a tree by their type, or by the field that holds them if that has only one type. */
function nodesOf(tree: ParseResult): ReadonlyMap<string, readonly object[]> {
  const nodes = new Map<string, object[]>();
  const queue: object[] = [tree];
  for (const parent of queue) {
    for (const [name, child] of Object.entries(parent)) {
      if (typeof child !== 'object' || child === null) continue;
      queue.push(child);
      if (!Array.isArray(parent)) getOrInsert(nodes, name, () => []).push(child);
    }
  }
  return nodes;
}

const targetsOf = (list: readonly Node[] = []): readonly ResTarget[] =>
  list.flatMap((node) => ('ResTarget' in node ? node.ResTarget : []));

/** A function may take a lock, and a subquery has a condition. */
const isPlain = ({ val }: ResTarget): boolean => !/"(?:FuncCall|SubLink)":/.test(JSON.stringify(val));

/** A column that an INSERT or an UPDATE writes, with the ranges that are left out together. */
interface Assignment {
  readonly ranges: readonly Range[];
  readonly value: Range;
}

export class SqlOmissions {
  readonly #outline: SqlOutline;
  readonly #nodes: ReadonlyMap<string, readonly object[]>;

  constructor(outline: SqlOutline, tree: ParseResult) {
    this.#outline = outline;
    this.#nodes = nodesOf(tree);
  }

  /** Leaves out the least important parts first. The main table, the condition, and locks stay even if it never fits. */
  shortenTo(length: number, keptColumns: readonly string[]): void {
    const stages = [
      () => this.#dropNotation(),
      () => this.#omitResultColumns(),
      () => this.#omitEndsOfLists(),
      () => this.#omitOrder(),
      () => this.#omitJoins(),
      () => this.#omitAssignments(assignmentsOverflow * length, keptColumns),
    ];
    for (const stage of stages) if (this.#outline.textOf().length > length) stage();
  }

  #all<Type>(...names: readonly string[]): readonly Type[] {
    return names.flatMap((name) => this.#nodes.get(name) ?? []) as Type[];
  }

  #positionsOf(first: string, second?: string): readonly number[] {
    const { words } = this.#outline;
    return [...words.keys()].filter(
      (at) => words[at] === first && !/^(?:\.|as)$/.test(words[at - 1] ?? '') && (!second || words[at + 1] === second),
    );
  }

  #dropNotation(): void {
    const outline = this.#outline;
    for (const at of [...this.#positionsOf('public', '.'), ...this.#positionsOf('"public"', '.')])
      outline.drop([at, at + 2]);
    for (const at of this.#positionsOf(':', ':')) {
      const isWholeType = outline.endsItem(at + 3) || outline.words[at + 3] === 'and';
      if (/^[$']/.test(outline.words[at - 1]!) && isWholeType) outline.drop([at, at + 3]);
    }
    this.#dropQualifiers();
    for (const at of this.#positionsOf('where')) this.#dropParentheses(at + 1);
  }

  /** Columns need no qualifier if there is only one table. */
  #dropQualifiers(): void {
    const outline = this.#outline;
    const [table, ...others] = this.#all<RangeVar>('RangeVar', 'relation', 'RangeSubselect', 'RangeFunction');
    if (table?.relname === undefined || others.length > 0) return;
    const name = table.alias?.aliasname ?? table.relname;
    for (const column of this.#all<ColumnRef>('ColumnRef')) {
      const { fields = [] } = column;
      const [start, qualifier] = [outline.startOf(column), fields.at(-2)];
      if (qualifier && 'String' in qualifier && qualifier.String.sval === name)
        outline.drop([start, start + 2 * (fields.length - 1)]);
    }
    const aliasAt = outline.startOf(table) + (table.schemaname === undefined ? 1 : 3);
    if (table.alias !== undefined) outline.drop([aliasAt, aliasAt + (outline.words[aliasAt] === 'as' ? 2 : 1)]);
  }

  /** Drops the parentheses around each operand of AND, unless it has an OR or is a subquery. */
  #dropParentheses(start: number): void {
    const outline = this.#outline;
    const { words } = outline;
    for (const at of outline.itemFrom(start)) {
      const end = outline.after(at);
      const isOperand = (at === start || words[at - 1] === 'and') && (outline.endsItem(end) || words[end] === 'and');
      if (words[at] !== '(' || !isOperand) continue;
      if ([...outline.itemFrom(at + 1)].some((inner) => /^(?:or|select|with)$/.test(words[inner]!))) continue;
      outline.drop([at, at + 1]);
      outline.drop([end - 1, end]);
      this.#dropParentheses(at + 1);
    }
  }

  #omitResultColumns(): void {
    const outline = this.#outline;
    for (const { targetList, fromClause } of this.#all<SelectStmt>('SelectStmt', 'larg', 'rarg')) {
      const targets = fromClause === undefined ? [] : targetsOf(targetList);
      for (const target of targets.filter(isPlain)) {
        const [start, end] = outline.itemAt(outline.startOf(target));
        if (targets.length > 1 || end > start + 1) outline.omit([start, end]);
      }
    }
    for (const at of this.#positionsOf('returning')) outline.omit([at, outline.listAt(at + 1).at(-1)![1]]);
  }

  #omitEndsOfLists(): void {
    const outline = this.#outline;
    for (const at of this.#positionsOf('values', '(')) {
      for (const row of outline.listAt(at + 1).slice(1)) outline.omit(row);
    }
    for (const at of this.#positionsOf('in', '(')) {
      if (/^(?:select|with)$/.test(outline.words[at + 2]!)) continue;
      for (const item of outline.listAt(at + 2).slice(listItemsKept)) outline.omit(item);
    }
  }

  #omitOrder(): void {
    for (const at of [...this.#positionsOf('order', 'by'), ...this.#positionsOf('group', 'by')])
      this.#outline.omit([at, this.#outline.listAt(at + 2).at(-1)![1]]);
  }

  /** An inner join keeps its table, because it filters the rows. ORMs use left joins to load related ones. */
  #omitJoins(): void {
    const outline = this.#outline;
    const { words } = outline;
    for (const at of this.#positionsOf('join')) {
      const rest = [...outline.itemFrom(at + 1)];
      const end = rest.find((each) => joinWord.test(words[each]!)) ?? outline.itemAt(at + 1)[1];
      const kindAt = at - (words[at - 1] === 'outer' ? 2 : 1);
      const start = words[kindAt] === 'left' ? kindAt : (rest.find((each) => words[each] === 'on') ?? end);
      if (!words.slice(start, end).some((word) => word === 'for' || word === 'lock')) outline.omit([start, end]);
    }
  }

  #insertedColumns({ cols }: InsertStmt): readonly Assignment[] {
    const outline = this.#outline;
    const names = targetsOf(cols).map((column) => outline.itemAt(outline.startOf(column)));
    const end = names.at(-1)?.[1] ?? 0;
    const values = outline.words[end + 1] === 'values' ? outline.listAt(end + 3) : [];
    return values.length === names.length ? values.map((value, i) => ({ ranges: [names[i]!, value], value })) : [];
  }

  #updatedColumns({ targetList }: { readonly targetList?: Node[] }): readonly Assignment[] {
    return targetsOf(targetList)
      .filter(({ val }) => !/"(?:MultiAssignRef|lockingClause)":/.test(JSON.stringify(val)))
      .map((target) => this.#outline.itemAt(this.#outline.startOf(target)))
      .map(([start, end]) => ({ ranges: [[start, end]], value: [start + 2, end] }));
  }

  /** Leaves out routine values, and then the last ones. Each list keeps at least one. */
  #omitAssignments(lengthMax: number, keptColumns: readonly string[]): void {
    const outline = this.#outline;
    const lists = [
      ...this.#all<object>('UpdateStmt', 'onConflictClause').map((node) => this.#updatedColumns(node)),
      ...this.#all<InsertStmt>('InsertStmt').map((node) => this.#insertedColumns(node)),
    ];
    const isRoutine = ({ value }: Assignment): boolean => routineValue.test(outline.textOf(value));
    const omit = ({ ranges }: Assignment): void => {
      for (const range of ranges) outline.omit(range);
    };
    const optional = lists.flatMap((list) => {
      const byColumn = new Map(list.map((each) => [outline.textOf(each.ranges[0]).split(/[ =]/)[0], each]));
      const [wanted] = keptColumns.flatMap((column) => byColumn.get(column) ?? []);
      const kept = wanted ?? list.find((each) => !isRoutine(each)) ?? list[0];
      return list.filter((each) => each !== kept);
    });
    const others = optional.filter((each) => !isRoutine(each));
    optional.filter(isRoutine).forEach(omit);
    // Checking after each of very many would take quadratic time.
    others.splice(assignmentsMax).forEach(omit);
    while (others.length > 0 && outline.textOf().length > lengthMax) omit(others.pop()!);
  }
}
