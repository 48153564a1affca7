/**
 * Checks imports against the layer table in docs/ARCHITECTURE.md, and keeps wall clocks and unseeded randomness out of
 * deterministic code.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, test } from 'vitest';

const root = fileURLToPath(new URL('..', import.meta.url));

const core = ['history', 'node-contract', 'checkers', 'harness'];
const withApplication = [...core, 'application'];
const belowEngine = [
  ...withApplication,
  ...['targets', 'targets/real', 'nemesis', 'workloads', 'runtime', 'explore', 'reports', 'history-check'],
];

/** The modules that each module may import. `entry` covers the front ends: the root files and `entryFolders`. */
const mayImport: Readonly<Record<string, readonly string[]>> = {
  history: [],
  'node-contract': [],
  checkers: ['history'],
  targets: ['node-contract'],
  harness: ['history', 'node-contract', 'checkers'],
  application: core,
  nemesis: core,
  workloads: core,
  'history-check': core,
  runtime: withApplication,
  'targets/real': withApplication,
  reports: withApplication,
  'reports/client': [],
  explore: [...withApplication, 'runtime'],
  engine: belowEngine,
  races: [...withApplication, 'targets/real', 'runtime', 'reports', 'engine'],
  suite: [...core, 'runtime', 'reports', 'engine'],
  playground: [
    ...belowEngine.filter((name) => !['targets/real', 'history-check'].includes(name)),
    'reports/client',
    'engine',
  ],
  entry: [...belowEngine, 'engine', 'races', 'suite', 'entry'],
};

/** The subfolders of a module, from the lowest. Each imports only earlier ones. */
const innerLayers: Readonly<Record<string, readonly string[]>> = {
  harness: [
    ...['diagnostics', 'support', 'spec', 'options', 'secrets', 'generators', 'recording', 'explanations'],
    ...['systems', 'scenarios', 'schedule', 'parts', 'results', 'run'],
  ],
  application: ['values', 'sql', 'http', 'credentials', 'statements', 'causes'],
  engine: [
    ...['options', 'inputs', 'config', 'spec', 'simulator', 'queue', 'searches', 'runs', 'check', 'explore'],
    ...['replay', 'machine', 'catalog', 'workers'],
  ],
  races: ['serial', 'model', 'harvest', 'trial', 'search', 'report', 'command'],
  suite: ['model', 'run', 'search', 'report', 'command'],
};

/** The only files that load a product or a folder of engine/ from below, with what they load on demand. */
const registries: Readonly<Record<string, readonly string[]>> = {
  'engine/registry.ts': ['races/driver.ts', 'engine/simulator/runtime.ts'],
  'engine/search-kinds.ts': ['engine/explore/kind.ts', 'races/kind.ts', 'suite/kind.ts'],
};

/** The shared files whose code names a product, apart from the registries and engine/options/. */
const namesProduct: Readonly<Record<string, string>> = {
  'engine/command-names.ts': 'lists the commands, apart from the table of options so that the launcher stays small',
  'engine/progress.ts': 'has the released names of progress events',
  'engine/explore/explore.ts': 'refuses the options of a suite, which share the command explore',
  'engine/replay/replay.ts': 'has the released type of the options of replay',
  'engine/searches/replayed-file.ts': 'has the released fields of the results of replay',
  'engine/spec/prepare-test.ts': 'has the names of commands as a type',
  'harness/spec/spec.ts': 'carries the input of a driver',
  'harness/scenarios/scenario.ts': 'carries the report of a driver',
  'harness/results/results.ts': 'carries the report of a driver',
  'runtime/servers/run-driver.ts': 'carries the report of a driver',
  'runtime/servers/system-nodes.ts': 'carries the report of a driver',
  'harness/systems/server-definition.ts': 'has the released field isRaceSearch',
  'targets/real/databases/postgres.ts': "reads isRaceSearch, as a user's plan may",
};

/**
 * The sibling folders that each folder of checkers/ may import. Files directly in checkers/ may be imported by all of
 * them and may import none.
 */
