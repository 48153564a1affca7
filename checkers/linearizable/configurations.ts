/** Search configurations, packed into integer arrays with a fixed stride. */
import { grownTo } from '../../history/typed-arrays.ts';

/**
 * The layout of one configuration: a bitset of the settled pending calls (`words` integers), a bitset of the open ones,
 * the state, the crashed ops used (an id from `Usages`), and the last node of the trace.
 */
export class Layout {
  words = 1;
  stateOffset = 2;
  usageOffset = 3;
  nodeOffset = 4;
  stride = 5;

  /** Sizes the layout for at most `pending` concurrent calls. */
  fit(pending: number): void {
    this.words = (pending + 31) >>> 5;
    this.stateOffset = this.words * 2;
    this.usageOffset = this.stateOffset + 1;
    this.nodeOffset = this.stateOffset + 2;
    this.stride = this.stateOffset + 3;
  }
}

/** The state value that marks a configuration for removal. */
export const REMOVED = -2;

export class ConfigurationList {
  readonly layout: Layout;
  data = new Int32Array(1 << 7);
  count = 0;

  constructor(layout: Layout) {
    this.layout = layout;
  }

  /** Copies a configuration past the end of the list without incrementing `count`. Returns its offset. */
  copyToEnd(source: Int32Array, base: number): number {
    const { stride } = this.layout;
    const end = this.count * stride;
    if (this.data.length < end + stride) this.data = grownTo(this.data, end + stride);
    const { data } = this;
    for (let i = 0; i < stride; i++) data[end + i] = source[base + i]!;
    return end;
  }

  /** Removes the configurations marked REMOVED, preserving the order of the rest. */
  compact(): void {
    const { data } = this;
    const { stride, stateOffset } = this.layout;
    let end = 0;
    for (let base = 0, length = this.count * stride; base < length; base += stride) {
      if (data[base + stateOffset] === REMOVED) continue;
      if (end !== base) for (let i = 0; i < stride; i++) data[end + i] = data[base + i]!;
      end += stride;
    }
    this.count = end / stride;
  }
}

/** Whether the call in this slot is settled, which means that it may return without taking effect first. */
export const isSettled = (data: Int32Array, base: number, slot: number): boolean =>
  (data[base + (slot >>> 5)]! & (1 << (slot & 31))) !== 0;
