/** Lays out a cycle as a ring: from the first node down the left column, and back up the right one. */

/** A size in pixels. */
export interface Size {
  readonly width: number;
  readonly height: number;
}

/** A rectangle with its top left corner. */
export interface Box extends Size {
  readonly x: number;
  readonly y: number;
}

/** A vertical arrow. Its label belongs at its middle. */
export interface Arrow {
  readonly x: number;
  readonly fromY: number;
  readonly toY: number;
}

export interface RingLayout extends Size {
  readonly boxes: readonly Box[];
  /** Arrow i leads from node i to the next one. */
  readonly arrows: readonly Arrow[];
}

const rowGap = 56;
const columnGap = 36;

/** Takes at least two nodes, and the width of the widest label. The top and bottom nodes span both columns. */
export function layOutRing(nodes: readonly Size[], labelWidth: number): RingLayout {
  const bottom = Math.ceil(nodes.length / 2);
  const spansBoth = (node: number): boolean => node === 0 || node === bottom;
  const columnWidth = Math.max(
    labelWidth,
    ...nodes.map(({ width }, node) => (spansBoth(node) ? (width - columnGap) / 2 : width)),
  );
  const width = 2 * columnWidth + columnGap;
  const [leftX, rightX] = [columnWidth / 2, width - columnWidth / 2];
  const rowOf = (node: number): number => (node <= bottom ? node : nodes.length - node);
  const rowTops = [0];
  for (let row = 0; row <= bottom; row++) {
    const heights = nodes.flatMap(({ height }, node) => (rowOf(node) === row ? height : []));
    rowTops.push(rowTops[row]! + Math.max(...heights) + rowGap);
  }
  const boxes = nodes.map(
    ({ height }, node): Box => ({
      x: node > bottom ? width - columnWidth : 0,
      y: rowTops[rowOf(node)]!,
      width: spansBoth(node) ? width : columnWidth,
      height,
    }),
  );
  const arrows = boxes.map((from, node): Arrow => {
    const to = boxes[(node + 1) % boxes.length]!;
    return node < bottom
      ? { x: leftX, fromY: from.y + from.height, toY: to.y }
      : { x: rightX, fromY: from.y, toY: to.y + to.height };
  });
  return { width, height: rowTops.at(-1)! - rowGap, boxes, arrows };
}