const withinCheckers: Readonly<Record<string, readonly string[]>> = {
  models: [],
  linearizable: ['models'],
  transactional: ['models'],
  sequential: ['models'],
  session: ['models'],
  properties: ['models'],
};

/** Folders that are entry points, like the root files. */
const entryFolders = new Set(['cli', 'arbitraries', 'test-runners']);

/** Folders that are exempt from the import rules. */
const aside = new Set(['node_modules', 'dist', 'store', 'coverage', 'docs', 'dev', 'examples']);

/** Allowed type-only imports, which give the report's client the types of its embedded data. */
const dataShapes = new Set([
  'reports/client -> reports',
  'reports/client -> checkers',
  'reports/client -> harness',
  'reports/client -> history',
  'reports/client -> application',
]);

/** Modules whose behaviour must depend only on their input and the seed. */
const deterministicModules = [
  'history',
  'node-contract',
  'targets',
  'checkers',
  'harness',
  'application',
  'nemesis',
  'workloads',
  'explore',
  ...['serial', 'model', 'search'].map((name) => `races/${name}`),
  ...['model', 'search'].map((name) => `suite/${name}`),
  'runtime/sim/timed',
  'runtime/sim/any-order',
];

/** An exception within targets/: third-party systems run only in real time. */
const realTimeModule = 'targets/real';

/** Files in deterministic modules that may use specific forbidden names. */
const realTimeAllowed: Readonly<Record<string, readonly string[]>> = {
  // These only convert given dates.
  'harness/options/value-types.ts': ['Date'],
  'races/model/har/repairs.ts': ['Date'],
  'harness/options/start-time.ts': ['Date'],
  'harness/run/real-time-driver.ts': ['setTimeout', 'clearTimeout', 'performance'],
  'harness/support/deadline.ts': ['setTimeout'],
  'harness/run/run.ts': ['performance', 'Date'],
  // Date.UTC and Date.parse do not read the clock.
  'application/values/times.ts': ['Date'],
  'history/dates.ts': ['Date'],
};

const forbiddenNames =
  /\b(?:Date|Math\.(?:random|log|log2|log10|log1p|exp|expm1|pow|sin|cos|tan|atan2|sinh|cosh|tanh|cbrt|hypot)|setTimeout|setInterval|clearTimeout|performance|hrtime|toLocaleString|toLocaleLowerCase|toLocaleUpperCase|localeCompare|Intl)\b/g;

interface SourceFile {
  /** Relative to the root, with forward slashes. */
  readonly path: string;
  readonly text: string;
}

interface Import {
  readonly specifier: string;
  readonly typeOnly: boolean;
  readonly isDynamic?: boolean;
}

const tokens = /\/\*[\s\S]*?\*\/|\/\/[^\n]*|'(?:\\.|[^'\\\n])*'|"(?:\\.|[^"\\\n])*"|`(?:\\.|[^`\\])*`/g;

/** Removes comments and empties string literals. */
const codeOnly = (text: string): string => text.replace(tokens, (token) => (token.startsWith('/') ? ' ' : '""'));

const withoutComments = (text: string): string =>
  text.replace(tokens, (token) => (token.startsWith('/') ? ' ' : token));

