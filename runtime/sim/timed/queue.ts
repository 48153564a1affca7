/**
 * The simulator's event queue: a binary heap ordered by time, with ties in insertion order. Fields are stored in
 * parallel typed arrays, so moving an event does not allocate.
 */
export class EventQueue<Payload> {
  #size = 0;
  #nextSeq = 0;
  #capacity = 256;
  #times = new Float64Array(this.#capacity);
  #seqs = new Float64Array(this.#capacity);
  /** Each heap entry's index into the arrays below. The entries beyond `#size` list the free slots. */
  #slots = new Int32Array(this.#capacity);
  readonly #kinds: number[] = [];
  readonly #targets: number[] = [];
  readonly #payloads: (Payload | undefined)[] = [];

  /** The fields of the event that `pop` last removed. */
  time = 0;
  kind = 0;
  target = 0;
  payload: Payload | undefined;

  get size(): number {
    return this.#size;
  }

  get firstTime(): number | undefined {
    return this.#size > 0 ? this.#times[0] : undefined;
  }

  /** Whether an event is due before `time`, in nanoseconds. */
  isDueBefore(time: number): boolean {
    return this.#size > 0 && (this.#times[0] as number) < time;
  }

  push(time: number, kind: number, target: number, payload: Payload): void {
    this.#add(time, this.#nextSeq++, kind, target, payload);
  }

  /** Like `push`, but the event precedes all those that `push` adds for the same time. */
  pushFirst(time: number, kind: number, target: number, payload: Payload): void {
    this.#add(time, -1, kind, target, payload);
  }

  #add(time: number, seq: number, kind: number, target: number, payload: Payload): void {
    const slot = this.#size < this.#kinds.length ? (this.#slots[this.#size] as number) : this.#size;
    this.#kinds[slot] = kind;
    this.#targets[slot] = target;
    this.#payloads[slot] = payload;
    if (this.#size === this.#capacity) this.#grow();
    this.#siftUp(this.#size++, time, seq, slot);
  }

  /** Moves the next event into `time`, `kind`, `target`, and `payload`. Returns false if the queue is empty. */
  pop(): boolean {
    if (this.#size === 0) return false;
    const slot = this.#slots[0] as number;
    this.time = this.#times[0] as number;
    this.kind = this.#kinds[slot] as number;
    this.target = this.#targets[slot] as number;
    this.payload = this.#release(slot);
    const last = --this.#size;
    if (last > 0) {
      this.#siftDown(this.#times[last] as number, this.#seqs[last] as number, this.#slots[last] as number);
    }
    this.#slots[last] = slot;
    return true;
  }

  /**
   * Removes the `ordinal`th matching event in insertion order, counting from 1. Returns undefined if there is none. O(n
   * log n).
   */
  removeMatching(
    matches: (kind: number, target: number, payload: Payload) => boolean,
    ordinal: number,
  ): { readonly time: number; readonly payload: Payload } | undefined {
    const events = Array.from({ length: this.#size }, (_, i) => ({
      time: this.#times[i] as number,
      seq: this.#seqs[i] as number,
      slot: this.#slots[i] as number,
    }));
    const found = events
      .filter(({ slot }) =>
        matches(this.#kinds[slot] as number, this.#targets[slot] as number, this.#payloads[slot] as Payload),
      )
      .sort((a, b) => a.seq - b.seq)[ordinal - 1];
    if (found === undefined) return undefined;
    // A sorted array is a valid heap.
    const remaining = events.filter((event) => event !== found).sort((a, b) => a.time - b.time || a.seq - b.seq);
    for (const [i, { time, seq, slot }] of remaining.entries()) {
      this.#times[i] = time;
      this.#seqs[i] = seq;
      this.#slots[i] = slot;
    }
    this.#slots[--this.#size] = found.slot;
    return { time: found.time, payload: this.#release(found.slot) };
  }

  /** Clears a slot and returns its payload. */
  #release(slot: number): Payload {
    const payload = this.#payloads[slot] as Payload;
    this.#payloads[slot] = undefined;
    return payload;
  }

  #siftUp(start: number, time: number, seq: number, slot: number): void {
    const times = this.#times;
    const seqs = this.#seqs;
    const slots = this.#slots;
    let hole = start;
    while (hole > 0) {
      const parent = (hole - 1) >> 1;
      const parentTime = times[parent] as number;
      if (parentTime < time || (parentTime === time && (seqs[parent] as number) <= seq)) break;
      times[hole] = parentTime;
      seqs[hole] = seqs[parent] as number;
      slots[hole] = slots[parent] as number;
      hole = parent;
    }
    times[hole] = time;
    seqs[hole] = seq;
    slots[hole] = slot;
  }

  #siftDown(time: number, seq: number, slot: number): void {
    const times = this.#times;
    const seqs = this.#seqs;
    const slots = this.#slots;
    const size = this.#size;
    let hole = 0;
    for (;;) {
      let child = 2 * hole + 1;
      if (child >= size) break;
      const right = child + 1;
      if (right < size) {
        const difference = (times[right] as number) - (times[child] as number);
        if (difference < 0 || (difference === 0 && (seqs[right] as number) < (seqs[child] as number))) child = right;
      }
      const childTime = times[child] as number;
      if (childTime > time || (childTime === time && (seqs[child] as number) > seq)) break;
      times[hole] = childTime;
      seqs[hole] = seqs[child] as number;
      slots[hole] = slots[child] as number;
      hole = child;
    }
    times[hole] = time;
    seqs[hole] = seq;
    slots[hole] = slot;
  }

  #grow(): void {
    this.#capacity *= 2;
    const times = new Float64Array(this.#capacity);
    const seqs = new Float64Array(this.#capacity);
    const slots = new Int32Array(this.#capacity);
    times.set(this.#times);
    seqs.set(this.#seqs);
    slots.set(this.#slots);
    this.#times = times;
    this.#seqs = seqs;
    this.#slots = slots;
  }
}
