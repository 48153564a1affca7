const os = require('node:os');
const path = require('node:path');
const readline = require('node:readline');
const { parseArgs } = require('node:util');
const { probe, failure, once } = require('./probing.cjs');

probe('arguments', () => [process.argv.slice(1), require.main === module, parseArgs({ strict: false })]);
probe('identity', () => [
  require('node:process') === process,
  globalThis.process === process,
  `${process}`,
  global === globalThis,
]);

probe('environment', () => {
  process.env.NUMBER = 1;
  const { NUMBER } = process.env;
  delete process.env.NUMBER;
  return [NUMBER, Object.keys(process.env).sort()];
});

probe('working folder', async () => {
  const before = [process.cwd() === __dirname, path.resolve('a') === path.join(__dirname, 'a')];
  process.chdir('..');
  return [before, path.relative('.', __dirname), await failure(() => process.chdir('missing'), ['code', 'syscall'])];
});

probe('stdin', async () => {
  const lines = [];
  for await (const line of readline.createInterface({ input: process.stdin })) lines.push(line);
  return lines;
});

probe('stdout', async () => {
  console.log('%s %d', 'text', 1, { a: [1] });
  console.table([{ a: 1 }]);
  require('node:fs').writeSync(1, 'by descriptor\n');
  await new Promise((resolve) => process.stdout.write('with a callback\n', resolve));
  return [process.stdout.isTTY, process.stdout.fd];
});

probe('warning', async () => {
  process.emitWarning('careful', { type: 'Custom', code: 'C1' });
  const [{ name, code, message }] = await once(process, 'warning');
  return [name, code, message];
});

probe('signal', () => {
  process.kill(
    process.pid,
    'SIGUSR2',
    process.once('SIGUSR2', () => {}),
  );
  return Promise.all([once(process, 'SIGUSR2'), process.kill(process.pid, 0)]);
});

probe('globals', () => {
  globalThis.declared = 1;
  new Function('implicit = declared + 1')();
  const seen = [globalThis.implicit, 'declared' in globalThis, Object.keys(globalThis).includes('implicit')];
  delete globalThis.declared;
  return [...seen, typeof declared, globalThis.Array === Array];
});

probe('machine', () => [typeof os.hostname(), os.cpus().length > 0, os.tmpdir(), process.memoryUsage().rss > 0]);

probe('members', () => ['report', 'availableMemory', 'constrainedMemory'].map((name) => typeof process[name]));

probe('observer', async () => {
  const seen = new Promise((resolve) => new PerformanceObserver(resolve).observe({ entryTypes: ['measure'] }));
  performance.mark('a', { startTime: 1 });
  performance.mark('b', { startTime: 3 });
  performance.measure('m', 'a', 'b');
  return [
    (await seen).getEntries().map(({ name, duration }) => [name, duration]),
    performance.getEntriesByType('mark').length,
  ];
});
