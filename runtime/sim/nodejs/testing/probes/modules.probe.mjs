import fs, { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { basename } from 'node:path';
import common, { named } from './modules/common.cjs';
import * as cycle from './modules/cycle-a.mjs';
import data from './modules/package.json' with { type: 'json' };
import { awaited, count, increment } from './modules/waiting.mjs';
import { failure, probe } from './probing.cjs';

const require = createRequire(import.meta.url);

probe('built-in modules', () => [
  fs.readFileSync === readFileSync,
  require('node:fs') === fs,
  require('node:fs/promises') === fs.promises,
]);
probe('an ES module', () => [typeof module, typeof __dirname, this]);
probe('import.meta', () => [
  import.meta.url,
  import.meta.dirname,
  import.meta.resolve('./probing.cjs'),
  import.meta.resolve('fs'),
]);
probe('cycle', () => [cycle.fromB, Object.keys(cycle)]);
probe('top-level await and live bindings', () => [awaited, count, increment(), count]);
probe('JSON', () => [data.name, require('./modules/package.json').name]);
probe('CommonJS', async () => [named, common.facts, await common.load(), common === require('./modules/common.cjs')]);
probe('conditional exports', async () => [common.own, (await import('./modules/own.mjs')).default]);
probe('require of an ES module', async () => [
  require('./modules/cycle-a.mjs').fromB,
  require('./modules/imported.mjs').default,
  await failure(() => require('./pending-await.mjs')),
]);

probe('dynamic import', async () => [
  (await import('./modules/cycle-a.mjs')) === cycle,
  (await import(new URL('modules/common.cjs', import.meta.url))).named,
  await failure(() => import('./missing.mjs')),
  await failure(() => import('missing-package')),
  await failure(() => require('./missing.cjs')),
]);

probe('require.cache', () => {
  delete require.cache[require.resolve('./modules/common.cjs')];
  return require('./modules/common.cjs') === common;
});

probe('hooks of CommonJS', () => {
  const Module = require('node:module');
  const { _resolveFilename, prototype } = Module;
  const original = prototype.require;
  const required = [];
  Module._resolveFilename = (id, ...rest) => _resolveFilename(id.replace('@alias', './modules'), ...rest);
  prototype.require = function (id) {
    required.push(id);
    return original.call(this, id);
  };
  require.extensions['.txt'] = (module, file) => module._compile(`exports.text = \`${readFileSync(file)}\``, file);
  const { text } = require('@alias/text.txt');
  Module._resolveFilename = _resolveFilename;
  prototype.require = original;
  return [text, required];
});

probe('imports in strings', async () => [
  (await new Function('id', 'return import(id)')('node:fs')).default === fs,
  // biome-ignore lint/security/noGlobalEval: Packages import in this way.
  (await eval('import("node:fs")')).default === fs,
]);

const placeOf = ({ stack }) => basename(/at .*?([^ (]+:\d+):\d+/.exec(stack)[1]);

probe('stack traces', async () => [placeOf(new Error()), await import('./modules/throwing.mjs').catch(placeOf)]);

// Node 20 cannot run TypeScript, so there the expected line is given.
probe('TypeScript', () =>
  import('./modules/typed.mts').then(
    ({ failing }) => placeOf(failing()),
    (error) => (error.code === 'ERR_UNKNOWN_FILE_EXTENSION' ? 'typed.mts:9' : error),
  ),
);
