/** The ways in which a process ends. The argument selects one. */
const { log } = console;
const fail = (message) => {
  throw new Error(message);
};
process.on('exit', (code) => log('exit', code));

const endings = {
  idle: () => setTimeout(log, 2, 'timer'),
  'exit-code': () => Object.assign(process, { exitCode: 3 }),
  exit() {
    process.on('exit', () => Object.assign(process, { exitCode: 5 }));
    process.nextTick(log, 'tick');
    void Promise.resolve('microtask').then(log);
    try {
      process.exit(4);
    } finally {
      log('finally');
    }
  },
  'before-exit'() {
    let rounds = 0;
    process.on('beforeExit', (code) => log('beforeExit', code) ?? (++rounds < 3 && setImmediate(() => {})));
  },
  throw: () => setTimeout(() => process.nextTick(log, 'tick') ?? fail('timer')),
  reject: () => setTimeout(log, 50_000, Promise.reject(new Error('rejected'))),
  handled() {
    process.on('uncaughtException', (error, origin) => log(error.code ?? error.message, origin));
    process.nextTick(fail, 'tick');
    setTimeout(() => Promise.reject('not an error'), 1);
    setTimeout(() => {
      process.on('unhandledRejection', (reason, promise) => log(reason, promise instanceof Promise));
      void Promise.reject('reason');
      setImmediate(() => queueMicrotask(() => fail('microtask')));
    }, 1);
  },
  'handler-throws': () => log('start') ?? process.on('uncaughtException', () => fail('second')).nextTick(fail, 'first'),
  signal: () => setTimeout(log, 50_000, log('start'), process.kill(process.pid)),
  'handled-signal'() {
    const timer = setInterval(() => {}, 1000);
    process.on('SIGTERM', (name) => log(name) ?? clearInterval(timer)).kill(process.pid);
  },
  unref() {
    setInterval(log, 50_000, 'interval').unref();
    require('node:net').createServer().listen(0, '127.0.0.1').unref();
    require('node:dgram').createSocket('udp4').bind(0, '127.0.0.1').unref();
  },
  'request-throws'() {
    const http = require('node:http');
    const server = http.createServer(() => fail('handler'));
    server.listen(0, '127.0.0.1', () => http.get({ host: '127.0.0.1', port: server.address().port }));
  },
};
endings[process.argv[2]]();
