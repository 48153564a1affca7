import { execFileSync } from 'node:child_process';
import { dirname } from 'node:path';
import { expect, test } from 'vitest';
import { errorWith } from '../../dev/testing/error-with.ts';
import { firstPlan } from '../../harness/systems/validate-target.ts';
import { thirdPartyTargets } from '../../targets/real/index.ts';
import { defineTarget } from './define-server.ts';
import { extendTarget } from './extend-target.ts';

const { etcd, redis } = thirdPartyTargets;
const withoutFlags = ['patroni', 'hdfs', 'spark', 'yugabyte'];

test.for(Object.keys(thirdPartyTargets))('%s can be extended, and never drops flags silently', (name) => {
  const base = thirdPartyTargets[name];
  expect(firstPlan(extendTarget(base, { name: 'mine' }))).toEqual(firstPlan(base));
  const planWithFlag = () => JSON.stringify(firstPlan(extendTarget(base, { name: 'mine', flags: ['--my-flag'] })));
  if (withoutFlags.includes(name)) expect(planWithFlag).toThrow(errorWith('invalid-definition', name));
  else expect(planWithFlag()).toContain('"--my-flag"]');
});

const definedBy = (plan) =>
  defineTarget({ name: 'base', defaultWorkload: 'register', clientPorts: [1], clients: etcd.clients, plan });

test('a shell script receives every flag as one argument, even after two extensions', () => {
  const base = definedBy(() => ({ entrypoint: ['sh', '-c', 'printf "<%s>" "$@"'] }));
  const first = extendTarget(base, { name: 'first', flags: ['a b'] });
  const { entrypoint, command } = firstPlan(extendTarget(first, { name: 'second', flags: ({ id }) => [id] }));
  expect(execFileSync(entrypoint[0], [...entrypoint.slice(1), ...command], { encoding: 'utf8' })).toBe('<a b><n1>');
});

test('only the first process of a node receives the flags', () => {
  const { processes } = firstPlan(extendTarget(redis, { name: 'mine', flags: ['--hz', '50'] }));
  expect(processes.redis.command.slice(-2)).toEqual(['--hz', '50']);
  expect(processes.sentinel).toEqual(firstPlan(redis).processes.sentinel);
});

test('clients are merged, and new guarantees replace those that depend on options', () => {
  const open = () => {};
  const mine = extendTarget(etcd, { name: 'mine', clients: { register: open, counter: open }, guarantees: [] });
  expect(mine.clients).toEqual({ ...etcd.clients, register: open, counter: open });
  expect(mine.services).toEqual([...etcd.services, 'counter']);
  expect(mine.guaranteesWith).toBeUndefined();
});

test('an extension selects a version, unless --program-dir does', () => {
  const ofImage = extendTarget(etcd, { name: 'mine', image: 'etcd:3.6' });
  expect(firstPlan(ofImage).image).toEqual({ image: 'etcd:3.6' });
  expect(firstPlan(ofImage, { programDir: '/release' }).image).toHaveProperty('programs');
  const programDir = dirname(process.execPath);
  const base = definedBy(() => ({ command: ['node', 'server.js'] }));
  expect(firstPlan(extendTarget(base, { name: 'mine', programDir })).environment.PATH).toContain(programDir);
  expect(() => extendTarget(etcd, { name: 'mine', programDir: '/no/release' })).toThrow(
    errorWith('file-access', 'etcd'),
  );
});
