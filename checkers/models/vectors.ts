/** Interned integer vectors, used as the states of objects with many independent components. */
import { IntList } from './int-list.ts';
import { ABSENT, PairTable } from './pair-table.ts';

/** The id of the all-zero vector. */
export const ZEROS = 0;

/**
 * Hash-consed vectors: equal vectors have the same id. Each vector is a binary tree over its indexes and shares equal
 * subtrees with the others, so an update takes time and memory logarithmic in the length.
 */
export class Vectors {
  private readonly depth: number;
  private readonly lefts = new IntList();
  private readonly rights = new IntList();
  private readonly nodes = new PairTable();
  private count = 0;

  /** Creates a store for vectors of one fixed length. */
  constructor(length: number) {
    let depth = 1;
    while (2 ** depth < length) depth++;
    this.depth = depth;
    this.nodes.set(0, 0, this.node(0, 0));
  }

  /** The approximate memory in use, including the tables that are indexed by vector. */
  get bytes(): number {
    return 100 * this.count;
  }

  at(vector: number, index: number): number {
    let node = vector;
    for (let level = this.depth - 1; level >= 0 && node !== ZEROS; level--) {
      node = ((index >>> level) & 1) === 0 ? this.lefts.at(node) : this.rights.at(node);
    }
    return node;
  }

  /** Returns the vector with the non-negative integer `item` at `index`. */
  with(vector: number, index: number, item: number): number {
    return this.replaced(vector, this.depth - 1, index, item);
  }

  /** Visits the nonzero items in index order until `visit` returns false. */
  visit(vector: number, visit: (index: number, item: number) => boolean): void {
    this.visitNode(vector, this.depth, 0, visit);
  }

  private replaced(node: number, level: number, index: number, item: number): number {
    if (level < 0) return item;
    const left = this.lefts.at(node);
    const right = this.rights.at(node);
    return ((index >>> level) & 1) === 0
      ? this.node(this.replaced(left, level - 1, index, item), right)
      : this.node(left, this.replaced(right, level - 1, index, item));
  }

  private node(left: number, right: number): number {
    const known = this.nodes.get(left, right);
    if (known !== ABSENT) return known;
    const node = this.lefts.push(left);
    this.rights.push(right);
    this.count++;
    this.nodes.set(left, right, node);
    return node;
  }

  private visitNode(
    node: number,
    level: number,
    index: number,
    visit: (index: number, item: number) => boolean,
  ): boolean {
    if (node === ZEROS) return true;
    if (level === 0) return visit(index, node);
    return (
      this.visitNode(this.lefts.at(node), level - 1, index * 2, visit) &&
      this.visitNode(this.rights.at(node), level - 1, index * 2 + 1, visit)
    );
  }
}

/** Maps vector ids to consecutive state numbers in order of first use. ZEROS is state 0. */
export class VectorStates {
  private readonly vectors = new IntList();
  /** Each vector's state number plus 1. */
  private readonly states = new IntList();

  constructor() {
    this.of(ZEROS);
  }

  of(vector: number): number {
    const known = this.states.at(vector);
    if (known > 0) return known - 1;
    const state = this.vectors.push(vector);
    this.states.set(vector, state + 1);
    return state;
  }

  vector(state: number): number {
    return this.vectors.at(state);
  }
}
