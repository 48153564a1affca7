#!/bin/node
/** Every service and test command of the stack in stack.real-time.test.ts. The role is the first argument or the file's name. */
const fs = require('node:fs');
const http = require('node:http');
const net = require('node:net');

const { BUG, OUTSIDE, ANTITHESIS_OUTPUT_DIR: output } = process.env;
const emit = (record) => fs.appendFileSync(`${output}/sdk.jsonl`, `${JSON.stringify(record)}\n`);
const always = (condition, message) =>
  emit({ antithesis_assert: { message, assert_type: 'always', must_hit: true, hit: true, condition } });

const call = (host, path) =>
  new Promise((resolve, reject) => {
    const request = http.get({ host, path, agent: false, timeout: 20_000 }, async (response) =>
      resolve(Number((await response.toArray().catch(reject))?.join(''))),
    );
    request.on('error', reject).on('timeout', () => request.destroy());
  });

const serve = (answer) =>
  http
    .createServer((request, response) =>
      answer(request.url, request.socket).then(
        (value) => response.end(String(value)),
        () => response.destroy(),
      ),
    )
    .listen(80);

/** The test's own listener on the gateway stands for a real database that a .env file names. */
function connectOutside() {
  const hex = /\t00000000\t(\w{8})\t/.exec(fs.readFileSync('/proc/net/route', 'utf8'))[1];
  const socket = net.connect(OUTSIDE, Buffer.from(hex, 'hex').reverse().join('.'), () => socket.destroy());
  socket.on('error', () => {});
}

const isDeclared = (address) => address.includes('10.228.0.');

const roles = {
  migrate: () => fs.writeFileSync('/data/count', fs.readFileSync('/seed/count')),
  db() {
    // It fails here unless the migration has run.
    let count = Number(fs.readFileSync('/data/count', 'utf8'));
    fs.writeFileSync('/seed/count', 'overwritten');
    serve(async (path, { localAddress, remoteAddress }) => {
      if (isDeclared(localAddress) && !isDeclared(remoteAddress)) throw new Error('the caller has another subnet');
      if (path === '/add') fs.writeFileSync('/data/count', String(++count).padStart(9), { flag: 'r+' });
      return count;
    });
  },
  app() {
    // The simulator has no gateway.
    if (fs.existsSync('/proc/net/route')) connectOutside();
    serve(async (path) => {
      if (BUG === 'twice' && path === '/add') await call('db', path);
      return call(process.env.DB_ADDRESS ?? 'db', path);
    });
  },
  /** Waits for the database's port, as entrypoint scripts do, and then relies on it. */
  async worker() {
    const isOpen = () =>
      new Promise((resolve) => {
        const socket = net.connect(80, 'db', () => resolve(socket.destroy())).on('error', () => resolve(false));
      });
    while (!(await isOpen())) await new Promise((resolve) => setTimeout(resolve, 50));
    await call('db', '/');
  },
  health: () => call('127.0.0.1', '/'),
  ready: () => emit({ antithesis_setup: { status: 'complete' } }),
  idle: () => setInterval(() => {}, 1e6),
  parallel_driver_add: () => call('app', '/add').catch(() => {}),
  // Only ftest's kill ends this command.
  anytime_hang: () => setInterval(() => fs.writeFileSync('/heartbeat', ''), 50),
  async eventually_total() {
    fs.rmSync('/heartbeat', { force: true });
    await new Promise((resolve) => setTimeout(resolve, 300));
    always(!fs.existsSync('/heartbeat'), 'no other command is running');
    const before = await call('db', '/');
    always((await call('app', '/add')) === before + 1, 'no add is applied twice');
  },
};

roles[process.argv[2] ?? process.argv[1].split('/').at(-1)]();
