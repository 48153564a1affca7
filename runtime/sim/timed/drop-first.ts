/**
 * Removes the first `count` items. Usually that is all of a few items, and popping them preserves the array's capacity,
 * which setting its length would not.
 */
export function dropFirst(items: unknown[], count: number): void {
  if (count < items.length) items.splice(0, count);
  else while (items.length > 0) items.pop();
}
