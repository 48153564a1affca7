import { describe, expect, test } from 'vitest';
import { errorWith } from '../../dev/testing/error-with.ts';
import type { NodeSystem } from '../../node-contract/system.ts';
import { echo } from '../../targets/reference/echo/echo.ts';
import { createRegistry } from '../registry.ts';
import { defineConfig } from './define-config.ts';

const own: NodeSystem = { ...(echo as NodeSystem), name: 'own' };
const boxed = {
  name: 'boxed',
  defaultWorkload: 'register',
  clientPorts: [80],
  plan: () => ({ image: { image: 'boxed:1' } }),
  clients: { register: () => ({ invoke: () => new Promise(() => {}), close() {} }) },
};

/** Calls `defineConfig` with untyped input. */
const define = (config: unknown) => defineConfig(config as Parameters<typeof defineConfig>[0]);

test('keeps the fields of state machines and fills in the defaults of container targets', () => {
  const { targets } = define({ targets: [own, boxed] });
  expect(targets[0]).toMatchObject(own);
  expect(targets[1]).toMatchObject({ name: 'boxed', services: ['register'], options: [] });
  expect(define({ targets: [] })).toEqual({ targets: [], workloads: [], nemeses: [], models: [] });
});

describe('rejects', () => {
  test.each([
    ['a number', 3, ['object', 3]],
    ['null', null, ['object', 'null']],
    ['an array', [own], ['object', 'array']],
    ['a function', () => ({ targets: [] }), ['object', 'function']],
    ['an unknown field', { target: [] }, ['"target"', 'targets?']],
    ['targets that are not an array', { targets: { name: 'own' } }, ['targets', 'array', 'object with name']],
    ['a plain object as a target', { targets: [own, { name: 'other' }] }, ['targets[1]', 'defineTarget']],
    ['an undefined target', { targets: [undefined] }, ['targets[0]', 'undefined']],
    ['a function as a target', { targets: [() => own] }, ['targets[0]', 'function']],
    ['an unknown list of secrets', { secrets: { masks: [] } }, ['"masks"', 'mask?']],
    ['a single name of a secret', { secrets: { show: 'pin' } }, ['secrets.show', 'array']],
    ['duplicate names', { targets: [own, { ...boxed, name: 'own' }] }, ['two targets', 'own']],
  ])('%s', (_, config, values) => {
    expect(() => define(config)).toThrow(errorWith('invalid-definition', ...values));
  });

  test.each([
    [{ name: '--own' }, ['a-z', '"--own"']],
    [{ configure: undefined }, ['own', 'configure', 'function', 'undefined']],
    [{ describe: 3 }, ['own', 'describe', 'function', 3]],
    [{ guarantees: 'all' }, ['own', 'guarantees', 'array']],
    [{ summary: null }, ['own', 'summary', 'string', 'null']],
    [{ coveragePoints: [] }, ['own', 'coveragePoints', 'object']],
    [{ services: ['ecko'] }, ['service "ecko"', 'echo?']],
    [{ defaultWorkload: 'ehco' }, ['workload "ehco"', 'echo?']],
    [{ defaultWorkload: 'register' }, ['service register', 'echo']],
    [{ guarantees: [{ property: 'linearisable', under: 'all' }] }, ['"linearisable"', 'linearizable?']],
    [{ name: 'raft' }, ['raft', 'taken']],
    [{ name: 'list' }, ['list', 'command']],
  ])('a state machine with %o', (fields, values) => {
    expect(() => define({ targets: [{ ...own, ...fields }] })).toThrow(errorWith('invalid-definition', ...values));
  });

  test.each([
    [{ clientPorts: [] }, ['boxed', 'clientPorts']],
    [{ guarantees: [{ property: 'recovery', under: ['partition', 'kil'] }] }, ['recovery', '"kil"', 'kill?']],
    [{ name: 'etcd' }, ['etcd', 'taken']],
  ])('a container target with %j', (fields, values) => {
    expect(() => define({ targets: [{ ...boxed, ...fields }] })).toThrow(errorWith('invalid-definition', ...values));
  });
});

test('a custom target shadows a built-in target or command that was added in a later release', () => {
  const targets = [
    { ...own, name: 'worker' },
    { ...own, name: 'redis' },
  ];
  const { targets: used } = defineConfig({ targets: targets as never });
  expect(createRegistry({ custom: { targets: used } }).targets.get('redis')).toMatchObject(used[1]);
});
