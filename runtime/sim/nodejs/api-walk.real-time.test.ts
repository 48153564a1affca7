/** Requires each public member of a simulated module to be simulated, refused, or listed as passed through. */

import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { afterAll, expect, test } from 'vitest';
import { pathsIn } from '../../../dev/testing/outside.ts';
import { bundle } from '../../testing/bundle.ts';
import { passedThrough } from './testing/passed-through.ts';

const nodeBinaries = [process.execPath, ...pathsIn('FTEST_OTHER_NODES')];

const listed = Object.entries(passedThrough).flatMap(([owner, names]) =>
  names.split(/\s+/).map((name) => `${owner}.${name}`),
);

/** These are undocumented, deprecated, or undefined in most programs. */
const absent =
  /^(?:process\.(?:moduleLoadList|domain|mainModule|noProcessWarnings)|module\.(?:wrap|wrapper)|Dir\.(?:processReadResult|readSyncRecursive))$/;

const driver = await bundle('runtime/sim/nodejs/testing/api-walk.ts');
afterAll(() => driver.remove());

test.for(nodeBinaries)('every member is accounted for in %s', async (node) => {
  const NODE_PATH = fileURLToPath(new URL('../../../node_modules', import.meta.url));
  const { missing, unchanged } = JSON.parse((await execa(node, [driver.path], { env: { NODE_PATH } })).stdout);
  expect([
    ...missing.filter((name) => !absent.test(name)),
    ...unchanged.filter((name) => !listed.includes(name)),
  ]).toEqual([]);
});
