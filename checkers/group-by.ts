/** Groups, counts, and caches items in maps. */

interface MapLike<Key, Item> {
  get(key: Key): Item | undefined;
  set(key: Key, item: Item): unknown;
}

/** Appends an item to the key's list, and creates the list if necessary. */
export function addTo<Key, Item>(lists: MapLike<Key, Item[]>, key: Key, item: Item): void {
  const list = lists.get(key);
  if (list === undefined) lists.set(key, [item]);
  else list.push(item);
}

/** Groups items by a key, in order of first appearance. `Map.groupBy` does the same, but requires Node.js 21. */
export function groupBy<Item, Key>(items: Iterable<Item>, keyOf: (item: Item) => Key): Map<Key, Item[]> {
  const groups = new Map<Key, Item[]>();
  for (const item of items) addTo(groups, keyOf(item), item);
  return groups;
}

/** Counts the occurrences of each item, in order of first appearance. */
export function countEach<Item>(items: Iterable<Item>): Map<Item, number> {
  const counts = new Map<Item, number>();
  for (const item of items) counts.set(item, (counts.get(item) ?? 0) + 1);
  return counts;
}

/** Returns the key's value, and first stores `create()` if there is none. */
export function getOrInsert<Key, Item>(map: MapLike<Key, Item>, key: Key, create: () => NoInfer<Item>): Item {
  let item = map.get(key);
  if (item === undefined) {
    item = create();
    map.set(key, item);
  }
  return item;
}
