/** Interns values as small integers, in order of first appearance. Values that are equal in EDN share an id. */
import { grownTo } from './typed-arrays.ts';
import { exactInteger, Keyword, type Value, valueKey } from './value.ts';

export class Numbering {
  /** The values, indexed by id. */
  readonly values: Value[] = [];
  private readonly smallMax: number;
  private smallIds = new Int32Array(16);
  private readonly scalarIds = new Map<Value, number>();
  private readonly compoundIds = new Map<string, number>();

  /** Integers below `smallMax` index an array instead of a map, which is faster but takes up to `4 * smallMax` bytes. */
  constructor(smallMax = 1 << 24) {
    this.smallMax = smallMax;
  }

  /** Returns the value's id, assigning a new one if necessary. */
  of(value: Value): number {
    const known = this.find(value);
    if (known >= 0) return known;
    const id = this.values.push(value) - 1;
    if (isSmall(value, this.smallMax)) this.setSmall(value, id);
    else if (isScalar(value)) this.scalarIds.set(exactInteger(value), id);
    else this.compoundIds.set(valueKey(value), id);
    return id;
  }

  /** Returns the value's id, or -1 if it has none. */
  find(value: Value): number {
    if (isSmall(value, this.smallMax)) return value < this.smallIds.length ? this.smallIds[value]! - 1 : -1;
    return (isScalar(value) ? this.scalarIds.get(exactInteger(value)) : this.compoundIds.get(valueKey(value))) ?? -1;
  }

  private setSmall(value: number, id: number): void {
    if (value >= this.smallIds.length) this.smallIds = grownTo(this.smallIds, value + 1);
    this.smallIds[value] = id + 1;
  }
}

const isSmall = (value: Value, smallMax: number): value is number =>
  typeof value === 'number' && (value | 0) === value && value >= 0 && value < smallMax;

/** Whether a Map compares the value as EDN does. Keywords qualify because they are interned. */
const isScalar = (value: Value): boolean => value === null || typeof value !== 'object' || value instanceof Keyword;
