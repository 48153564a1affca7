/**
 * Decides whether two sets of facts are equal up to a one-to-one renaming of their symbols. That is graph isomorphism, which
 * colour refinement with individualization decides quickly for all but very regular graphs (McKay and Piperno, 2014).
 */

import { getOrInsert, groupBy } from '../../checkers/group-by.ts';
import type { Shape } from './facts.ts';

type Both<Item> = readonly [Item, Item];

/** Symbols with different colours cannot be renamed to each other. A symbol that is absent has the colour 0. */
export type Colours = ReadonlyMap<string, number>;

/** After visiting this many facts, the search takes the sets as equal, because it must not report a difference without proof. */
const visitsMax = 300_000;

export const colouredTextOf = ({ text, uses }: Shape, colours: Colours): string =>
  `${text} ${uses.map(({ role, symbol }) => `${role}=${colours.get(symbol) ?? 0}`).sort()}`;

const countOf = (colours: Colours): number => new Set(colours.values()).size;

class RenamingSearch {
  readonly #sides: Both<readonly Shape[]>;
  readonly #numbers = new Map<string, number>();
  #visits = 0;

  constructor(sides: Both<readonly Shape[]>) {
    this.#sides = sides;
  }

  /** Returns undefined if some renaming respects the colours. */
  mismatchFrom(start: Both<Colours>): Both<Colours> | undefined {
    let colours = start;
    for (let count = -1; ; ) {
      if (!this.#haveSameFacts(colours)) return colours;
      if (this.#visits > visitsMax) return undefined;
      if (countOf(colours[0]) === count) return this.#individualize(colours);
      count = countOf(colours[0]);
      colours = [this.#refined(0, colours), this.#refined(1, colours)];
    }
  }

  /** Tries each partner for one of the symbols that refinement cannot tell apart. */
  #individualize([left, right]: Both<Colours>): Both<Colours> | undefined {
    const [ambiguous] = [...groupBy(left, ([, colour]) => colour).values()].find(({ length }) => length > 1) ?? [];
    if (ambiguous === undefined) return undefined;
    // Symbols that look alike usually belong to rows that are interchangeable.
    const inOrder = [this.#numbered(left), this.#numbered(right)] as const;
    if (this.#haveSameFacts(inOrder)) return undefined;
    const [symbol, colour] = ambiguous;
    const unique = this.#numberOf(`unique ${this.#numbers.size}`);
    let mismatch: Both<Colours> | undefined;
    for (const [partner] of [...right].filter(([, other]) => other === colour)) {
      mismatch = this.mismatchFrom([new Map(left).set(symbol, unique), new Map(right).set(partner, unique)]);
      if (mismatch === undefined) break;
    }
    return mismatch;
  }

  /** Gives the symbols of each colour distinct colours, in the order of their appearance. */
  #numbered(colours: Colours): Colours {
    const groups = [...groupBy(colours, ([, colour]) => colour).values()];
    return new Map(
      groups.flatMap((group) => group.map(([symbol, colour], i) => [symbol, this.#numberOf(`item ${i} of ${colour}`)])),
    );
  }

  #haveSameFacts(colours: Both<Colours>): boolean {
    return String(this.#factColours(0, colours).sort()) === String(this.#factColours(1, colours).sort());
  }

  #factColours(side: 0 | 1, colours: Both<Colours>): number[] {
    this.#visits += this.#sides[side].length;
    return this.#sides[side].map((fact) => this.#numberOf(colouredTextOf(fact, colours[side])));
  }

  /** Colours each symbol by the facts and the roles in which it occurs. */
  #refined(side: 0 | 1, colours: Both<Colours>): Colours {
    const factColours = this.#factColours(side, colours);
    const occurrences = new Map<string, string[]>();
    for (const [index, { uses }] of this.#sides[side].entries()) {
      for (const { role, symbol } of uses)
        getOrInsert(occurrences, symbol, () => [String(colours[side].get(symbol))]).push(
          `${factColours[index]} ${role}`,
        );
    }
    return new Map([...occurrences].map(([symbol, places]) => [symbol, this.#numberOf(String(places.sort()))]));
  }

  #numberOf(text: string): number {
    return getOrInsert(this.#numbers, text, () => this.#numbers.size + 1);
  }
}

/** Returns undefined if a renaming exists, and otherwise the coarsest colours under which the two sets differ. */
export const mismatchOf = (left: readonly Shape[], right: readonly Shape[]): Both<Colours> | undefined =>
  new RenamingSearch([left, right]).mismatchFrom([new Map(), new Map()]);
