/** Interns values as small integers, in order of first appearance. Values that are equal in EDN share an id. */
import { grownTo } from './typed-arrays.ts';
import { exactInteger, Keyword, type Value, valueKey } from './value.ts';

export class Numbering {
  /** The values, indexed by id. */
  readonly values: Value[] = [];
  private readonly smallMax: number;
  private small = new Int32Array(16);
  private readonly atoms = new Map<Value, number>();
  private readonly others = new Map<string, number>();

  /** Integers below `smallMax` index an array instead of a map, which is faster but takes up to `4 * smallMax` bytes. */
  constructor(smallMax = 1 << 24) {
    this.smallMax = smallMax;
  }

  /** Returns the value's id, assigning a new one if necessary. */
  of(value: Value): number {
    const known = this.find(value);
    if (known >= 0) return known;
    const number = this.values.push(value) - 1;
    if (isSmall(value, this.smallMax)) this.setSmall(value, number);
    else if (isAtom(value)) this.atoms.set(exactInteger(value), number);
    else this.others.set(valueKey(value), number);
    return number;
  }

  /** Returns the value's id, or -1 if it has none. */
  find(value: Value): number {
    if (isSmall(value, this.smallMax)) return value < this.small.length ? this.small[value]! - 1 : -1;
    return (isAtom(value) ? this.atoms.get(exactInteger(value)) : this.others.get(valueKey(value))) ?? -1;
  }

  private setSmall(value: number, number: number): void {
    if (value >= this.small.length) this.small = grownTo(this.small, value + 1);
    this.small[value] = number + 1;
  }
}

const isSmall = (value: Value, smallMax: number): value is number =>
  typeof value === 'number' && (value | 0) === value && value >= 0 && value < smallMax;

/** Whether a Map compares the value as EDN does. Keywords qualify because they are interned. */
const isAtom = (value: Value): boolean => value === null || typeof value !== 'object' || value instanceof Keyword;
