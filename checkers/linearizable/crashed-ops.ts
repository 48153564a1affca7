/**
 * The crashed ops that a search has encountered, grouped into classes of equal ops, and their use by configurations.
 */
import type { Automaton } from '../models/automaton.ts';
import type { ConfigurationList } from './configurations.ts';
import { Usages } from './usages.ts';

/** The size at which the usage table is rebuilt. */
const usagesMax = 1 << 12;

export interface CrashedSnapshot {
  readonly sizes: readonly number[];
  readonly base: readonly number[];
  readonly observable: readonly number[];
  readonly usages: Usages;
}

export class CrashedOps {
  /** Each class's op, and its calls in invocation order. */
  readonly op: number[] = [];
  readonly calls: number[][] = [];
  /** The number of ops per class that every configuration has used. A configuration's usage is relative to this. */
  base: number[] = [];
  /** The classes whose effects can still be observed. */
  observable: number[] = [];
  usages = new Usages();
  private classOf = new Int32Array(0);
  private nextExpiry = 0;

  begin(ops: number): void {
    if (this.classOf.length < ops) this.classOf = new Int32Array(ops * 2);
    this.classOf.fill(-1, 0, ops);
    this.op.length = 0;
    this.calls.length = 0;
    this.base.length = 0;
    this.observable.length = 0;
    this.nextExpiry = 0;
    if (this.usages.size > 1) this.usages = new Usages();
  }

  add(automaton: Automaton, call: number, op: number): void {
    if (automaton.readOnly(op)) return;
    let index = this.classOf[op]!;
    if (index < 0) {
      index = this.op.push(op) - 1;
      this.classOf[op] = index;
      this.calls.push([]);
      this.base.push(0);
      this.observable.push(index);
    }
    this.calls[index]!.push(call);
  }

  /** Drops ops whose effect no later call can observe. Runs only periodically, to amortize the cost. */
  expire(matters: Int32Array, position: number): void {
    if (position < this.nextExpiry) return;
    const { observable, op } = this;
    this.nextExpiry = position + observable.length;
    let kept = 0;
    for (let i = 0; i < observable.length; i++) {
      const index = observable[i]!;
      if (matters[op[index]!]! >= position) observable[kept++] = index;
    }
    observable.length = kept;
  }

  /** Returns how many ops of a class a configuration has used. */
  used(usage: number, index: number): number {
    return this.base[index]! + this.usages.countOf(usage, index);
  }

  /**
   * Rebuilds the usage table once it is large. Ops that every configuration has used can never become available again,
   * so they move into `base`.
   */
  rebase({ data, count, layout }: ConfigurationList): void {
    const oldUsages = this.usages;
    if (oldUsages.size <= usagesMax) return;
    const { stride, usageOffset } = layout;
    const end = count * stride;
    let common = data[usageOffset]!;
    for (let base = stride; base < end; base += stride)
      common = oldUsages.intersection(common, data[base + usageOffset]!);
    const commonCounts = oldUsages.listOf(common);
    this.usages = new Usages();
    for (let i = 0; i < commonCounts.length; i += 2) {
      const index = commonCounts[i]!;
      this.base[index] = this.base[index]! + commonCounts[i + 1]!;
    }
    for (let base = 0; base < end; base += stride) {
      data[base + usageOffset] = this.usages.adopt(oldUsages.listOf(data[base + usageOffset]!), commonCounts);
    }
  }

  snapshot(): CrashedSnapshot {
    const { base, observable, usages } = this;
    return {
      sizes: this.calls.map((calls) => calls.length),
      base: base.slice(),
      observable: observable.slice(),
      usages,
    };
  }

  restore({ sizes, base, observable, usages }: CrashedSnapshot): void {
    for (let index = sizes.length; index < this.op.length; index++) this.classOf[this.op[index]!] = -1;
    this.op.length = sizes.length;
    this.calls.length = sizes.length;
    sizes.forEach((size, index) => {
      this.calls[index]!.length = size;
    });
    this.base = base.slice();
    this.observable = observable.slice();
    this.usages = usages;
    this.nextExpiry = 0;
  }
}
