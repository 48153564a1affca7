import { readdirSync, readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { databasePorts } from '../databases.ts';

const root = new URL('../../../', import.meta.url);
const folders = ['checkers', 'cli', 'engine', 'explore', 'harness', 'reports', 'runtime', 'targets/real/databases'];

const kinds = Object.keys(databasePorts).join('|');
const comparison = new RegExp(`(?:[=!]==|case) '(?:${kinds})'`);
const ownFileOrTest = new RegExp(`${kinds}|/testing/|\\.test\\.ts$`);

/** Comparing the protocol of a `DecodedRequest` narrows its type, which a descriptor cannot do. */
const narrowing = /\b(?:request|decoded)\??\.protocol [=!]== '\w+'/g;

/** The files that still compare a kind. Do not add to them. */
const exceptions = ['races/search/test-requests.ts'];

test("shared code asks a database's descriptor instead of testing its kind", () => {
  const paths = folders
    .flatMap((folder) => readdirSync(new URL(folder, root), { recursive: true }).map((name) => `${folder}/${name}`))
    .filter((path) => path.endsWith('.ts') && !ownFileOrTest.test(path) && !exceptions.includes(path));
  const sourceOf = (path) => readFileSync(new URL(path, root), 'utf8').replace(narrowing, '');
  expect(paths).toContain('harness/systems/databases.ts');
  expect(paths.filter((path) => comparison.test(sourceOf(path)))).toEqual([]);
});
