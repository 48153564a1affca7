/**
 * Turns a layout into the source of one store, in Python, JavaScript, or Go.
 *
 * A layout is written in a subset of Python: functions without results, `if`, `for`, single assignments, and calls of the
 * engine. A line that ends with `# if NAME` or `# unless NAME` depends on a bug or a feature, together with its block.
 */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../measured.ts';
import { bugs } from './bugs.ts';
import type { Design } from './design.ts';

export const sourceFolder = join(root, 'dev/bench/generated-stores');

interface Statement {
  readonly code: string;
  readonly block: readonly Statement[];
}

/** Returns the source of a store, without its engine. */
export function programOf(design: Design): string {
  const functions = ['shared', design.layout]
    .flatMap((name) =>
      parse(
        readFileSync(join(sourceFolder, `layouts/${name}.py`), 'utf8')
          .split('\n')
          .slice(1),
      ),
    )
    .flatMap((each) => specialize(each, design, hasOneContext(each) ? 'always' : design.unsafeWhen));
  const constants = Object.entries({ ...design.files, MERGE_EVERY: design.mergeEvery })
    .filter(([name]) => textOf(functions).includes(name))
    .map(([name, value]) => `${name} = ${typeof value === 'string' ? `'${value}'` : value}`);
  return printers[design.language](constants, functions);
}

/** Only `maintain` runs both during a start and while the store serves. */
const hasOneContext = ({ code }: Statement): boolean => /^def (?:open_)?store\(/.test(code);

const textOf = (statements: readonly Statement[]): string =>
  statements.map(({ code, block }) => `${code}\n${textOf(block)}`).join('');

function parse(lines: readonly string[]): readonly Statement[] {
  const groups: { code: string; lines: string[] }[] = [];
  for (const line of lines.filter(Boolean)) {
    if (line.startsWith(' ')) groups.at(-1)!.lines.push(line.slice(4));
    else groups.push({ code: line, lines: [] });
  }
  return groups.map(({ code, lines }) => ({ code, block: parse(lines) }));
}

function specialize(statement: Statement, design: Design, unsafeWhen: Design['unsafeWhen']): readonly Statement[] {
  const [, code = statement.code, keyword, name] = /^(.*) {2}# (if|unless) (\S+)$/.exec(statement.code) ?? [];
  const block = withoutUnusedVariables(statement.block.flatMap((each) => specialize(each, design, unsafeWhen)));
  const plain = [{ code, block }];
  if (name === undefined) return plain;
  const isBug = !design.isTwin && name === (bugs[design.bug].atStart ?? design.bug);
  if (isBug && unsafeWhen !== 'always') {
    const runsWhenServing = (keyword === 'if') === (unsafeWhen === 'serving');
    return [{ code: runsWhenServing ? 'if is_serving():' : 'if not is_serving():', block: plain }];
  }
  const isChosen = isBug || design.features.some((feature) => feature === name);
  return isChosen === (keyword === 'if') ? plain : [];
}

/** Go refuses a variable that only an omitted line has used. */
function withoutUnusedVariables(block: readonly Statement[]): readonly Statement[] {
  return block.filter(({ code }, index) => {
    const [, variable] = /^(\w+) = /.exec(code) ?? [];
    return variable === undefined || new RegExp(`\\b${variable}\\b`).test(textOf(block.slice(index + 1)));
  });
}

/** The spelling of one statement, the indentation of its block, and the line that closes it. */
interface Syntax {
  readonly translate: (code: string) => string;
  readonly indent: string;
  readonly close: readonly string[];
}

function linesOf({ code, block }: Statement, syntax: Syntax): readonly string[] {
  const inner = block.flatMap((each) => linesOf(each, syntax)).map((line) => syntax.indent + line);
  return [syntax.translate(code), ...inner, ...(block.length > 0 ? syntax.close : [])];
}

const print = (functions: readonly Statement[], syntax: Syntax): readonly string[] =>
  functions.map((each) => linesOf(each, syntax).join('\n'));

/** Translates what JavaScript and Go have in common, and then applies the first rule that matches. */
function translatorOf(rules: readonly (readonly [RegExp, string])[]): Syntax['translate'] {
  return (python) => {
    if (python.startsWith('#')) return python.replace('#', '//');
    const code = python.replace(/_([a-z])/g, (_, letter) => letter.toUpperCase()).replace(/^if not /, 'if !');
    const rule = rules.find(([pattern]) => pattern.test(code));
    return rule ? code.replace(...rule) : code;
  };
}

const toJavaScript = translatorOf([
  [/^def (.*) -> None:$/, 'async function $1 {'],
  [/^if (.*):$/, 'if ($1) {'],
  [/^for (\w+) in (.*):$/, 'for (const $1 of $2) {'],
  [/^\w+ = .*/, 'const $&;'],
  [/^(?:note|apply|fail|allowWrites)\(.*/, '$&;'],
  [/.+/, 'await $&;'],
]);

const toGo = translatorOf([
  [/^def (.*) -> None:$/, 'func $1 {'],
  [/^if (.*):$/, 'if $1 {'],
  [/^for (\w+) in (.*):$/, 'for _, $1 := range $2 {'],
  [/^(\w+) = /, '$1 := '],
]);

type Printer = (constants: readonly string[], functions: readonly Statement[]) => string;

const printers: Readonly<Record<Design['language'], Printer>> = {
  python(constants, functions) {
    const head = `from engine import *\n\n${constants.join('\n')}`;
    const body = print(functions, { translate: (code) => code, indent: '    ', close: [] });
    return [head, ...body, 'serve(open_store, store, maintain)\n'].join('\n\n\n');
  },

  node(constants, functions) {
    const translate = (code: string): string => toJavaScript(code).replace(/: (?:list\[str\]|str)/g, '');
    const body = [...print(functions, { translate, indent: '  ', close: ['}'] }), 'serve(openStore, store, maintain);'];
    const called = new Set(body.join().match(/\w+(?=\()/g));
    const imports = [...called].filter((name) => !body.join().includes(`function ${name}(`)).sort();
    const head = `const {\n${imports.map((name) => `  ${name},\n`).join('')}} = require('./engine.cjs');`;
    return `${[head, constants.map((line) => `const ${line};`).join('\n'), ...body].join('\n\n')}\n`;
  },

  go(constants, functions) {
    const translate = (code: string): string =>
      toGo(code).replaceAll(': list[str]', ' []string').replaceAll(': str', ' string');
    const body = print(functions, { translate, indent: '\t', close: ['}'] });
    const parts = ['package main', constants.map((line) => `const ${line}`).join('\n'), ...body];
    return `${parts.join('\n\n').replaceAll("'", '"')}\n`;
  },
};
