/**
 * Applies the options and the variables that Node and the TypeScript runners read when they start. Each one takes effect,
 * is listed here as having no effect in a simulation, or is refused.
 */

import { resolve } from 'node:path';
import { parseEnv } from 'node:util';
import { SpecError } from '../../../../harness/diagnostics/bad-input.ts';
import { SupervisorNeeded } from '../../../../harness/diagnostics/supervisor-needed.ts';
import { orUndefined } from '../../../../harness/support/or-undefined.ts';
import { type NodeCommand, type NodeOption, nodeOptionsOf } from '../../../../harness/systems/node-command.ts';
import { type Environment, wordsOf } from './scripts.ts';
import type { Runner } from './typescript.ts';

export interface Settings {
  readonly env: Environment;
  readonly execArgv?: readonly string[];
  /** The modules from `--require`, which load before those from `--import`. */
  readonly requires?: readonly string[];
  readonly imports?: readonly string[];
  /** The value of `process._preload_modules`, from which libraries tell whether they can load TypeScript. */
  readonly preloadNames?: readonly string[];
  /** A file in the folder from which those modules are resolved. */
  readonly preloadsFrom?: string;
  readonly runner?: Runner;
  readonly title?: string | undefined;
  readonly unhandledRejections?: string | undefined;
  /** The types and codes of the warnings that are not printed. `*` matches all. */
  readonly silenced?: readonly string[];
}

const supportedOptions =
  /^(?:-[rPT]|--(?:require|import|env-file(?:-if-exists)?|title|project|tsconfig|transpile-?[oO]nly|no-warnings|no-deprecation|disable-warning|unhandled-rejections))$/;

/**
 * These size the memory, add detail to diagnostics, order addresses of which a node has only one, or enable syntax and
 * resolution that the simulator always has.
 */
const ignoredOptions =
  /^--(?:max-(?:old|semi)-space-size(?:-percentage)?|enable-source-maps|trace-(?:warnings|deprecation|uncaught)|dns-result-order|experimental-(?:(?:strip|transform)-types|specifier-resolution|(?:json-)?modules|(?:detect|require)-module|import-meta-resolve)|esm|no-cache)$/;

/** The variables that would have to change the whole process. */
const refusedVariables =
  /^(?:NODE_(?:PATH|DEBUG(?:_NATIVE)?|EXTRA_CA_CERTS|ICU_DATA|PENDING_DEPRECATION|PRESERVE_SYMLINKS(?:_MAIN)?|REDIRECT_WARNINGS|USE_ENV_PROXY|USE_SYSTEM_CA|V8_COVERAGE)|OPENSSL_CONF|LD_PRELOAD|TS_NODE_(?!PROJECT$|TRANSPILE_ONLY$)\w+)$/;

/** Returns the runner that a module such as `ts-node/register` installs. The simulator compiles in its place. */
export function runnerOfHook(id: string): Runner['name'] | undefined {
  const [, name] =
    /^(ts-node|tsx|jiti|esbuild-register|@swc-node(?=\/register))(?:$|\/(?:register|esm|cjs|loader)(?:\/(?!api)[\w-]+)?(?:\.m?js)?$)/.exec(
      id,
    ) ?? [];
  return name === 'esbuild-register' ? 'tsx' : name === '@swc-node' ? 'node' : (name as Runner['name'] | undefined);
}

function zoneOf(timeZone?: string): string | undefined {
  return orUndefined(
    () => new Intl.DateTimeFormat('en', timeZone === undefined ? {} : { timeZone }).resolvedOptions().timeZone,
  );
}

/** Whether a value of `TZ` names the zone of ftest's own process, which all simulated programs share. */
export const isHarnessZone = (value: string): boolean => zoneOf(value.replace(/^:/, '') || 'UTC') === zoneOf();

function isHarnessLocale(value: string): boolean {
  const locale = value.replace(/[.@].*/, '').replace('_', '-');
  return (/^(?:C|POSIX)$/.test(locale) ? 'en-US' : locale) === new Intl.DateTimeFormat().resolvedOptions().locale;
}

function refuse(subject: string, advice = 'remove it', reason = ''): never {
  const message = `the simulator does not support ${subject}${reason}: ${advice}, or use a real runtime such as --runtime process`;
  throw new SupervisorNeeded(message, `a node has ${subject}`);
}

