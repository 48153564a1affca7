// The adapter for Node.js. It records the requests to any HTTP server in the test's process, and those of Fastify's `inject`.
// docs/reference/harvest.md has the protocol.

const { createHook } = require('node:async_hooks');
const { subscribe } = require('node:diagnostics_channel');
const { appendFileSync } = require('node:fs');
const http = require('node:http');
const https = require('node:https');
const Module = require('node:module');
const { relative } = require('node:path');
const vm = require('node:vm');
const { threadId } = require('node:worker_threads');
const nest = require('./nest.cjs');
const sqlite = require('./sqlite.cjs');

const log = `${process.env.FTEST_HARVEST_LOGS}/${process.pid}.jsonl`;
const write = (event) => appendFileSync(log, `${JSON.stringify({ version: 1, ...event })}\n`, { mode: 0o600 });

const wantedTests = JSON.parse(process.env.FTEST_HARVEST_TESTS ?? 'null');

/** The threads of a process share its file. */
let lastId = threadId * 1e9;

/** The test that Mocha or node:test has started last. */
let startedTest;
/** Jest runs each file in a new context. */
const jestGlobals = [];
const jestGlobal = () => jestGlobals.findLast((each) => each.deref()?.expect)?.deref();

function testName() {
  const task = globalThis.__vitest_worker__?.current;
  if (task) return `${task.file?.name}: ${task.name}`;
  const state = jestGlobal()?.expect.getState?.();
  if (state?.testPath) return `${relative('', state.testPath)}: ${state.currentTestName ?? 'a hook'}`;
  return startedTest;
}

/** Reads the clock that fake timers move. A mock of `Date.now` may have a result for only so many calls. */
function testTimeMs() {
  try {
    const { Date: TestDate } = jestGlobal() ?? globalThis;
    return Number(new TestDate());
  } catch {
    return undefined;
  }
}

function followTestNames() {
  const { createContext } = vm;
  vm.createContext = function (...args) {
    const context = createContext.apply(this, args);
    if (process.env.JEST_WORKER_ID) jestGlobals.push(new WeakRef(context));
    return context;
  };
  const { load } = Module.prototype;
  Module.prototype.load = function (file) {
    load.call(this, file);
    if (/\/mocha\/lib\/runnable\.c?js$/.test(file)) followMocha(this.exports.Runnable ?? this.exports);
    if (wantedTests && /\/mocha\/lib\/suite\.c?js$/.test(file)) selectInMocha(this.exports.Suite ?? this.exports);
  };
  if (process.env.NODE_TEST_CONTEXT) followNodeTest();
}

/** Copying the data slows a test down. One that exceeds Mocha's usual 2 s keeps running, and its requests overlap those of the next. */
const mochaTimeoutMsMin = 20_000;

function followMocha({ prototype }) {
  const { run } = prototype;
  prototype.run = function (...args) {
    startedTest = this.fullTitle();
    if (this.timeout() > 0) this.timeout(Math.max(this.timeout(), mochaTimeoutMsMin));
    return run.apply(this, args);
  };
}

function selectInMocha({ prototype }) {
  const { addTest } = prototype;
  prototype.addTest = function (test) {
    addTest.call(this, test);
    if (!wantedTests.includes(test.fullTitle())) this.tests.pop();
    return this;
  };
}

/** Each test of node:test is an async resource. */
function followNodeTest() {
  const tests = new Map();
  createHook({
    init: (id, type, _, resource) => type === 'Test' && tests.set(id, new WeakRef(resource)),
    before(id) {
      const name = tests.get(id)?.deref()?.name;
      if (name !== undefined && !name.startsWith('<')) startedTest = name;
    },
  }).enable();
}

/** Jest has its own loader. Vitest imports its dependencies, which a hook for CommonJS misses if they are ES modules. */
function followNest() {
  const followJest = ({ prototype }) => {
    const { requireModuleOrMock } = prototype;
    prototype.requireModuleOrMock = function (from, id) {
      const exports = requireModuleOrMock.call(this, from, id);
      if (id === '@nestjs/testing') nest.record(exports);
      return exports;
    };
  };
  const { load } = Module.prototype;
  Module.prototype.load = function (file) {
    load.call(this, file);
    if (file.endsWith('/jest-runtime/build/index.js')) followJest(this.exports.default ?? this.exports);
    if (file.endsWith('/@nestjs/testing/index.js')) nest.record(this.exports);
  };
  if (process.env.VITEST) nest.record(nest.projectModule('@nestjs/testing'));
}

