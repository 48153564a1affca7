/** Lists the commands that a script would run, by following its variables, loops, and functions. It runs nothing. */
import { posix } from 'node:path';
import { type Statement, statementsIn } from '../../../../harness/support/shell-syntax.ts';
import type { ProjectFiles } from '../project/files.ts';
import type { Command } from '../project/shell-commands.ts';
import { calculate, type Environment, expandWord, range, truthOf, unknown, valueLengthMax } from './shell-values.ts';

export interface ShownCommand {
  readonly words: Command;
  /** The variables that it gets, each as `NAME=VALUE`. */
  readonly variables: readonly string[];
  /** The text that `echo` or `printf` pipes into it. */
  readonly input?: string;
  /** Its working folder, relative to the project. */
  readonly folder: string;
  /** The file and the line, such as `README.md:12`. */
  readonly origin: string;
}

/** The cluster file's placeholder for the project's absolute path. */
export const here = '{here}';

export const pathFrom = (folder: string, path: string): string =>
  path.startsWith(here) ? posix.join('.', path.slice(here.length)) : posix.join(folder, path);

const statementsMax = 5000;
/** Limits the text that one file may read and expand, because loops and variables multiply it. */
const charactersMax = 200_000;
const wordsMax = 100;
const depthMax = 20;
const prefix = /^(?:\w+\+?=.*|export|local|readonly|exec|env|nohup|setsid|sudo|time)$/s;

const blockStatementsMax = 500;
const opensBlock = /^(?:for|while|until|if|case|\{)$/;
const closesBlock = /^(?:done|fi|esac|\})$/;

/** Returns the indexes of a block's first statement, each `elif` and `else`, and its last one. Empty if no complete block starts there. */
function boundsOfBlock(statements: readonly Statement[], start: number): readonly number[] {
  const bounds = [start];
  let depth = 0;
  for (let i = start; i < Math.min(statements.length, start + blockStatementsMax); i++) {
    const keyword = statements[i]!.words[0]!;
    if (opensBlock.test(keyword)) depth++;
    if (depth === 0) break;
    if (depth === 1 && /^(?:elif|else)$/.test(keyword)) bounds.push(i);
    if (closesBlock.test(keyword) && --depth === 0) return [...bounds, i];
  }
  return [];
}

