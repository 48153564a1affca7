/** Tests custom targets through the CLI, in a folder outside the repository. */
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, test } from 'vitest';
import { type Ended, ftest, temporaryFolder } from '../../cli/testing/ftest.ts';
import { ftestHere, rejection } from '../../cli/testing/here.ts';
import { errorWith, mentioning } from '../../dev/testing/error-with.ts';
import { findConfig } from './config.ts';

const cwd = temporaryFolder();
const write = (name: string, text: string): void => writeFileSync(join(cwd, name), text);

/** Calls `act` with `folder` as the working folder. */
async function within<Result>(folder: string, act: () => Promise<Result>): Promise<Result> {
  const before = process.cwd();
  process.chdir(folder);
  try {
    return await act();
  } finally {
    process.chdir(before);
  }
}

/** A target whose nodes do not replicate their registers. */
write(
  'lonely.ts',
  `import { type Body, errorBody, type Json, type NodeSystem } from 'ftest';

interface Words extends Body {
  readonly key?: Json;
  readonly value?: Json;
  readonly from?: Json;
  readonly to?: Json;
}

enum Reply {
  read = 'read_ok',
  write = 'write_ok',
  cas = 'cas_ok',
}

export const lonely: NodeSystem<Map<string, Json>, object, Words> = {
  name: 'lonely',
  summary: 'Nodes that never talk to each other.',
  sources: [],
  services: ['register'],
  defaultWorkload: 'register',
  configure: () => ({}),
  create: () => new Map(),
  describe: () => ({ role: 'node', primary: false, term: 0 }),
  step(values, event) {
    if (event.type !== 'message') return [];
    const { src, body } = event.message;
    const id = body.msg_id as number;
    const reply = (answer: Words) => [{ type: 'send', to: src, body: answer } as const];
    const held = values.get(String(body.key)) ?? null;
    if (body.type === 'cas' && held !== body.from) return reply(errorBody(id, 'preconditionFailed', 'another value'));
    const value = { read: held, write: body.value ?? null, cas: body.to ?? null }[body.type as keyof typeof Reply];
    values.set(String(body.key), value);
    return reply({ type: Reply[body.type as keyof typeof Reply], in_reply_to: id, value });
  },
  bugs: [],
  invariants: [],
  promises: [],
  marks: {},
};
`,
);
write(
  'ftest.config.ts',
  `import { defineConfig, defineTarget } from 'ftest';
import { lonely } from './lonely.js';

const boxed = defineTarget({
  name: 'boxed',
  defaultWorkload: 'register',
  clientPorts: [80],
  sizes: [3],
  plan: () => ({ image: { image: 'boxed:1' } }),
  clients: { register: () => ({ invoke: async ({ value }) => ({ type: 'ok', value }), close() {} }) },
});

export default defineConfig({ targets: [lonely, boxed] });
`,
);

test('a target that exits the process mid-run gives no verdict', async () => {
  write(
    'exits.ts',
    `import { lonely } from './lonely.js';

export default { targets: [{ ...lonely, name: 'exits', step: () => process.exit() }] };
`,
  );
  for (const runs of [[], ['--runs', '3']]) {
    const line = ['exits', '--config', 'exits.ts', '--time-limit', '1', '--quiet', ...runs];
    const { code, stderr } = await ftest(line, { cwd, oneCore: true });
    expect([code, stderr]).toEqual([255, mentioning('ftest: ', 'process.exit()')]);
  }
});

test('a step that never returns is aborted, even on worker threads', async () => {
  write(
    'loops.ts',
    `import { lonely } from './lonely.js';

export default { targets: [{ ...lonely, name: 'loops', step: () => { for (;;); } }] };
`,
  );
  const ended = await Promise.all(
    [[], ['--runs', '3']].map((runs) =>
      ftest(['loops', '--config', 'loops.ts', '--quiet', ...runs], {
        cwd,
        oneCore: true,
        environment: { FTEST_STEP_LIMIT: '1' },
      }),
    ),
  );
  for (const { signal, stderr } of ended) {
    expect(signal).toBe('SIGKILL');
    expect(stderr).toEqual(mentioning('1 s', 'FTEST_STEP_LIMIT'));
  }
});

