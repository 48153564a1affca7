/** Mostly these are all, and few. Then the array keeps its room, which it would not if its length were set. */
export function dropFirst(items: unknown[], count: number): void {
  if (count < items.length) items.splice(0, count);
  else while (items.length > 0) items.pop();
}