/** Finds static imports, re-exports, dynamic imports, and `new URL(…, import.meta.url)`. */
function importsOf(text: string): Import[] {
  const code = withoutComments(text);
  const found: Import[] = [];
  for (const match of code.matchAll(/\b(import|export)\s+(type\s+)?[^'"`;()]*?\bfrom\s*(['"])([^'"]+)\3/g)) {
    found.push({ specifier: match[4] as string, typeOnly: match[2] !== undefined });
  }
  for (const match of code.matchAll(/\bimport\s*(['"])([^'"]+)\1/g)) {
    found.push({ specifier: match[2] as string, typeOnly: false });
  }
  for (const match of code.matchAll(/\bimport\s*\(\s*(?:(['"`])([^'"`$]+)\1|([^)]*))/g)) {
    found.push({ specifier: match[2] ?? `(${match[3]?.trim() ?? ''})`, typeOnly: false, isDynamic: true });
  }
  for (const match of code.matchAll(/\bnew URL\(\s*(['"])([^'"]+)\1\s*,\s*import\.meta\.url/g)) {
    found.push({ specifier: match[2] as string, typeOnly: false });
  }
  return found;
}

function moduleOf(path: string): string | undefined {
  for (const inner of ['reports/client', 'targets/real']) if (path.startsWith(`${inner}/`)) return inner;
  const slash = path.indexOf('/');
  if (slash < 0) return 'entry';
  const folder = path.slice(0, slash);
  if (aside.has(folder)) return undefined;
  return entryFolders.has(folder) ? 'entry' : folder;
}

/** Returns the subfolder of checkers/ that contains a file, if any. */
const checkerFolderOf = (path: string): string | undefined => /^checkers\/([^/]+)\//.exec(path)?.[1];

/** Returns the forbidden imports between subfolders of checkers/. */
function checkerArrowViolations({ path, text }: SourceFile): string[] {
  if (!path.startsWith('checkers/')) return [];
  const from = checkerFolderOf(path);
  const allowed = from === undefined ? [] : withinCheckers[from];
  if (allowed === undefined) return [`${path} is in an unknown folder of checkers/`];
  const targets = importsOf(text)
    .filter(({ specifier }) => specifier.startsWith('.'))
    .map(({ specifier }) => join(dirname(path), specifier));
  return targets.flatMap((target) => {
    const to = checkerFolderOf(target);
    return to === undefined || to === from || allowed.includes(to) ? [] : [`${path} imports ${target}`];
  });
}

/** The subfolder of runtime/ that a file is in. The files of runtime/ itself count as one folder. */
const runtimeFolderOf = (path: string): string | undefined =>
  /^runtime\/(?:(?:sim|real)\/)?(?:[^/]+\/)?/.exec(path)?.[0];

/** Returns one import cycle between the folders of runtime/, or undefined. Type imports count. */
function runtimeCycle(files: readonly SourceFile[]): readonly string[] | undefined {
  const imported = new Map<string, Set<string>>();
  for (const { path, text } of files) {
    const from = runtimeFolderOf(path);
    if (from === undefined) continue;
    for (const { specifier } of importsOf(text).filter((each) => each.specifier.startsWith('.'))) {
      const to = runtimeFolderOf(join(dirname(path), specifier));
      if (to !== undefined && to !== from) imported.set(from, (imported.get(from) ?? new Set<string>()).add(to));
    }
  }
  const cycleFrom = (folder: string, trail: readonly string[]): readonly string[] | undefined =>
    trail.includes(folder)
      ? [...trail.slice(trail.indexOf(folder)), folder]
      : [...(imported.get(folder) ?? [])].map((next) => cycleFrom(next, [...trail, folder])).find(Boolean);
  return [...imported.keys()].map((folder) => cycleFrom(folder, [])).find(Boolean);
}

/** Returns a message for each forbidden import of a file. */
function arrowViolations({ path, text }: SourceFile): string[] {
  const from = moduleOf(path);
  if (from === undefined) return [];
  const allowed = mayImport[from];
  if (allowed === undefined) return [`${path} is not in the layer table`];
  const violations: string[] = [];
  for (const { specifier, typeOnly, isDynamic } of importsOf(text)) {
    // A cached script cannot import its packages itself. The imports in its source are checked there.
    if (path === 'harness/support/cached-script.ts' && specifier === '(id)') continue;
    if (specifier.startsWith('(')) violations.push(`${path} imports an expression: ${specifier}`);
    if (!specifier.startsWith('.')) continue;
    const target = join(dirname(path), specifier);
    const to = moduleOf(target);
    if (target === 'index.ts') violations.push(`${path} imports index.ts`);
    if (target.startsWith('..') || ['package.json', './', 'index.ts'].includes(target) || to === from) continue;
    if (isDynamic && registries[path]?.includes(target)) continue;
    if (typeOnly && /^(?:races|suite)\/model\//.test(target) && !['races', 'suite'].includes(from)) continue;
    // Checkers and targets share only the descriptors of faults.
    if (from === 'checkers' && target === 'node-contract/fault.ts') continue;
    if (typeOnly && dataShapes.has(`${from} -> ${to}`)) continue;
    if (to === undefined || !allowed.includes(to))
      violations.push(`${path} (${from}) imports ${target} (${to ?? 'aside'})`);
  }
  return violations;
}

/**
 * Returns the imports that go against `innerLayers`. The files directly in engine/ are below its folders, and may import only their
 * types. Those directly in a product are above its folders.
 */
function layerViolations({ path, text }: SourceFile): string[] {
  const [module = ''] = path.split('/');
  const layers = innerLayers[module];
  if (layers === undefined) return [];
  const folderOf = (file: string): string | undefined => /^[^/]+\/([^/]+)\//.exec(file)?.[1];
  const rootRank = module === 'engine' ? -1 : layers.length;
  const rankOf = (file: string): number => (folderOf(file) ? layers.indexOf(folderOf(file)!) : rootRank);
  if (folderOf(path) !== undefined && rankOf(path) < 0) return [`${path} is in an unknown folder of ${module}/`];
  return importsOf(text).flatMap(({ specifier, typeOnly, isDynamic }) => {
    const target = join(dirname(path), specifier);
    if (!specifier.startsWith('.') || !target.startsWith(`${module}/`) || rankOf(target) <= rankOf(path)) return [];
    const isAllowed = rankOf(path) < 0 && (typeOnly || (isDynamic && registries[path]?.includes(target)));
    return isAllowed ? [] : [`${path} imports ${target}`];
  });
}

/** Whether code outside its imports and comments uses a name of `races` or of suites. */
const mentionsProduct = (text: string): boolean =>
  /\.trial\b|\btrial\??:|'trial'\]|[hH]arvest(?:[A-Z?]|ed[A-Z])|\.harvest\b|RaceSearch|\brace\?:|'(?:races|suite)'|\.suite\b/.test(
    withoutComments(text).replace(/^import[^;]*;/gm, ''),
  );

/** Returns a deterministic file's uses of clocks, randomness, and engine-dependent functions. */
function realTimeViolations({ path, text }: SourceFile): string[] {
  if (moduleOf(path) === realTimeModule || !deterministicModules.some((name) => path.startsWith(`${name}/`))) return [];
  const allowed = realTimeAllowed[path] ?? [];
  const used = new Set([...codeOnly(text).matchAll(forbiddenNames)].map((match) => match[0]));
  return [...used].filter((name) => !allowed.includes(name)).map((name) => `${path} uses ${name}`);
}

function sourceFiles(): SourceFile[] {
  return readdirSync(root, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile() && /(?<!\.d)\.tsx?$/.test(entry.name) && !/\.test\.tsx?$/.test(entry.name))
    .map((entry) => relative(root, join(entry.parentPath, entry.name)).replaceAll('\\', '/'))
    .filter(
      (path) => !aside.has(path.split('/')[0] as string) && !path.includes('/testing/') && !/\.config\.ts$/.test(path),
    )
    .sort()
    .map((path) => ({ path, text: readFileSync(join(root, path), 'utf8') }));
}

describe('imports between modules', () => {
  test('every import in the tree follows the table', () => {
    const files = sourceFiles();
    expect(files.length).toBeGreaterThan(20);
    expect(files.flatMap(arrowViolations)).toEqual([]);
  });

  test('a forbidden import is detected in any syntax', () => {
    const violating = [
      `import { stats } from '../checkers/stats.ts';`,
      `import type { Checker } from "../checkers/checker.ts";`,
      `export * from '../checkers/checker.ts';`,
      `import {\n  stats,\n} from '../checkers/stats.ts';`,
      `import '../checkers/stats.ts';`,
      `const lazy = await import('../checkers/stats.ts');`,
      'const lazy = await import(`../checkers/stats.ts`);',
      `new Worker(new URL('../checkers/worker.ts', import.meta.url));`,
    ];
    for (const text of violating) {
      expect(arrowViolations({ path: 'node-contract/made-up.ts', text }), text).toHaveLength(1);
    }
  });

  test('importing an expression is forbidden, because it cannot be checked', () => {
    expect(arrowViolations({ path: 'nemesis/made-up.ts', text: 'await import(name);' })).toHaveLength(1);
  });

  test('modules in the same layer cannot import each other, and none can import an entry point', () => {
    expect(arrowViolations({ path: 'nemesis/x.ts', text: `import '../workloads/index.ts';` })).toHaveLength(1);
    expect(
      arrowViolations({ path: 'runtime/sim/timed/x.ts', text: `import '../../../reports/store.ts';` }),
    ).toHaveLength(1);
    expect(arrowViolations({ path: 'reports/x.ts', text: `import '../cli/main.ts';` })).toHaveLength(1);
    expect(arrowViolations({ path: 'harness/x.ts', text: `import { run } from '../index.ts';` })).toHaveLength(1);
    const real = `import { realSystems } from '../targets/real/index.ts';`;
    expect(arrowViolations({ path: 'runtime/x.ts', text: real })).toHaveLength(1);
    expect(arrowViolations({ path: 'cli/x.ts', text: real })).toEqual([]);
    expect(arrowViolations({ path: 'targets/x.ts', text: `import './real/index.ts';` })).toHaveLength(1);
    expect(arrowViolations({ path: 'targets/real/x.ts', text: `import '../index.ts';` })).toHaveLength(1);
  });

  test('allowed imports, comments, and packages are accepted', () => {
    expect(arrowViolations({ path: 'checkers/x.ts', text: `import type { Op } from '../history/op.ts';` })).toEqual([]);
    expect(
      arrowViolations({ path: 'node-contract/x.ts', text: `// import '../cli/main.ts'\nimport 'node:fs';` }),
    ).toEqual([]);
    expect(arrowViolations({ path: 'runtime/sim/timed/x.ts', text: `import '../../contract.ts';` })).toEqual([]);
    expect(arrowViolations({ path: 'cli/x.ts', text: `import '../targets/reference/raft/raft.ts';` })).toEqual([]);
  });

  test('no file imports index.ts', () => {
    for (const path of ['engine/x.ts', 'cli/x.ts', 'races/x.ts'])
      expect(arrowViolations({ path, text: `await import('../index.ts');` }), path).toHaveLength(1);
  });

  test.each([
    [0, 'harness/x.ts', `import type { Trial } from '../races/model/trial.ts';`],
    [1, 'harness/x.ts', `import { hasFullyPassed } from '../races/model/verdict.ts';`],
    [1, 'engine/x.ts', `import type { BuiltSuite } from '../suite/command/built-suite.ts';`],
    [0, 'engine/search-kinds.ts', `await import('../races/kind.ts');`],
    [1, 'engine/search-kinds.ts', `import '../races/kind.ts';`],
    [1, 'engine/x.ts', `await import('../races/kind.ts');`],
    [1, 'suite/x.ts', `import type { Trial } from '../races/model/trial.ts';`],
  ])('only the registries load a product: %d violations in %s with %s', (count, path, text) => {
    expect(arrowViolations({ path, text })).toHaveLength(count);
  });

  test('shared code names a product only for a listed reason', () => {
    const isShared = (path: string): boolean =>
      !['races', 'suite', 'entry'].includes(moduleOf(path)!) &&
      !(path in registries) &&
      !path.startsWith('engine/options/');
    const naming = sourceFiles().filter(({ path, text }) => isShared(path) && mentionsProduct(text));
    expect(naming.map(({ path }) => path)).toEqual(Object.keys(namesProduct).sort());
  });

  test('subfolders import in one direction', () => {
    expect(sourceFiles().flatMap(layerViolations)).toEqual([]);
    for (const [path, text] of [
      ['harness/spec/x.ts', `import type { Results } from '../results/results.ts';`],
      ['engine/runs/x.ts', `await import('../explore/explore.ts');`],
      ['engine/x.ts', `import './runs/run.ts';`],
      ['races/command/x.ts', `import '../kind.ts';`],
      ['harness/helpers/x.ts', ''],
    ])
      expect(layerViolations({ path, text }), path).toHaveLength(1);
  });

  test.each(Object.entries(innerLayers))('%s/README.md lists its folders in that order', (module, layers) => {
    const page = readFileSync(join(root, module, 'README.md'), 'utf8');
    expect([...page.matchAll(/^\| `([a-z-]+)\/` /gm)].map((row) => row[1])).toEqual(layers);
  });

  test('the folders of checkers/ share only models/', () => {
    const files = sourceFiles();
    expect(files.flatMap(checkerArrowViolations)).toEqual([]);
    for (const text of [
      `import '../linearizable/judge-object.ts';`,
      `import type { Failing } from '../linearizable/explain.ts';`,
    ]) {
      expect(checkerArrowViolations({ path: 'checkers/sequential/x.ts', text }), text).toHaveLength(1);
      expect(checkerArrowViolations({ path: 'checkers/models/x.ts', text }), text).toHaveLength(1);
      expect(checkerArrowViolations({ path: 'checkers/linearizable/x.ts', text }), text).toEqual([]);
    }
    expect(checkerArrowViolations({ path: 'checkers/x.ts', text: `import './models/model.ts';` })).toHaveLength(1);
    expect(checkerArrowViolations({ path: 'checkers/session/x.ts', text: `import '../models/model.ts';` })).toEqual([]);
    expect(checkerArrowViolations({ path: 'checkers/session/x.ts', text: `import '../checker.ts';` })).toEqual([]);
    expect(checkerArrowViolations({ path: 'checkers/classic/x.ts', text: '' })).toHaveLength(1);
  });

  test('the folders of runtime/ have no import cycle', () => {
    expect(runtimeCycle(sourceFiles())).toBeUndefined();
    const cyclic = [
      { path: 'runtime/a/x.ts', text: `import '../b/x.ts';` },
      { path: 'runtime/b/x.ts', text: `import '../x.ts';` },
      { path: 'runtime/x.ts', text: `import type { X } from './a/x.ts';` },
    ];
    expect(runtimeCycle(cyclic)).toEqual(['runtime/a/', 'runtime/b/', 'runtime/', 'runtime/a/']);
  });

  test.each([
    ['only the real runtimes import runtime/real/', /^runtime\/(?!real\/)/, 'runtime/real/'],
    ['the front end for Linux does not import the one for Node.js', /^runtime\/sim\/linux\//, 'runtime/sim/nodejs/'],
    ['the front end for Node.js does not import the one for Linux', /^runtime\/sim\/nodejs\//, 'runtime/sim/linux/'],
  ])('%s', (_, importers, forbidden) => {
    const files = sourceFiles().filter(({ path }) => importers.test(path));
    const imported = files.flatMap(({ path, text }) =>
      importsOf(text).map((each) => join(dirname(path), each.specifier)),
    );
    expect(imported.length).toBeGreaterThan(20);
    expect(imported.filter((path) => path.startsWith(forbidden))).toEqual([]);
  });

  test('a folder that is missing from the table is rejected', () => {
    expect(arrowViolations({ path: 'helpers/x.ts', text: '' })).toHaveLength(1);
  });

  test('the manual has the same tables', () => {
    const namesIn = (cell: string): string[] =>
      [...cell.replace('the core', `\`${core.join('` `')}\``).matchAll(/`([a-z/-]+)`/g)].map(
        (name) => name[1] as string,
      );
    const [, folders] = readFileSync(join(root, 'docs/ARCHITECTURE.md'), 'utf8').split('\n## ');
    const rows = [...folders.matchAll(/^\| `([a-z/-]+)` +\| ([^|]*) \|/gm)];
    const documented = Object.fromEntries(
      rows.map((row) => [row[1], row[2].includes('all of the above') ? belowEngine : namesIn(row[2])]),
    );
    const { entry: _, playground: __, ...modules } = mayImport;
    expect(documented).toEqual(modules);
    const page = readFileSync(join(root, 'checkers/README.md'), 'utf8');
    const inner = [...page.matchAll(/^\| `checkers\/([a-z]+)` +\| ([^|]*) \|/gm)].map((row) => [
      row[1] as string,
      [...(row[2] as string).matchAll(/`checkers\/([a-z]+)`/g)].map((name) => name[1] as string),
    ]);
    expect(Object.fromEntries(inner)).toEqual(withinCheckers);
  });
});

describe('clocks and randomness', () => {
  test('are not used in deterministic modules', () => {
    expect(sourceFiles().flatMap(realTimeViolations)).toEqual([]);
  });

  test('are detected only in the code of deterministic modules', () => {
    for (const text of [
      'Date.now()',
      'Math.random()',
      'setTimeout(f, 1)',
      'performance.now()',
      'Math.log(x)',
      'a.localeCompare(b)',
    ]) {
      expect(realTimeViolations({ path: 'targets/reference/raft/x.ts', text }), text).toHaveLength(1);
    }
    expect(realTimeViolations({ path: 'runtime/real/process/x.ts', text: 'Date.now()' })).toEqual([]);
    expect(realTimeViolations({ path: 'targets/real/etcd/x.ts', text: 'Date.now()' })).toEqual([]);
    expect(
      realTimeViolations({ path: 'targets/reference/raft/x.ts', text: "// Date\nconst x = 'Date.now()';" }),
    ).toEqual([]);
  });

  test('are allowed only for files that exist', () => {
    const paths = new Set(sourceFiles().map((file) => file.path));
    for (const path of Object.keys(realTimeAllowed)) expect(paths, path).toContain(path);
  });
});

describe("a spec's options", () => {
  const keyedRead = (object: string): RegExp => new RegExp(`${object}(?:\\??\\.\\w|(?:\\?\\.)?\\[)| in ${object}\\b`);
  /** Matches `{ options }: TestSpec`, `{ options }: Pick<TestSpec, …>`, and `{ options } = spec`. */
  const destructuring = /\{[^{}]*\boptions\b(?!:)[^{}]*\}(?:: (?:Pick<)?TestSpec\b| = (?:\w+\.)*spec;)/;

  /** Whether a top-level declaration reads an option from the text in `TestSpec.options`, where a typo would compile. */
  const readsByKey = (text: string): boolean =>
    text
      .replace(/\/\*.*?\*\/|^ *\/\/.*?$/gms, '')
      .split(/\n\n(?=\S)/)
      .some(
        (code) =>
          keyedRead('[\\w.#]*[sS]pec\\??\\.options').test(code) ||
          (destructuring.test(code) && keyedRead('(?<![\\w.])options').test(code)),
      );

  test('are read through specOptions, except in harness/options', () => {
    const readers = sourceFiles().filter(({ path, text }) => !path.startsWith('harness/options/') && readsByKey(text));
    expect(readers.map(({ path }) => path)).toEqual([]);
  });

  test.each([
    [true, "spec.options['max-outage']"],
    [true, 'test.spec.options.strict'],
    [true, "'tls' in this.#spec.options"],
    [true, 'const f = ({ nodes, options }: TestSpec) => options[name];'],
    [true, 'const { options } = test.spec;\nreturn options.image;'],
    [false, 'specOptions(spec).strict'],
    [false, 'Object.entries(spec.options)'],
    [false, "const f = ({ options }: Placement) => options['min.insync.replicas'];"],
  ])('reading by key is %s of %j', (expected, text) => {
    expect(readsByKey(text)).toBe(expected);
  });
});
