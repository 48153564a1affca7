/**
 * Tracks each client's open line. A Map holds at most 2^24 entries, which a file with a new client on every line could
 * exceed, so this uses an array. It is indexed by process number, or by rank if the numbers are sparse.
 */
export class OpenCalls {
  readonly #lines: Int32Array;
  /** The sorted process column, or undefined if process numbers are used directly. */
  readonly #sortedProcesses: Int32Array | undefined;

  /** Takes `History.processes`, in which negative entries are not clients. */
  constructor(processes: Int32Array) {
    let highest = -1;
    for (const process of processes) if (process > highest) highest = process;
    const sparse = highest > 4 * processes.length + 1024;
    this.#sortedProcesses = sparse ? processes.slice().sort() : undefined;
    this.#lines = new Int32Array(sparse ? processes.length : highest + 1).fill(-1);
  }

  /** Returns the client's open line, or -1. */
  get(process: number): number {
    return this.#lines[this.#rank(process)]!;
  }

  open(process: number, line: number): void {
    this.#lines[this.#rank(process)] = line;
  }

  close(process: number): void {
    this.#lines[this.#rank(process)] = -1;
  }

  /** Returns the client's first index in `#sortedProcesses`. */
  #rank(process: number): number {
    const sorted = this.#sortedProcesses;
    if (sorted === undefined) return process;
    let low = 0;
    for (let high = sorted.length; low < high; ) {
      const middle = (low + high) >>> 1;
      if (sorted[middle]! < process) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}
