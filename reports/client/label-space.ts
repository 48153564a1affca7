/** A rectangle, by its top left corner and its size. */
export interface Box {
  readonly x: number;
  readonly y: number;
  readonly width: number;
  readonly height: number;
}

/** Places labels on a first come, first served basis, so that none overlaps another. */
export class LabelSpace {
  readonly #occupied: Box[] = [];

  /** Takes and returns the first of the boxes that is free. Returns undefined if none is. */
  claim(...boxes: readonly Box[]): Box | undefined {
    const free = boxes.find((box) => !this.#occupied.some((other) => overlap(box, other)));
    if (free !== undefined) this.#occupied.push(free);
    return free;
  }

  /** Takes a box even if it overlaps another. */
  reserve(box: Box): void {
    this.#occupied.push(box);
  }
}

const overlap = (a: Box, b: Box): boolean =>
  a.x < b.x + b.width && b.x < a.x + a.width && a.y < b.y + b.height && b.y < a.y + a.height;
