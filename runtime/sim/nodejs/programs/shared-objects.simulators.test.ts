import { expect, test } from 'vitest';
import { useCluster } from '../testing/cluster.ts';

const { inCluster } = useCluster();

test('nodes do not share what they store on setTimeout or Reflect', async () => {
  const count = `() => console.log([setTimeout, Reflect].map((each) => (each.count = (each.count ?? 0) + 1)).join())`;
  const { n1, n2 } = await inCluster(({ n1, n2 }) => Promise.all([n1.run(count), n2.run(count)]));
  expect([n1.lines, n2.lines]).toEqual([['1,1'], ['1,1']]);
});

test('changes to built-in classes end with the run', async () => {
  const change = `() => {
    const { prototype } = require('http').Server;
    console.log(typeof ''.added, prototype.setTimeout.name);
    String.prototype.added = 1;
    prototype.setTimeout = function wrapped() {};
  }`;
  for (const seed of [1, 2]) {
    expect((await inCluster(({ n1 }) => n1.run(change), seed)).n1.lines).toEqual(['undefined setTimeout']);
  }
});
