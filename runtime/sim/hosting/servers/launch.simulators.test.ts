import { execa } from 'execa';
import { expect, test } from 'vitest';
import { errorWith } from '../../../../dev/testing/error-with.ts';
import { useCluster } from '../../nodejs/testing/cluster.ts';

const { outputOf } = useCluster();

const scripts = {
  start: 'npm run serve -- last',
  serve: `cross-env A="one two" B=$GIVEN node -r ./first.js main.js '$A' \${MISSING:-80} $npm_package_version`,
  both: 'tsc && node main.js',
  nest: 'nest start',
  built: 'node main.js',
  prebuilt: 'tsc',
  loop: 'npm run loop',
  glob: 'node main.js *.json',
};

const files = {
  'package.json': JSON.stringify({ version: '1.2.3', scripts }),
  'first.js': `console.log('first')`,
  'second.js': `console.log('second')`,
  'third.mjs': `console.log('third')`,
  'main.js': 'console.log(JSON.stringify([process.env.A, process.env.B, ...process.argv.slice(2)]))',
  'a.env': 'A=file\nB=file\nNODE_OPTIONS="-r ./second.js"',
  'hook.js': `const load = require.extensions['.js'];
    require.extensions['.js'] = (module, file) => {
      const { _compile } = module;
      module._compile = (text) => _compile.call(module, text.replace('first', 'hooked'), file);
      load(module, file);
    }`,
  'rejects.js': `process.on('exit', (code) => console.log('exit', code)); Promise.reject(1); process.emitWarning('w')`,
  'zone.js': `process.env.TZ = 'Pacific/Chatham'`,
};

test.for(['npm start', 'yarn start', 'pnpm run start'])('%s runs the script', async (command) => {
  expect(await outputOf(command, files, { GIVEN: 'b' })).toEqual(['first', '["one two","b","$A","80","1.2.3","last"]']);
});

test('NODE_OPTIONS comes before the command line, and --require before --import', async () => {
  const lines = await outputOf('node -r ./second.js main.js', files, {
    NODE_OPTIONS: '--import=./third.mjs --require "./first.js" --max_old_space_size=100',
  });
  expect(lines.slice(0, 3)).toEqual(['first', 'second', 'third']);
});

test('--env-file has defaults for the plan, and may set NODE_OPTIONS', async () => {
  const command = 'node --env-file=a.env --env-file-if-exists=missing.env main.js';
  expect(await outputOf(command, files, { B: 'plan' })).toEqual(['second', '["file","plan"]']);
  await expect(outputOf('node --env-file=missing.env main.js', files)).rejects.toEqual(
    errorWith('file-access', 'missing.env'),
  );
});

test.for([
  ['tsx runner.js', 'true false'],
  ['node --import tsx runner.js', 'false false'],
  ['node -r ts-node/register runner.js', 'false true'],
])('a library recognizes the runner in %s as in real Node.js', async ([command, expected]) => {
  const source = `console.log(String(process._preload_modules).includes('tsx'), Symbol.for('ts-node.register.instance') in process)`;
  expect(await outputOf(command, { 'runner.js': source })).toEqual([expected]);
});

test('an asynchronous write to the output is not lost by an exit', async () => {
  const source = `require('fs').write(1, 'the port is taken', () => {}); process.exit(1)`;
  expect(await outputOf('node main.js', { 'main.js': source })).toEqual(['the port is taken']);
});

test.for([
  ['process.exit(1)', [expect.stringMatching(/^ftest: .*\nError: no plugin/)]],
  ['(console.log("failed"), process.exit(1))', ['failed']],
  ['process.exit(0)', []],
])(
  'an uncaught error whose handler calls %s is added to the log only if it ends the program silently',
  async ([handler, lines]) => {
    const source = `process.on('unhandledRejection', () => ${handler}); Promise.reject(new Error('no plugin'))`;
    expect(await outputOf('node main.js', { 'main.js': source })).toEqual(lines);
  },
);

test('a hook can transform JavaScript', async () => {
  expect(await outputOf('node -r ./hook.js first.js', files)).toEqual(['hooked']);
});

test.for([
  ['none', 'exit 0'],
  ['warn', 'exit 0'],
  ['warn-with-error-code', 'exit 1'],
])('--unhandled-rejections=%s', async ([mode, expected]) => {
  expect(await outputOf(`node --no-warnings --unhandled-rejections=${mode} rejects.js`, files)).toEqual([expected]);
});

test('a rejection still reaches its program after ftest has run a child process', async () => {
  const command = 'node --no-warnings --unhandled-rejections=warn-with-error-code rejects.js';
  await outputOf(command, files);
  await execa('true');
  expect(await outputOf(command, files)).toEqual(['exit 1']);
});

test("the zone of ftest's own process is accepted", async () => {
  const TZ = new Intl.DateTimeFormat().resolvedOptions().timeZone;
  expect(await outputOf('node first.js', files, { TZ })).toEqual(['first']);
});

test.for([
  ['npm run both', {}, 'tsc && node'],
  ['npm run nest', {}, 'nest start'],
  ['npm run built', {}, 'prebuilt'],
  ['npm run loop', {}, 'itself'],
  ['npm run glob', {}, '*.json'],
  ['npm run missing', {}, 'missing'],
  ['node --conditions development main.js', {}, '--conditions development'],
  ['node --loader ./hooks.mjs main.js', {}, '--loader'],
  ['ts-node --swc main.js', {}, '--swc'],
  ['node main.js', { NODE_OPTIONS: '--frozen-intrinsics' }, '--frozen-intrinsics in NODE_OPTIONS'],
  ['node main.js', { NODE_PATH: 'lib' }, 'NODE_PATH'],
  ['node main.js', { TZ: 'Pacific/Chatham' }, 'TZ=Pacific/Chatham'],
  ['node main.js', { LANG: 'fo_FO.UTF-8' }, 'LANG=fo_FO'],
  ['node zone.js', {}, 'TZ'],
])('%s with %j is refused', async ([command, environment, name]) => {
  await expect(outputOf(command, files, environment)).rejects.toEqual(errorWith('unsupported', name));
});
