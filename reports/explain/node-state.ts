/** A node's description as a flat map from paths to short texts, so that any two states can be compared. */
import { getOrInsert } from '../../checkers/group-by.ts';
import { orUndefined } from '../../harness/support/or-undefined.ts';
import { truncate } from '../../history/display.ts';
import type { Description } from '../../node-contract/node.ts';

/** Values by path, such as `commitIndex` or `groups[1].role`. */
export type NodeState = ReadonlyMap<string, string>;

/** A value is undefined if its path does not exist. */
export interface FieldChange {
  readonly path: string;
  readonly from: string | undefined;
  readonly to: string | undefined;
}

/** The name under which the result of `appliedState` appears in paths. */
export const appliedName = 'applied';

/** Larger collections are represented by their size, and deeper or further fields are omitted. */
const itemsMax = 24;
const depthMax = 4;
const fieldsMax = 600;
const valueMax = 2000;

/**
 * Formats a message, a record, or a value like JSON without the quotes of field names, in at most `most` characters. To
 * fit, it first leaves out the deepest objects, then the ends of lists and strings, and only then the last fields.
 */
export function compactText(value: unknown, lengthMax: number): string {
  let text = '';
  for (let depth = 8; depth >= 2; depth--) {
    text = textToDepth(value, depth, lengthMax);
    if (text.length <= lengthMax) return text;
  }
  for (let items = lengthMax >> 2; items >= 1; items >>= 1) {
    text = textToDepth(value, 2, lengthMax, items);
    if (text.length <= lengthMax) return text;
  }
  return `${text.slice(0, lengthMax - 1)}…`;
}

/**
 * Stops soon after `most` characters. Lists do not count as a level, unless they are directly nested. Lists end after
 * `items` items, and strings after a proportional length.
 */
function textToDepth(value: unknown, depthMax: number, lengthMax: number, items = lengthMax): string {
  let text = '';
  const add = (item: unknown, depth: number, isInList: boolean): void => {
    if (typeof item !== 'object' || item === null) {
      text += typeof item === 'string' ? JSON.stringify(truncate(item, Math.min(lengthMax, 16 * items))) : String(item);
      return;
    }
    const isList = Symbol.iterator in item;
    text += isList ? '[' : '{';
    let count = 0;
    if (depth >= depthMax) text += '…';
    else {
      for (const each of isList ? (item as Iterable<unknown>) : Object.entries(item)) {
        if (text.length > lengthMax) return;
        const separator = count++ === 0 ? '' : ', ';
        if (isList && count > items) {
          text += ', …';
          break;
        }
        const [name, field] = isList ? [undefined, each] : (each as [string, unknown]);
        text += name === undefined ? separator : `${separator}${name}: `;
        add(field, isList && !isInList ? depth : depth + 1, isList);
      }
    }
    text += isList ? ']' : '}';
  };
  add(value, 0, true);
  return text;
}

const isScalar = (value: unknown): boolean => typeof value !== 'object' || value === null;

/** Reads descriptions. It asks for the applied state only when `progress` has changed. */
export class StateReader {
  readonly #applied = new WeakMap<object, { readonly progress: unknown; readonly state: unknown }>();
  readonly #getters = new Map<object | null, readonly string[]>();

  read(description: Description): NodeState {
    const state = new Map<string, string>();
    // Breadth first, so that the limit on fields drops the deepest ones.
    const queue: (readonly [string, object, number])[] = [['', description, 0]];
    for (const [prefix, object, depth] of queue) {
      for (const [name, value] of this.#fieldsOf(object)) {
        if (state.size >= fieldsMax) return state;
        const path = prefix === '' || name.startsWith('[') ? `${prefix}${name}` : `${prefix}.${name}`;
        if (value === undefined || typeof value === 'function') continue;
        const text = summaryOf(value, depth === depthMax);
        if (text === undefined) queue.push([path, value as object, name === appliedName ? 1 : depth + 1]);
        else state.set(path, text);
      }
    }
    return state;
  }

  *#fieldsOf(object: object): Iterable<readonly [string, unknown]> {
    if (object instanceof Map) {
      for (const [key, value] of object) yield [`[${compactText(key, 30)}]`, value];
    } else if (Symbol.iterator in object) {
      yield* Array.from(object as Iterable<unknown>, (value, i) => [`[${i}]`, value] as const);
    } else {
      const fields = object as Record<string, unknown>;
      for (const name of [...Object.keys(object), ...this.#gettersOf(Object.getPrototypeOf(object))]) {
        // A getter may throw in a state in which the invariants never call it.
        yield [name, orUndefined(() => fields[name], 'any')];
      }
      if (typeof fields.appliedState === 'function') yield [appliedName, this.#appliedOf(object as Description)];
    }
  }

  #appliedOf(description: Description): unknown {
    const { progress } = description;
    const cached = this.#applied.get(description);
    if (cached !== undefined && cached.progress === progress) return cached.state;
    const state = orUndefined(() => description.appliedState?.(), 'any');
    this.#applied.set(description, { progress, state });
    return state;
  }

  #gettersOf(prototype: object | null): readonly string[] {
    if (prototype === null || prototype === Object.prototype) return [];
    return getOrInsert(this.#getters, prototype, () => {
      const getters = Object.entries(Object.getOwnPropertyDescriptors(prototype)).filter(([, { get }]) => get);
      return [...getters.map(([name]) => name), ...this.#gettersOf(Object.getPrototypeOf(prototype))];
    });
  }
}

/** Returns the text of a value, or undefined if its parts should get paths of their own. */
function summaryOf(value: unknown, isDeepest: boolean): string | undefined {
  if (isScalar(value)) return typeof value === 'string' ? truncate(value, valueMax) : String(value);
  const { size, length = size } = value as { size?: unknown; length?: unknown };
  const isCollection = Symbol.iterator in (value as object);
  if (isCollection && !(typeof length === 'number' && length <= itemsMax)) return `${length ?? 'many'} items`;
  const isFlat = isCollection && !(value instanceof Map) && [...(value as Iterable<unknown>)].every(isScalar);
  return isFlat || isDeepest ? (orUndefined(() => compactText(value, valueMax), 'any') ?? '?') : undefined;
}

/** Returns the paths whose values differ, the shallowest first. */
export function changesBetween(before: NodeState, after: NodeState): readonly FieldChange[] {
  const changes: FieldChange[] = [];
  for (const [path, to] of after) if (before.get(path) !== to) changes.push({ path, from: before.get(path), to });
  for (const [path, from] of before) if (!after.has(path)) changes.push({ path, from, to: undefined });
  return changes;
}
