/** Grows typed arrays. */

/** Copies a column into a longer one. */
export function copiedInto<Column extends Float64Array | Int32Array | Uint8Array>(from: Column, to: Column): Column {
  to.set(from);
  return to;
}

/** Returns a copy of the array that is at least twice as long, and at least `length` long. */
export function grownTo(array: Int32Array, length: number): Int32Array<ArrayBuffer> {
  const larger = new Int32Array(Math.max(length, array.length * 2));
  larger.set(array);
  return larger;
}