describe('a custom state machine', () => {
  let ended: Ended;
  let first: { readonly store: string; readonly reproduce: string; readonly history: { readonly sha256: string } };
  beforeAll(async () => {
    const line = 'lonely --time-limit 1 --runs 4 --seed 5 --keep-going --json --quiet';
    ended = await ftestHere(line.split(' '), { cwd, oneCore: true });
    first = JSON.parse(ended.stdout).firstFailure;
  });

  test('runs on worker threads, and its violation is detected', () => {
    expect(ended.stderr).toBe('');
    expect(JSON.parse(ended.stdout)).toMatchObject({ valid: false, runs: 4, failed: 4, unknown: 0 });
    expect(first).toMatchObject({ target: 'lonely', seed: 5, checkers: { linearizable: { valid: false } } });
    expect(ended.code).toBe(1);
  });

  test('is recorded with its config file in test.json and in the reproduce command', async () => {
    const { spec } = JSON.parse(readFileSync(join(cwd, first.store, 'test.json'), 'utf8'));
    expect(spec).toMatchObject({ target: 'lonely', config: 'ftest.config.ts' });
    expect(first.reproduce).toContain('ftest lonely --workload register --config ftest.config.ts ');
    const again = await ftestHere([...first.reproduce.split(' ').slice(1), '--json', '--quiet'], { cwd });
    expect(JSON.parse(again.stdout).history).toEqual(first.history);
  });

  test('replays exactly with the recorded config file or with --config', async () => {
    const replayed = await ftestHere(['replay', first.store], { cwd });
    expect(replayed.stdout).toContain(`sha256 ${first.history.sha256}`);
    expect(replayed.code).toBe(0);
    const elsewhere = join(cwd, 'elsewhere');
    mkdirSync(elsewhere);
    const lost = await ftestHere(['replay', join('..', first.store)], { cwd: elsewhere });
    expect(lost).toMatchObject(rejection('file-access', 'ftest.config.ts', '--config'));
    const found = await ftestHere(['replay', join('..', first.store), '--config', '../ftest.config.ts'], {
      cwd: elsewhere,
    });
    expect([found.code, found.stdout]).toEqual([0, replayed.stdout]);
  });

  test('works with ftest report and ftest check', async () => {
    expect((await ftestHere(['report', first.store], { cwd })).code).toBe(0);
    expect((await ftestHere(['check', first.store, '--quiet'], { cwd })).code).toBe(1);
  });

  test('runs in the process runtime', async () => {
    const line = 'lonely --runtime process --nodes 2 --time-limit 1 --seed 1 --json --quiet --no-report';
    const { stdout, stderr } = await ftestHere(line.split(' '), { cwd });
    expect(stderr).toBe('');
    const results = JSON.parse(stdout);
    expect(results).toMatchObject({ runtime: 'process', checkers: { recovery: { valid: true } } });
    expect(results.stats.ok).toBeGreaterThan(0);
  });

  test('is rejected by the docker runtime, whose image does not contain it', async () => {
    expect(await ftestHere(['lonely', '--runtime', 'docker'], { cwd })).toMatchObject(
      rejection('unsupported', 'lonely', 'ftest.config.ts', 'sim or process'),
    );
  });
});

test('reports a failure that does not recur with the same seed', async () => {
  write(
    'unsteady.ts',
    `import { isMainThread } from 'node:worker_threads';
import { lonely } from './lonely.ts';
const shared = new Map();
export default { targets: [{ ...lonely, name: 'unsteady', create: () => (isMainThread ? shared : new Map()) }] };
`,
  );
  const line = 'unsteady --config unsteady.ts --time-limit 1 --runs 2 --seed 1 --quiet --no-report';
  const { code, stderr } = await ftestHere(line.split(' '), { cwd, oneCore: true });
  expect(stderr).toMatch(/^seed 1 failed, but /);
  expect(code).toBe(1);
});

test('reports the file and line at which a state machine throws, even on a worker thread', async () => {
  write(
    'failing.ts',
    `import { lonely } from './lonely.ts';
function step(_values, event) {
  if (event.type === 'message') throw new RangeError('no such key');
  return [];
}
export default { targets: [{ ...lonely, name: 'failing', step }] };
`,
  );
  const line = 'failing --config failing.ts --time-limit 1 --seed 1 --quiet --no-report';
  const alone = await ftestHere(line.split(' '), { cwd });
  expect(alone.stderr).toMatch(/^ftest: n\d of failing threw at \S+ s, on \w+: no such key \(failing\.ts:3\)\n$/);
  expect(alone.code).toBe(255);
  const onWorker = await ftestHere([...line.split(' '), '--runs', '2'], { cwd, oneCore: true });
  expect(onWorker.stderr).toBe(alone.stderr.replace('ftest: ', 'ftest: seed 1: '));
  expect(onWorker.code).toBe(255);
});