function checkVariables(env: Environment): void {
  const refused = Object.keys(env).find((name) => refusedVariables.test(name) && env[name] !== '');
  if (refused !== undefined) refuse(`the variable ${refused}`);
  const locale = ['LC_ALL', 'LC_MESSAGES', 'LANG'].find((name) => env[name]);
  for (const [name = '', matchesHarness] of [
    ['TZ', isHarnessZone],
    [locale, isHarnessLocale],
  ] as const) {
    if (env[name] === undefined || matchesHarness(env[name])) continue;
    const setting = `${name}=${env[name]}`;
    refuse(setting, `run ftest itself with ${setting}`, ' for a node, because nodes share this setting with ftest');
  }
}

const valuesOf = (options: readonly NodeOption[], ...names: string[]): string[] =>
  options.filter(({ name }) => names.includes(name)).map(({ value = '' }) => value);

function optionsInVariable({ NODE_OPTIONS: line = '' }: Environment): NodeOption[] {
  const { options, rest } = nodeOptionsOf(wordsOf(line, {}) ?? [line]);
  return rest.length > 0 ? refuse(`${rest[0]} in NODE_OPTIONS`) : options;
}

/**
 * Throws a SpecError for an option or a variable that is not simulated.
 *
 * @param commandEnv The variables of the command. They override those of `--env-file`, which override `defaults`.
 * @param read Returns the text of a file, or undefined if it does not exist.
 */
export function settingsOf(
  { runner, execArgv }: NodeCommand,
  {
    cwd,
    commandEnv,
    defaults,
  }: { readonly cwd: string; readonly commandEnv: Environment; readonly defaults: Environment },
  read: (path: string) => string | undefined,
): Settings {
  const commandOptions = nodeOptionsOf(execArgv).options;
  const variables = commandOptions
    .filter(({ name }) => name.startsWith('--env-file'))
    .map(({ name, value = '' }) => {
      const text = read(resolve(cwd, value));
      if (text !== undefined || name.endsWith('-if-exists')) return parseEnv(text ?? '');
      throw SpecError.fileAccess(`cannot find ${value}, the file of --env-file, in ${cwd}`);
    });
  const env: Environment = Object.assign({ ...defaults }, ...variables, commandEnv);
  checkVariables(env);
  const options = [...optionsInVariable(env), ...commandOptions];
  for (const option of options) {
    const { name, value = '' } = option;
    const isLoader = /^--(?:experimental-)?loader$/.test(name);
    if (isLoader ? runnerOfHook(value) !== undefined : supportedOptions.test(name) || ignoredOptions.test(name))
      continue;
    refuse(`the option ${`${name} ${value}`.trim()}${commandOptions.includes(option) ? '' : ' in NODE_OPTIONS'}`);
  }
  const has = (...names: string[]): boolean => valuesOf(options, ...names).length > 0;
  const hooks = valuesOf(options, '-r', '--require', '--import', '--loader', '--experimental-loader');
  const name = hooks.map(runnerOfHook).find(Boolean) ?? (runner as Runner['name']);
  const tsconfig =
    valuesOf(options, '-P', '--project', '--tsconfig').at(-1) ??
    env[name === 'tsx' ? 'TSX_TSCONFIG_PATH' : 'TS_NODE_PROJECT'];
  const isIsolated =
    has('-T', '--transpile-only', '--transpileOnly') ||
    hooks.some((id) => id.includes('/transpile-only')) ||
    /^(?:true|1|yes|on)$/i.test(env.TS_NODE_TRANSPILE_ONLY ?? '');
  // The simulator also preserves line numbers and resolves the aliases of `paths` itself.
  const isPreload = (id: string): boolean =>
    runnerOfHook(id) === undefined && !/^(?:source-map-support|tsconfig-paths)\/register/.test(id);
  return {
    env,
    execArgv: runner === 'node' ? execArgv : [],
    requires: valuesOf(options, '-r', '--require').filter(isPreload),
    imports: valuesOf(options, '--import').filter(isPreload),
    preloadNames: [
      ...(runner === 'tsx' ? [resolve(cwd, 'node_modules/tsx/dist/preflight.cjs')] : []),
      ...valuesOf(options, '-r', '--require'),
    ],
    preloadsFrom: resolve(cwd, 'index.js'),
    runner: { name, isIsolated, tsconfig: tsconfig && resolve(cwd, tsconfig) },
    title: valuesOf(options, '--title').at(-1),
    unhandledRejections: valuesOf(options, '--unhandled-rejections').at(-1),
    silenced: [
      ...valuesOf(options, '--disable-warning'),
      ...(has('--no-deprecation') ? ['DeprecationWarning'] : []),
      ...(has('--no-warnings') || env.NODE_NO_WARNINGS === '1' ? ['*'] : []),
    ],
  };
}
