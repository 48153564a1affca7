/** Says how the server of a harvest differs from the target. */

import type { Harvest } from '../../harness/harvest/harvest.ts';
import { displayList, displayText } from '../../history/display.ts';

export function harvestNoticesOf({ cases, variables, usesSqlite }: Harvest<unknown>): readonly string[] {
  const { taken = {}, overruled = [], withheld = [] } = variables ?? {};
  const restored = cases
    .flatMap(({ requests }) => requests)
    .flatMap(({ context }) => Object.keys(context.overrides ?? context.guards ?? {}));
  const lists: readonly (readonly [string, readonly string[]])[] = [
    ['the server gets these variables from the suite, unless you set them in the target', Object.keys(taken)],
    ["the server keeps the target's values of these variables, which the suite changes", overruled],
    [
      'the server does not get these variables of the suite, which may select its database, address, mode, or locking',
      withheld,
    ],
    [
      "if these overridden dependencies or guards refuse a request without reading data, the server uses their tests' results and skips their remaining checks",
      restored,
    ],
  ];
  return [
    ...(usesSqlite ? ["the suite uses SQLite, so ftest converts its rows for the target's database"] : []),
    ...lists.flatMap(([text, names]) =>
      names.length === 0 ? [] : displayText(`${text}: ${displayList([...new Set(names)])}`),
    ),
  ];
}
