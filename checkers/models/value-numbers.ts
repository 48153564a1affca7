/** A numbering of values that can also number placeholders. */
import { Numbering } from '../../history/numbering.ts';
import { formatValue } from '../../history/value.ts';

/** A history may have one numbering for each of a million objects, so each must stay small. */
const smallMax = 16;

export class ValueNumbers extends Numbering {
  private descriptions: Record<number, string> | undefined;

  constructor() {
    super(smallMax);
  }

  get count(): number {
    return this.values.length;
  }

  /** Returns a new number that stands for no concrete value. */
  placeholder(description: string): number {
    this.descriptions ??= {};
    this.descriptions[this.count] = description;
    return this.values.push(null) - 1;
  }

  describe(number: number): string {
    return this.descriptions?.[number] ?? formatValue(this.values[number]!);
  }
}
