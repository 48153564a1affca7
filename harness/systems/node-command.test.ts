import { expect, test } from 'vitest';
import { nodeCommandOf, runsOnlyNode, scriptCommandOf } from './node-command.ts';

test.each([
  ['node server.js --port 80', { file: 'server.js', args: ['--port', '80'], execArgv: [] }],
  ['/usr/bin/node --max-old-space-size=512 dist/main', { file: 'dist/main', args: [] }],
  ['npx tsx src/main.ts -r x', { file: 'src/main.ts', args: ['-r', 'x'], runner: 'tsx' }],
  ['node -r dotenv/config --import=./setup.mjs --import tsx a.ts', { file: 'a.ts' }],
  [
    'node --env-file .env --env-file=b.env a.js',
    { file: 'a.js', execArgv: ['--env-file', '.env', '--env-file=b.env'] },
  ],
  ['pnpm exec ts-node -P x.json a.ts', { runner: 'ts-node', file: 'a.ts' }],
])('%s is a program', (line, expected) => {
  expect(nodeCommandOf(line.split(' '))).toMatchObject(expected);
});

test.each(['node', 'node -e 1', 'npm start', 'python3 node', 'my-node a.js'])('%s is not', (line) => {
  expect(nodeCommandOf(line.split(' '))).toBeUndefined();
});

test.each([
  ['npm start', { name: 'start', args: [] }],
  ['npm run -s serve -- --port 80', { name: 'serve', args: ['--port', '80'] }],
  ['yarn serve --port 80', { name: 'serve', args: ['--port', '80'] }],
  ['pnpm run serve', { name: 'serve' }],
  ['node --run serve', { name: 'serve' }],
])('%s is a script', (line, expected) => {
  expect(scriptCommandOf(line.split(' '))).toMatchObject(expected);
});

test.each(['npm install', 'npm start --prefix app', 'pnpm --filter app start', 'node start'])(
  '%s is not a script',
  (line) => {
    expect(scriptCommandOf(line.split(' '))).toBeUndefined();
  },
);

test('every process of a plan must be a Node.js program', () => {
  const app = { command: ['node', 'a.js'] };
  expect(runsOnlyNode({ entrypoint: ['node'], command: ['a.js'] })).toBe(true);
  expect(runsOnlyNode({ processes: { app, other: app } })).toBe(true);
  expect(runsOnlyNode({ processes: { app, db: { command: ['postgres'] } } })).toBe(false);
});