/** Returns the innermost line of the project that is running, or only its file if it may have been compiled. */
function callingPlace() {
  const { stackTraceLimit, prepareStackTrace } = Error;
  Object.assign(Error, { stackTraceLimit: 200, prepareStackTrace: (_, frames) => frames });
  const frames = new Error().stack.map((frame) => [frame.getFileName()?.replace('file://', ''), frame.getLineNumber()]);
  Object.assign(Error, { stackTraceLimit, prepareStackTrace });
  const [file, line] =
    frames.find(([path]) => path?.startsWith('/') && !path.includes('/node_modules/') && path !== __filename) ?? [];
  const isSource = /\.[cm]?js$/.test(file) && !process.env.JEST_WORKER_ID && !process.env.VITEST;
  return isSource ? `${file}:${line}` : file;
}

/** An ORM loads its driver on the line that configures it, but connects later, when that line is no longer on the stack. */
function followSqlite() {
  const { dlopen } = process;
  process.dlopen = function (...args) {
    const [addon, file] = args;
    const isSqlite = /sqlite[^/]*(?:\/prebuilds\/[^/]+)?\.node$/.test(file);
    if (isSqlite) write({ event: 'sqlite', place: callingPlace() ?? file });
    const result = dlopen.apply(this, args);
    if (isSqlite) sqlite.follow(addon.exports);
    return result;
  };
}

let hasReportedBuiltInSqlite = false;

/** ftest does not read this driver's rows. Loading it in order to patch it would print a warning. */
function reportBuiltInSqlite() {
  if (hasReportedBuiltInSqlite || !process.moduleLoadList?.includes('NativeModule sqlite')) return;
  hasReportedBuiltInSqlite = true;
  write({ event: 'sqlite', place: 'node:sqlite' });
}

let reportedVariables;

function reportVariables() {
  const entries = Object.entries((jestGlobal()?.process ?? process).env);
  // Jest's copy of the environment accepts any value.
  const values = Object.fromEntries(
    entries.flatMap(([name, value]) => (value === undefined ? [] : [[name, String(value)]])),
  );
  if (JSON.stringify(values) !== reportedVariables) write({ event: 'variables', values });
  reportedVariables = JSON.stringify(values);
}

/** @param describe Returns the route and the body when the response has ended. */
function record(request, response, describe) {
  const { method, url, originalUrl = url, headers } = request;
  reportVariables();
  reportBuiltInSqlite();
  const id = ++lastId;
  const pairs = Object.entries(headers).flatMap(([name, values]) =>
    [values].flat().map((each) => [name, String(each)]),
  );
  write({ event: 'begin', id, test: testName(), method, path: originalUrl, headers: pairs, timeMs: testTimeMs() });
  sqlite.begin(id, testName());
  let hasEnded = false;
  const finish = () => {
    if (hasEnded) return;
    hasEnded = true;
    const { route, body } = describe();
    write({
      event: 'end',
      id,
      status: response.statusCode,
      route,
      body: body.toString('base64'),
      context: nest.contextOf(request),
      sqlite: sqlite.end(id),
    });
  };
  response.prependListener('finish', finish).prependListener('close', finish);
}

/** The pattern of each raw request's route. */
const routes = new WeakMap();

const idSegment = /\/(?:\d+|(?=[\w-]*\d)[\w-]{12,})(?=\/|$)/g;

/** Express restores `baseUrl` when a request leaves its router. That prefix has the values of its parameters. */
function followExpress(request) {
  let route;
  Object.defineProperty(request, 'route', {
    configurable: true,
    get: () => route,
    set(value) {
      route = value;
      if (typeof value?.path === 'string')
        routes.set(request, (request.baseUrl ?? '').replace(idSegment, '/:id') + value.path);
    },
  });
}

/** Keeps the pieces of a body as its stream gets them, without consuming it. */
function keepBody(request) {
  const pieces = [];
  const { push } = request;
  request.push = function (piece, ...rest) {
    if (piece) pieces.push(Buffer.from(piece));
    return push.call(this, piece, ...rest);
  };
  return () => ({ route: routes.get(request), body: Buffer.concat(pieces) });
}

function followServers({ prototype }) {
  const { emit } = prototype;
  prototype.emit = function (event, ...args) {
    if (event === 'request') {
      followExpress(args[0]);
      record(args[0], args[1], keepBody(args[0]));
    }
    return emit.call(this, event, ...args);
  };
}

function followFastify({ fastify }) {
  fastify.addHook('onRequest', ({ raw, routeOptions }, reply, done) => {
    routes.set(raw, routeOptions?.url);
    if (raw._lightMyRequest) record(raw, reply.raw, keepBody(raw));
    done();
  });
}

if (process.env.FTEST_HARVEST_LOGS) {
  followTestNames();
  followNest();
  followSqlite();
  followServers(http.Server);
  followServers(https.Server);
  subscribe('fastify.initialization', followFastify);
}