/** Returns the branch of a `case` for the subcommand `start` or `up`. */
function startBranchOf(body: readonly Statement[]): readonly Statement[] {
  const texts = body.map(({ words }) => words.join(' '));
  const label = texts.findIndex((text) => /^["']?(?:start|up)["']?$/.test(text));
  const [start, end] = [texts.indexOf(')', label), [...texts, ';;'].indexOf(';;', label)];
  return label < 0 || start < 0 ? [] : body.slice(start + 1, end);
}

export class ScriptReader implements Environment {
  readonly commands: ShownCommand[] = [];
  readonly variables = new Map<string, string>();
  readonly #exported = new Set<string>();
  readonly #functions = new Map<string, readonly Statement[]>();
  readonly #outerFolders: string[] = [];
  readonly #files: ProjectFiles;
  readonly #path: string;
  #folder: string;
  /** The output of the latest command. */
  #output = '';
  #statements = 0;
  #characters = 0;
  #depth = 0;

  constructor(files: ProjectFiles, path: string) {
    this.#files = files;
    this.#path = path;
    this.#folder = posix.dirname(path);
    for (const name of ['0', 'BASH_SOURCE']) this.variables.set(name, `${here}/${path}`);
    this.#setArguments([]);
  }

  read(text: string, firstLine: number): void {
    if (this.#spend(text)) this.#follow(statementsIn(text, 'readme', firstLine), true);
  }

  /** Counts the text, and returns false if the file has reached a limit. */
  #spend(text: string): boolean {
    this.#characters += text.length;
    return this.#characters < charactersMax && this.#statements < statementsMax;
  }

  outputOf(script: string): string {
    if (!this.#spend(script)) return unknown;
    const [variables, count] = [[...this.variables], this.commands.length];
    this.#output = unknown;
    this.read(`( ${script} )`, 0);
    for (const [name, value] of variables) this.variables.set(name, value);
    this.commands.length = count;
    return this.#output.trim();
  }

  #expand(words: readonly string[]): Command {
    if (words.length > wordsMax || !this.#spend(words.join(' '))) return [unknown];
    const expanded = words.flatMap((word) => expandWord(word, this));
    return this.#spend(expanded.join(' ')) && expanded.length <= wordsMax ? expanded : [unknown];
  }

  #setArguments(values: readonly string[]): void {
    for (const position of range(1, 9)) this.variables.set(position, values[Number(position) - 1] ?? unknown);
    for (const position of range(values.length + 1, 9)) this.variables.delete(position);
    this.variables.set('@', values.join(' ')).set('#', String(values.length));
  }

  /**
   * Returns false after a `continue`.
   *
   * @param isCertain false under a condition that only a real run could decide
   */
  #follow(statements: readonly Statement[], isCertain: boolean): boolean {
    let truth: boolean | undefined = true;
    let goesOn = ++this.#depth < depthMax;
    for (let i = 0; goesOn && i < statements.length && this.#statements++ < statementsMax; i++) {
      const statement = statements[i]!;
      const [keyword, name = ''] = statement.words;
      const bounds = boundsOfBlock(statements, keyword === 'function' ? i + 1 : i);
      const branches = bounds.slice(1).map((end, index) => statements.slice(bounds[index], end));
      i = bounds.at(-1) ?? i;
      if (!['&&', '||'].includes(statement.after)) truth = true;
      else if (truth === (statement.after === '||')) continue;
      const isReached = isCertain && truth !== undefined;
      if (keyword === 'function') this.#functions.set(name, branches[0]?.slice(1) ?? []);
      else if (branches.length > 0) goesOn = this.#followBlock(branches, isReached);
      else if (keyword === 'continue') goesOn = !isReached;
      else if (/^(?:\[\[?|test)$/.test(keyword!)) truth = truthOf(this.#expand(statement.words));
      else this.#followCommand(statement, isReached);
    }
    this.#depth--;
    return goesOn;
  }

  /** Skips `while`, which usually parses options or waits for a node. */
  #followBlock([branch = [], ...others]: readonly (readonly Statement[])[], isCertain: boolean): boolean {
    const [head, ...body] = branch;
    const [keyword, ...words] = head?.words ?? [];
    if (keyword === '{' || keyword === 'else') return this.#follow(body, isCertain);
    if (keyword === 'case') return this.#follow(startBranchOf(body), isCertain);
    if (keyword === 'for') this.#followLoop(words, body, isCertain);
    if (keyword !== 'if' && keyword !== 'elif') return true;
    const truth = body[0]?.after.match(/&&|\|\|/) ? undefined : truthOf(this.#expand(words));
    if (truth === undefined) return this.#follow(body, false) && this.#followBlock(others, false);
    return truth ? this.#follow(body, isCertain) : this.#followBlock(others, isCertain);
  }

  #followLoop([head = '', , ...list]: readonly string[], body: readonly Statement[], isCertain: boolean): void {
    const [, name = head, first, orEqual, limit] = /^\(\( *(\w+) *=([^;]+);[^<]+<(=?)([^;]+);.*\+\+/.exec(head) ?? [];
    const numberOf = (expression = ''): number => Number(calculate(expression, this));
    const values =
      first === undefined ? this.#expand(list) : range(numberOf(first), numberOf(limit) - (orEqual ? 0 : 1));
    for (const value of values) {
      this.variables.set(name, value);
      this.#follow(body, isCertain);
    }
  }

  #followCommand(statement: Statement, isCertain: boolean): void {
    const input = statement.after === '|' ? this.#output : undefined;
    const all = this.#expand(statement.words);
    const start = all.findIndex((word) => !prefix.test(word));
    if (start < 0 || all[0] === 'local') {
      for (const word of all) this.#assign(word, isCertain, all[0] === 'export');
      return;
    }
    const words = all.slice(start);
    const output = this.#outputOfBuiltIn(words, isCertain);
    this.#output = output ?? unknown;
    if (output !== undefined) return;
    const exported = [...this.#exported]
      .map((name) => `${name}=${this.variables.get(name)}`)
      .filter((each) => !/[\0<]/.test(each));
    const variables = [...exported, ...all.slice(0, start).filter((word) => word.includes('='))];
    this.commands.push({
      words,
      variables,
      ...(input && { input }),
      folder: this.#folder,
      origin: `${this.#path}:${statement.line}`,
    });
  }

  #assign(word: string, isCertain: boolean, isExported: boolean): void {
    const [, name, appends, value = ''] = /^(\w+)(\+?)=(.*)/s.exec(word) ?? [];
    if (name === undefined) return;
    const before = appends ? (this.variables.get(name) ?? '') : '';
    this.variables.set(
      name,
      isCertain && !value.startsWith('(') && before.length < valueLengthMax ? before + value : unknown,
    );
    if (isExported && this.#exported.size < wordsMax) this.#exported.add(name);
  }

  /** Returns undefined for a program. */
  #outputOfBuiltIn([name = '', ...values]: Command, isCertain: boolean): string | undefined {
    const [first = '', second] = values;
    switch (name) {
      case '(':
        this.#outerFolders.push(this.#folder);
        return this.#output;
      case ')':
        this.#folder = this.#outerFolders.pop() ?? this.#folder;
        return this.#output;
      case 'cd':
        this.#changeFolder(first);
        return '';
      case 'shift':
        this.#setArguments(
          this.variables
            .get('@')!
            .split(' ')
            .slice(Number(first || 1)),
        );
        return '';
      case 'pwd':
        return posix.join(here, this.#folder);
      case 'dirname':
        return posix.dirname(first);
      case 'seq':
        return values.length > 2 ? unknown : range(second ? Number(first) : 1, Number(second ?? first)).join(' ');
      case 'echo':
        return values.filter((each) => !/^-[en]+$/.test(each)).join(' ');
      case 'printf':
        return values.slice(1).reduce((text, value) => text.replace(/%[sd]/, () => value), first);
      default:
        return this.#functions.has(name) ? this.#call(name, values, isCertain) : undefined;
    }
  }

  #call(name: string, values: readonly string[], isCertain: boolean): string {
    const outer = range(1, 9).flatMap((position) => this.variables.get(position) ?? []);
    this.#setArguments(values);
    this.#follow(this.#functions.get(name)!, isCertain);
    this.#setArguments(outer);
    return this.#output;
  }

  /** A README may begin again at its own folder, or at the top of the project. */
  #changeFolder(path: string): void {
    const folders = [this.#folder, posix.dirname(this.#path), '.'].map((base) => pathFrom(base, path));
    this.#folder =
      folders.find((each) => !each.startsWith('..') && this.#files.namesIn(each).length > 0) ?? this.#folder;
  }
}
