/** Says how the server of a harvest differs from the target. */

import { displayList, displayText } from '../../history/display.ts';
import type { Harvest } from '../model/harvest/harvest.ts';

export function harvestNoticesOf({
  cases,
  variables,
  usesSqlite,
  isSqliteOfPython,
  server,
}: Harvest<unknown>): readonly string[] {
  const { taken, overruled, withheld } = variables;
  const restored = cases
    .flatMap(({ requests }) => requests)
    .flatMap(({ context }) => Object.keys(context.overrides ?? context.guards ?? {}));
  const lists: readonly (readonly [string, readonly string[]])[] = [
    ['the server gets these variables from the suite, unless you set them in the target', Object.keys(taken)],
    ["the server keeps the target's values of these variables, which the suite changes", overruled],
    [
      'the server gets these variables of the suite only if it asks for them, because they may select its database, address, mode, or locking',
      Object.keys(withheld),
    ],
    [
      "if these overridden dependencies or guards refuse a request without reading data, the server uses their tests' results and skips their remaining checks",
      restored,
    ],
  ];
  return [
    ...(server.adjustments.usesSuiteSchema
      ? ["the target's schema or migration has failed, so the server gets the suite's tables"]
      : []),
    ...(usesSqlite ? ["the suite uses SQLite, so ftest converts its rows for the target's database"] : []),
    ...(usesSqlite && !isSqliteOfPython
      ? ["the target's variables must make the server use that database; races cannot test a server on SQLite"]
      : []),
    ...lists.flatMap(([text, names]) =>
      names.length === 0 ? [] : displayText(`${text}: ${displayList([...new Set(names)])}`),
    ),
  ];
}
