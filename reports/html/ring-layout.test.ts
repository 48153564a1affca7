import { describe, expect, test } from 'vitest';
import { layOutRing } from './ring-layout.ts';

describe.each([2, 3, 4, 7, 60])('a cycle of %i nodes', (length) => {
  const nodes = Array.from({ length }, (_, i) => ({ width: 100 + 37 * (i % 5), height: 27 + 17 * (i % 4) }));
  const label = { width: 130, height: 20 };
  const { width, height, boxes, arrows } = layOutRing(nodes, label.width);

  test('has room for each node, and arrows that touch their source and target', () => {
    const touches = (box, x, y) => box.x < x && x < box.x + box.width && (y === box.y || y === box.y + box.height);
    arrows.forEach(({ x, fromY, toY }, i) => {
      expect(boxes[i]!.width).toBeGreaterThanOrEqual(nodes[i]!.width);
      expect(touches(boxes[i], x, fromY), `the beginning of ${i}`).toBe(true);
      expect(touches(boxes[(i + 1) % length], x, toY), `the end of ${i}`).toBe(true);
    });
  });

  test('has no overlapping boxes or labels, and stays within its bounds', () => {
    const labels = arrows.map(({ x, fromY, toY }) => ({ ...label, x: x - 65, y: (fromY + toY) / 2 - 10 }));
    const all = [...boxes, ...labels];
    const isBefore = (a, b) => a.x + a.width <= b.x || a.y + a.height <= b.y;
    all.forEach((a, i) => {
      expect(Math.min(a.x, a.y, width - a.x - a.width, height - a.y - a.height)).toBeGreaterThanOrEqual(0);
      expect(all.slice(0, i).filter((b) => !isBefore(a, b) && !isBefore(b, a))).toEqual([]);
    });
  });
});
