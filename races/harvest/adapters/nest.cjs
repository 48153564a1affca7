// Records what the overridden guards of NestJS add to a request that they admit, and restores that for single requests.
// The server's own guard runs first, because it may take a lock without which the application would have a race.
// Its refusal is kept if it may be based on stored data, such as a used token or the role of a user who has really logged in.

const { readFileSync } = require('node:fs');
const { createRequire } = require('node:module');
const { resolve } = require('node:path');
const { isDate } = require('node:util').types;
const { addPrefixes } = require('./nest-prefix.cjs');

const valueLengthMax = 2 ** 16;

/** With these statuses, a guard refuses a request because of other requests. */
const contentionStatuses = [409, 423, 429];

/** A mixin, such as `AuthGuard('jwt')`, has a random name in each process. */
function nameOf(type) {
  const [, declared] = /^class\s+(?!extends\b)([\w$]+)/.exec(String(type)) ?? [];
  return declared === undefined || declared.includes(type.name) ? type.name : declared;
}

/** Returns undefined if the value is too large, or if JSON cannot express it. */
function describe(value) {
  try {
    const text = JSON.stringify(value, function (key, each) {
      return isDate(this[key]) ? { $date: each } : each;
    });
    return text.length > valueLengthMax ? undefined : JSON.parse(text);
  } catch {
    return undefined;
  }
}

/** GraphQL has the request in a resolver's third argument. */
const requestIn = (args, type) => (type === 'graphql' ? args[2]?.req : args[0]);

/** The context of each raw request. */
const contexts = new WeakMap();

let hasTestingModule = false;

/** The field `nest` makes ftest load this file in the server. */
const contextOf = (request) => (hasTestingModule ? { nest: true, ...contexts.get(request) } : undefined);

function followGuard(guard, name) {
  // A proxy keeps the methods of a mock function.
  guard.canActivate = new Proxy(guard.canActivate, {
    apply(canActivate, self, args) {
      const request = args[0]?.getArgs && requestIn(args[0].getArgs() ?? [], args[0].getType?.());
      if (!request?.headers) return Reflect.apply(canActivate, self, args);
      const before = { ...request };
      const note = (isAdmitted) => {
        if (!isAdmitted) return isAdmitted;
        const changed = Object.entries(request).filter(([key, value]) => value !== before[key] && !isOfStream(key));
        const fields = Object.fromEntries(changed.map(([key, value]) => [key, describe(value)]));
        const raw = request.raw ?? request;
        contexts.set(raw, { guards: { ...contexts.get(raw)?.guards, [name]: fields } });
        return isAdmitted;
      };
      const result = Reflect.apply(canActivate, self, args);
      return result?.then ? result.then(note) : note(result);
    },
  });
}

/** Node.js may change these fields while a guard waits. */
const isOfStream = (key) => key.startsWith('_') || key === 'complete';

/** The names under which each guard is followed. Tests may share one object between guards and modules. */
const followedGuards = new WeakMap();
const followedBuilders = new WeakSet();

function followOverrides({ overloadsMap, container }) {
  for (const type of [...overloadsMap.keys()].filter((each) => each?.prototype?.canActivate)) {
    const owners = [...container.getModules().values()].flatMap(({ injectables, providers }) => [
      injectables,
      providers,
    ]);
    for (const guard of owners.map((each) => each.get(type)?.instance)) {
      const names = followedGuards.get(guard) ?? [];
      if (typeof guard?.canActivate !== 'function' || names.includes(nameOf(type))) continue;
      followedGuards.set(guard, [...names, nameOf(type)]);
      followGuard(guard, nameOf(type));
    }
  }
}

/** Takes the exports of `@nestjs/testing`. */
function record(testing) {
  const prototype = testing?.TestingModuleBuilder?.prototype;
  if (prototype === undefined || followedBuilders.has(prototype)) return;
  followedBuilders.add(prototype);
  const { compile } = prototype;
  prototype.compile = async function (...args) {
    const compiled = await compile.apply(this, args);
    hasTestingModule = true;
    followOverrides(this);
    return compiled;
  };
}

function guardsOf(request) {
  const key = request?.headers?.['x-ftest-context'];
  if (!/^[0-9a-f]+$/.test(key ?? '')) return undefined;
  const text = readFileSync(`${process.env.FTEST_HARVEST_CONTEXTS}/${key}`, 'utf8');
  return JSON.parse(text, (_, value) => (value?.$date ? new Date(value.$date) : value)).guards;
}

/** Runs a guard. It cannot have asked a database unless it has waited for the event loop. */
async function outcomeOf(activate) {
  let hasWaited = false;
  const timer = setImmediate(() => {
    hasWaited = true;
  });
  const [{ value: isAdmitted, reason: error }] = await Promise.allSettled([activate()]);
  clearImmediate(timer);
  return { isAdmitted, error, hasWaited };
}

/** The requests whose user comes from a test. GraphQL runs the guards of one request several times. */
const withTestUser = new WeakSet();

function replay({ GuardsConsumer: { prototype } }) {
  const { tryActivate } = prototype;
  prototype.tryActivate = function (guards, args, instance, callback, type) {
    const request = requestIn(args, type);
    const recorded = guardsOf(request) ?? {};
    const activate = (some) => tryActivate.call(this, some, args, instance, callback, type);
    const restored = (guard, fields) => ({
      async canActivate() {
        const hasRealUser = Boolean(request.user) && !withTestUser.has(request);
        const { isAdmitted, error, hasWaited } = await outcomeOf(() => activate([guard]));
        if (!isAdmitted && (hasWaited || hasRealUser || contentionStatuses.includes(error?.getStatus?.()))) {
          if (error !== undefined) throw error;
          return false;
        }
        if (fields.user && !(isAdmitted && request.user)) withTestUser.add(request);
        for (const [key, value] of Object.entries(fields)) if (!isAdmitted || !request[key]) request[key] = value;
        return true;
      },
    });
    return activate(
      guards?.map((guard) => {
        const fields = recorded[nameOf(guard.constructor)];
        return fields === undefined ? guard : restored(guard, fields);
      }),
    );
  };
}

/** Returns undefined if the project has no such module, or if this Node.js cannot require it. */
function projectModule(id) {
  for (const from of ['package.json', ...process.argv.slice(1, 2)]) {
    try {
      return createRequire(resolve(from))(id);
    } catch {
      // The program may be in another package than the working directory.
    }
  }
  return undefined;
}

if (process.env.FTEST_HARVEST_CONTEXTS) {
  const consumer = projectModule('@nestjs/core/guards/guards-consumer.js');
  if (consumer !== undefined) replay(consumer);
  const routing = ['common', 'core/nest-application.js', 'core/router/route-path-factory.js'].map((id) =>
    projectModule(`@nestjs/${id}`),
  );
  if (routing.every(Boolean)) addPrefixes(Object.assign({}, ...routing));
}

module.exports = { contextOf, projectModule, record };
