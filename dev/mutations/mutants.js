/**
 * Lists the mutants that StrykerJS generates. Only its instrumenter is used, because its runner cannot test a random sample.
 * Few contributors need it, so it is installed on first use.
 */
import { existsSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { run } from '../testing/run-program.js';

const instrumenter = { name: '@stryker-mutator/instrumenter', version: '9.6.1' };

/** Most strings are sentences, which decide nothing. */
const excludedMutations = ['StringLiteral'];

const silentLogger = { debug() {}, info() {}, warn() {}, isDebugEnabled: () => false };

function loadStryker(root) {
  const { name, version } = instrumenter;
  const prefix = join(root, `node_modules/.cache/stryker-${version}`);
  if (!existsSync(join(prefix, 'node_modules', name)))
    run('npm', ['install', '--no-audit', '--no-fund', '--ignore-scripts', '--prefix', prefix, `${name}@${version}`]);
  return import(pathToFileURL(createRequire(`${prefix}/`).resolve(name)).href);
}

/** Lines and columns count from 0. */
const offsetOf = (text, { line, column }) =>
  text.split('\n', line).reduce((offset, each) => offset + each.length + 1, column);

const shortened = (code) => code.replace(/\s+/g, ' ').slice(0, 80);

/**
 * @param {string} root
 * @param {string} file
 * @returns {Promise<{ file: string, description: string, source: string }[]>}
 */
export async function mutantsOf(root, file) {
  const { Instrumenter } = await loadStryker(root);
  const content = readFileSync(join(root, file), 'utf8');
  const options = { plugins: null, excludedMutations, ignorers: [] };
  const { mutants } = await new Instrumenter(silentLogger).instrument([{ name: file, content, mutate: true }], options);
  return mutants
    .filter(({ status }) => status !== 'Ignored')
    .map(({ location, mutatorName, replacement }) => {
      const [start, end] = [offsetOf(content, location.start), offsetOf(content, location.end)];
      // Another logical operator has another precedence.
      const code = mutatorName === 'LogicalOperator' ? `(${replacement})` : replacement;
      return {
        file,
        description: `${file}:${location.start.line + 1}  ${shortened(content.slice(start, end))}  →  ${shortened(replacement)}`,
        source: content.slice(0, start) + code + content.slice(end),
      };
    });
}
