/**
 * Finds the calling frames of a Node.js program under the supervisor, whose stack the simulator cannot see. A preloaded script
 * appends them as a comment to each statement of the drivers `pg` and `mysql2`. That changes the run, so only driven runs use it.
 * The adapters for Python and Ruby (races/harvest/adapters/) write the same comment.
 */

import { relative } from 'node:path';
import { frameAt, framesMax, isDataAccessFile, stackTag } from '../../../../application/causes/calling-frames.ts';
import { getOrInsert } from '../../../../checkers/group-by.ts';
import type { CallingFrame } from '../../../../harness/recording/decoded-request.ts';
import { orUndefined } from '../../../../harness/support/or-undefined.ts';
import type { NodePlan } from '../../../../harness/systems/server-definition.ts';
import type { Machine } from '../incarnation.ts';
import { sourceMapOf } from '../source-maps.ts';

const scriptPath = '/etc/ftest-stack-tags.cjs';

/** Statements get their tags only once this file exists, so runs with and without tags can share a boot. Its folder is never read-only. */
export const stackTagSwitch = '/.ftest/stack-tags-on';

const script = String.raw`
const { existsSync, readFileSync } = require('node:fs');
const Module = require('node:module');
const { fileURLToPath, pathToFileURL } = require('node:url');

// The code that each of the project's CommonJS files really runs. A runner such as ts-node compiles it in memory.
const codeByFile = new Map();
const { _compile } = Module.prototype;
Module.prototype._compile = function (code, file, ...rest) {
  if (!String(file).includes('/node_modules/')) codeByFile.set(file, code);
  return _compile.call(this, code, file, ...rest);
};

function runsAsStored(file) {
  if (codeByFile.has(file)) return codeByFile.get(file).trim() === readFileSync(file, 'utf8').trim();
  // Node's own removal of types keeps the lines, but a loader may compile the file instead.
  const mayHaveLoader = /--(?:import|loader|experimental-loader)\b/.test([...process.execArgv, process.env.NODE_OPTIONS]);
  return !/\.(?:[cm]?ts|[jt]sx)$/.test(file) || (process.features.typescript === 'strip' && !mayHaveLoader);
}

function mapInMemoryOf(name, file) {
  const inline = [...(codeByFile.get(file) ?? '').matchAll(/\/\/# sourceMappingURL=data:[^,]*base64,(\S+)/g)].at(-1);
  return inline ? new Module.SourceMap(JSON.parse(Buffer.from(inline[1], 'base64'))) : Module.findSourceMap(name);
}

// Returns a function from a position in the running code to one in a stored file, or to undefined if that is unknown.
function locatorOf(name) {
  const file = name.startsWith('file:') ? fileURLToPath(name) : name;
  if (file === __filename) return () => undefined;
  if (file.includes('/node_modules/') || runsAsStored(file)) return (line, column) => [file, line, column];
  const map = mapInMemoryOf(name, file);
  return (line, column) => {
    const entry = map?.findEntry(line - 1, column - 1);
    if (entry?.generatedLine !== line - 1 || !entry.originalSource) return undefined;
    const source = fileURLToPath(new URL(entry.originalSource, pathToFileURL(file)));
    return existsSync(source) ? [source, entry.originalLine + 1, entry.originalColumn + 1] : undefined;
  };
}

const locators = new Map();

function describe(frame) {
  const name = frame.getFileName();
  try {
    if (!locators.has(name)) locators.set(name, locatorOf(name));
    const position = locators.get(name)(frame.getLineNumber(), frame.getColumnNumber());
    return position ? [[...position, frame.getFunctionName()]] : [];
  } catch {
    // A missing file or a malformed map must not fail the application's statement.
    return [];
  }
}

const needsTag = (text) => typeof text === 'string' && !text.includes('/*ftest-stack ') && existsSync('${stackTagSwitch}');

function stackOf(callee) {
  const { stackTraceLimit, prepareStackTrace } = Error;
  const holder = {};
  Object.assign(Error, { stackTraceLimit: 40, prepareStackTrace: (_, frames) => frames });
  Error.captureStackTrace(holder, callee);
  const frames = holder.stack.filter((frame) => /^(?:file:)?\//.test(frame.getFileName()));
  Object.assign(Error, { stackTraceLimit, prepareStackTrace });
  // Beyond a pool is the code that has released the connection.
  const poolAt = frames.findIndex((frame) => frame.getFileName().includes('/pg-pool/'));
  return frames.slice(0, poolAt < 0 ? undefined : poolAt).flatMap(describe);
}

const tagOf = (callee) => ' /*ftest-stack ' + Buffer.from(JSON.stringify(stackOf(callee))).toString('hex') + '*/';

function addTags({ prototype }) {
  const original = prototype.query;
  prototype.query = function query(config, ...rest) {
    const text = typeof config === 'string' ? config : config?.text;
    // The text of a named statement must not change.
    if (!needsTag(text) || config.name || config.submit)
      return original.call(this, config, ...rest);
    const tagged = text + tagOf(query);
    return original.call(this, typeof config === 'string' ? tagged : Object.create(config, { text: { value: tagged } }), ...rest);
  };
}

function addMysqlTags({ prototype }) {
  for (const method of ['query', 'execute']) {
    const original = prototype[method];
    prototype[method] = function send(options, ...rest) {
      const text = typeof options === 'string' ? options : options?.sql;
      // A pool passes on a command that it has built.
      if (!needsTag(text) || options.on)
        return original.call(this, options, ...rest);
      // MySQL takes a comment after the last semicolon for another statement.
      const sql = text.replace(/[;\s]+$/, '') + tagOf(send);
      return original.call(this, typeof options === 'string' ? sql : { ...options, sql }, ...rest);
    };
  }
}

const { load } = Module.prototype;
Module.prototype.load = function (file) {
  load.call(this, file);
  if (file.endsWith('/pg/lib/client.js') || file.endsWith('/pg-pool/index.js')) addTags(this.exports);
  if (/\/mysql2\/lib\/(?:connection|pool)\.js$/.test(file)) addMysqlTags(this.exports);
};
`;

