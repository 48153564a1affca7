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

probe('setting the current ids', () => [process.setgid(process.getgid()), process.setuid(process.getuid())]);

probe('exception capture', async () => {
  const captured = new Promise((resolve) => process.setUncaughtExceptionCaptureCallback(resolve));
  setImmediate(() => {
    throw new Error('captured');
  });
  const seen = [(await captured).message, process.hasUncaughtExceptionCaptureCallback()];
  process.setUncaughtExceptionCaptureCallback(null);
  return [...seen, process.hasUncaughtExceptionCaptureCallback()];
});

probe('heap statistics', () => {
  const v8 = require('node:v8');
  const spaces = v8.getHeapSpaceStatistics();
  // The two simulated runs must agree on standard error too.
  console.error(spaces, v8.getHeapCodeStatistics());
  return [spaces.map((space) => [space.space_name, Object.keys(space)]), Object.keys(v8.getHeapCodeStatistics())];
});

probe('navigator', () => globalThis.navigator && navigator.hardwareConcurrency === os.availableParallelism());

probe('web storage', () => {
  if (typeof sessionStorage === 'undefined') return 'absent';
  const seen = [typeof localStorage, sessionStorage instanceof Storage, sessionStorage.length];
  sessionStorage.setItem('a', 1);
  sessionStorage.b = 2;
  seen.push(sessionStorage.a, sessionStorage.getItem('b'), Object.keys(sessionStorage).sort());
  delete sessionStorage.a;
  return [...seen, sessionStorage.getItem('a'), sessionStorage.key(0), 'b' in sessionStorage];
});

probe('Temporal.Now', () => {
  if (typeof Temporal === 'undefined') return 'absent';
  const { Now } = Temporal;
  const local = [Now.plainDateTimeISO('UTC'), Now.plainDateISO('UTC').toPlainDateTime(Now.plainTimeISO('UTC'))];
  const times = [Now.instant(), Now.zonedDateTimeISO(), ...local.map((each) => each.toZonedDateTime('UTC'))];
  return times.map(({ epochMilliseconds }) => Math.abs(epochMilliseconds - Date.now()) < 60_000);
});

probe('randomUUIDv7', () => {
  const id = require('node:crypto').randomUUIDv7?.();
  if (id === undefined) return 'absent';
  // The two simulated runs must agree on standard error too.
  console.error(id);
  const timeMs = Number.parseInt(id.replace('-', '').slice(0, 12), 16);
  return [/^\w{8}-\w{4}-7\w{3}-[89ab]\w{3}-\w{12}$/.test(id), Math.abs(timeMs - Date.now()) < 60_000];
});

probe('connection defaults', () => {
  const net = require('node:net');
  const before = net.getDefaultAutoSelectFamily();
  net.setDefaultAutoSelectFamily(false);
  net.setDefaultAutoSelectFamilyAttemptTimeout(1);
  const seen = [before, net.getDefaultAutoSelectFamily(), net.getDefaultAutoSelectFamilyAttemptTimeout()];
  const lookup = (_, { all }) => seen.push(all);
  net.connect({ host: 'localhost', port: 1, lookup }).destroy();
  return seen;
});

probe('exports of http', () => {
  const http = require('node:http');
  return [http.WebSocket === globalThis.WebSocket, typeof http.setGlobalProxyFromEnv?.()];
});
