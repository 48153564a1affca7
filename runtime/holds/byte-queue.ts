/** Bytes that arrive in pieces and are read as one buffer. Appending takes amortized linear time, and overwrites nothing. */
export class ByteQueue {
  bytes: Buffer = Buffer.alloc(0);
  /** `bytes`, and the free space after them. */
  #storage: Buffer = this.bytes;

  push(piece: Buffer): void {
    const { length } = this.bytes;
    if (length === 0) {
      this.bytes = this.#storage = piece;
      return;
    }
    const total = length + piece.length;
    if (total > this.#storage.length) this.#storage = Buffer.concat([this.bytes], 2 * total);
    piece.copy(this.#storage, length);
    this.bytes = this.#storage.subarray(0, total);
  }

  drop(count: number): void {
    this.bytes = this.bytes.subarray(count);
    this.#storage = this.#storage.subarray(count);
  }
}