export const withStackTags = (plan: NodePlan): NodePlan => ({
  ...plan,
  files: { ...plan.files, [scriptPath]: script },
  environment: {
    ...plan.environment,
    NODE_OPTIONS: `${plan.environment?.NODE_OPTIONS ?? ''} --require ${scriptPath}`.trim(),
  },
});

type TaggedFrame = readonly [url: string, line: number, column: number, name: string | null];

export class StackTagReader {
  readonly #projectFiles = new Map<string, string>();
  readonly #sourceMaps = new Map<string, ReturnType<typeof sourceMapOf>>();

  /** Returns undefined if the statement has no such comment. Must be called outside the simulation. */
  framesOf(statement: string, machine?: Machine): readonly CallingFrame[] | undefined {
    const [, encoded] = stackTag.exec(statement) ?? [];
    if (encoded === undefined) return undefined;
    const frames: readonly TaggedFrame[] = orUndefined(() => JSON.parse(Buffer.from(encoded, 'hex').toString())) ?? [];
    return frames.flatMap((frame) => this.#describe(frame, machine) ?? []).slice(0, framesMax);
  }

  #describe([url, line, column, name]: TaggedFrame, machine: Machine | undefined): CallingFrame | undefined {
    const path = url.replace('file://', '');
    const { id, projectFileOf = () => path } = machine ?? {};
    const file = getOrInsert(this.#projectFiles, `${id} ${path}`, () => projectFileOf(path) ?? '');
    // The real machine may have another file at that path.
    if (file === '') return isDataAccessFile(path) ? undefined : frameAt(`image:${path}:${line}`, name);
    const source = file.includes('node_modules')
      ? { file, line }
      : getOrInsert(this.#sourceMaps, file, () => sourceMapOf(file))(line, column);
    return isDataAccessFile(source.file) ? undefined : frameAt(`${relative('', source.file)}:${source.line}`, name);
  }
}
