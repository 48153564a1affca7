import { describe, expect, test } from 'vitest';
import { errorWith } from './dev/testing/error-with.ts';
import {
  check,
  defineTarget,
  errorBody,
  History,
  type NodeSystem,
  parseHistory,
  run,
  SpecError,
  type TargetDefinition,
} from './index.ts';
import type { RequestBody } from './node-contract/service.ts';

interface Memory {
  readonly values: Map<unknown, unknown>;
}

/** A target without replication, which is linearizable only with a single node. */
const lonely: NodeSystem<Memory, object, RequestBody, { role: string; primary: boolean; term: number }> = {
  name: 'lonely',
  summary: 'Nodes that never talk to each other.',
  sources: [],
  services: ['register'],
  defaultWorkload: 'register',
  configure: () => ({}),
  bugs: [],
  invariants: [],
  guarantees: [],
  coveragePoints: {},
  create: () => ({ values: new Map() }),
  describe: () => ({ role: 'node', primary: false, term: 0 }),
  step({ values }, event) {
    if (event.type !== 'message') return [];
    const { src, body } = event.message;
    const id = body.msg_id as number;
    const reply = (answer: object) =>
      [{ type: 'send', to: src, body: { in_reply_to: id, ...answer } as RequestBody }] as const;
    switch (body.type) {
      case 'read':
        return reply({ type: 'read_ok', value: values.get(body.key) ?? null });
      case 'write':
        values.set(body.key, body.value);
        return reply({ type: 'write_ok' });
      case 'cas':
        if (values.get(body.key) !== body.from) return reply(errorBody(id, 'preconditionFailed', 'another value'));
        values.set(body.key, body.to);
        return reply({ type: 'cas_ok' });
    }
  },
};

describe('run', () => {
  test('runs a reference target by name, deterministically', async () => {
    const spec = { target: 'raft', nemesis: ['partition'], seed: 3, timeLimitMs: 5000, nemesisIntervalMs: 1000 };
    const first = await run(spec);
    expect(first.results).toMatchObject({ valid: true, seed: 3, store: null });
    expect((await run(spec)).results.history).toEqual(first.results.history);
    expect(first.history.length).toBe(first.results.history.lines);
  });

  test('runs a custom target and detects its violation', async () => {
    const one = await run({ target: lonely, nodes: 1, seed: 1, timeLimitMs: 5000 });
    expect(one.results.valid).toBe(true);
    const two = await run({ target: lonely, nodes: 2, seed: 1, timeLimitMs: 5000 });
    expect(two.results.valid).toBe(false);
    expect(two.results.checkers.linearizable).toMatchObject({ valid: false });
  });

  test('rejects invalid options', async () => {
    await expect(run({ target: 'rafft' })).rejects.toThrow(SpecError);
    await expect(run({ target: lonely, runtime: 'process' })).rejects.toThrow(
      errorWith('unsupported', 'lonely', 'sim', 'process'),
    );
    await expect(run({ target: 'raft', nodes: 0 })).rejects.toThrow(SpecError);
  });
});

describe('a system in containers', () => {
  const definition: TargetDefinition = {
    name: 'boxed',
    defaultWorkload: 'register',
    clientPorts: [80],
    sizes: [3],
    plan: () => ({ image: { image: 'boxed:1' } }),
    clients: { register: () => ({ invoke: () => new Promise(() => {}), close() {} }) },
  };

  test('is validated by defineTarget', () => {
    expect(defineTarget(definition)).toMatchObject({ name: 'boxed', services: ['register'], options: [] });
    const defined = (changes: object) => () => defineTarget({ ...definition, ...changes });
    expect(defined({ defaultWorkload: 'regster' })).toThrow(errorWith('invalid-definition', '"regster"', 'register?'));
    expect(defined({ defaultWorkload: 'bank' })).toThrow(errorWith('invalid-definition', 'boxed', 'bank', 'register'));
    expect(defined({ clientPorts: [] })).toThrow(SpecError);
  });

  test('rejects other runtimes, unsupported node counts, and invalid ports', async () => {
    const target = defineTarget(definition);
    await expect(run({ target, runtime: 'process' })).rejects.toThrow(
      errorWith('unsupported', 'boxed', 'process', '--runtime docker or sim'),
    );
    await expect(run({ target, nodes: 4 })).rejects.toThrow(errorWith('unsupported', 'boxed', '3 nodes', 4));
    await expect(run({ target: { ...target, clientPorts: [0] } })).rejects.toThrow(
      errorWith('invalid-definition', '1 to 65535'),
    );
  });
});

test('run accepts the same target aliases as the CLI', async () => {
  const { results } = await run({ target: '3pc', seed: 1, timeLimitMs: 1000 });
  expect(results.target).toBe('three-phase-commit');
});

describe('check', () => {
  test("checks Jepsen's independent keys separately", () => {
    const write =
      '{:process 0, :type :invoke, :f :write, :value [:x 1]} {:process 0, :type :ok, :f :write, :value [:x 1]}';
    const read = (key: string) =>
      `{:process 0, :type :invoke, :f :read, :value [${key} nil]} {:process 0, :type :ok, :f :read, :value [${key} nil]}`;
    expect(check(parseHistory(`${write} ${read(':y')}`), { workload: 'cas-register' }).valid).toBe(true);
    expect(check(parseHistory(`${write} ${read(':x')}`), { workload: 'cas-register' }).valid).toBe(false);
  });

  test('rejects unpaired ops', () => {
    const line = (index: number, type: 'invoke' | 'ok') =>
      ({ index, time: index, process: 0, type, f: 'write', value: 1 }) as const;
    const twice = History.from([line(0, 'invoke'), line(1, 'ok'), line(2, 'ok')]);
    expect(() => check(twice, { workload: 'register' })).toThrow(errorWith('invalid-history', 'invocation'));
  });
});