describe('the config file', () => {
  test('adds its targets and their runtimes to the listing', async () => {
    const { targets } = JSON.parse((await ftestHere(['list', 'targets', '--json'], { cwd })).stdout);
    const runtimes = Object.fromEntries(
      targets.map((target: { name: string; runtimes: string[] }) => [target.name, target.runtimes]),
    );
    expect(runtimes).toMatchObject({
      raft: ['sim', 'process', 'docker', 'namespace'],
      lonely: ['sim', 'process', 'namespace'],
      boxed: ['docker', 'sim'],
    });
  });

  test('is not recorded in a run of a built-in target', async () => {
    const { code, stdout } = await ftestHere('raft --time-limit 1 --seed 1 --json --quiet --no-report'.split(' '), {
      cwd,
    });
    expect(code).toBe(0);
    const { store, reproduce } = JSON.parse(stdout);
    expect(reproduce).not.toContain('--config');
    expect(JSON.parse(readFileSync(join(cwd, store, 'test.json'), 'utf8')).spec).not.toHaveProperty('config');
  });

  test('is the named file, or else the first default name that exists', async () => {
    const folder = join(cwd, 'several');
    mkdirSync(folder);
    const found = async (named?: string): Promise<(string | undefined)[]> => {
      const config = await within(folder, () => findConfig(named));
      return [config?.path, ...(config?.targets ?? []).map(({ name }) => name)];
    };
    expect(await found()).toEqual([undefined]);
    for (const ending of ['mjs', 'js', 'mts', 'ts']) {
      writeFileSync(
        join(folder, `ftest.config.${ending}`),
        `import { lonely } from '../lonely.ts'; export default { targets: [{ ...lonely, name: 'of-${ending}' }] };`,
      );
      expect(await found()).toEqual([`ftest.config.${ending}`, `of-${ending}`]);
    }
    expect(await found('ftest.config.js')).toEqual(['ftest.config.js', 'of-js']);
    expect(readdirSync(folder)).toHaveLength(4);
  });
});

describe('rejects', () => {
  test.each([
    ['syntax.ts', 'export default {\n  targets: [ ,, }\n};\n', ['syntax.ts:2:16', 'Unexpected token']],
    [
      'throwing.ts',
      "interface Unused {}\n\nthrow new TypeError('no such\\nthing');\n",
      ['throwing.ts:3: TypeError: no such'],
    ],
    ['below.ts', "import './throwing.ts';\n", ['throwing.ts:3: TypeError: no such']],
    ['word.mts', "throw 'a word';\n", ['a word']],
    ['missing.ts', "import { x } from './nowhere.ts';\nexport default x;\n", ['missing.ts:1', "'./nowhere.ts'"]],
    ['nothing.ts', 'export const targets = [];\n', ['default export', 'defineConfig']],
    [
      'clash.ts',
      "import { defineConfig } from 'ftest';\nimport { lonely } from './lonely.ts';\n\nexport default defineConfig({ targets: [{ ...lonely, name: 'raft' }] });\n",
      ['clash.ts:4', 'raft'],
    ],
    [
      'target.ts',
      "import { defineTarget } from 'ftest';\n\ndefineTarget({ name: 'x' } as never);\n",
      ['target.ts:3', 'target x', 'plan'],
    ],
    ['shape.js', 'module.exports = { targets: 3 };\n', ['targets', 'array', 3]],
  ])('the config file %s', async (config, text, values) => {
    write(config, text);
    await within(cwd, () =>
      expect(findConfig(config)).rejects.toThrow(errorWith('invalid-definition', config, ...values)),
    );
  });

  test('a config file that does not exist', async () => {
    await expect(findConfig('nowhere.ts')).rejects.toThrow(errorWith('file-access', 'nowhere.ts', '--config'));
  });

  test.each([
    ['waiting.ts', 'await new Promise(() => {});\n', 'never'],
    ['below.ts', "import './throwing.ts';\n", 'throwing.ts:3: TypeError: no such'],
  ])('the config file %s with one line on stderr', async (config, text, reason) => {
    write(config, text);
    const { code, stdout, stderr } = await ftest(['raft', '--config', config, '--time-limit', '1'], { cwd });
    expect(stderr.split('\n')).toEqual([mentioning(config, reason), '']);
    expect([code, stdout]).toEqual([254, '']);
  });

  test.each([
    ['lonley', rejection('unknown-name', '"lonley"', 'lonely?')],
    ['boxed --runtime process', rejection('unsupported', 'boxed', 'process', '--runtime docker or sim')],
    ['boxed --nodes 4', rejection('unsupported', 'boxed', '3 nodes', 4)],
    ['lonely --bug stale', rejection('unknown-name', 'lonely', '"stale"')],
    ['lonely --workload bank', rejection('unsupported', 'bank', 'lonely', 'register')],
  ])('ftest %s', async (line, expected) => {
    expect(await ftestHere(line.split(' '), { cwd })).toMatchObject({ ...expected, stdout: '' });
  });
});
