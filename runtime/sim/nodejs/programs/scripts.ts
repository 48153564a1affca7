/** Turns a script of `package.json` into the command that a shell would run for it. */
import { readFileSync } from 'node:fs';
import { SpecError } from '../../../../harness/diagnostics/bad-input.ts';
import { statementsIn, unquoted } from '../../../../harness/support/shell-syntax.ts';
import {
  type NodeCommand,
  nodeCommandOf,
  type ScriptCommand,
  scriptCommandOf,
} from '../../../../harness/systems/node-command.ts';

export type Environment = Readonly<Record<string, string>>;

const variable = /\$(?:(\w+)|\{(\w+)(?::-([^}$]*))?\})/g;
const supported = /'[^']*'|"[^"\\`]*"|\$\{[^}]*\}|[^'"\\`&|;<>()*?~#]/g;

/** Splits a simple command, and expands its variables. Returns undefined if it uses any other feature of the shell. */
export function wordsOf(line: string, env: Environment): string[] | undefined {
  if (line.replace(supported, '') !== '' || line.includes('\n')) return undefined;
  if (/\$/.test(line.replace(/'[^']*'/g, '').replace(variable, ''))) return undefined;
  const expand = (text: string): string =>
    text.replace(variable, (_, bare, braced, fallback = '') => env[bare ?? braced] || fallback);
  const [statement] = statementsIn(line, 'script');
  return (statement?.words ?? []).flatMap((word) =>
    /['"=]/.test(word) ? unquoted(word, expand) : (expand(word).match(/\S+/g) ?? []),
  );
}

/** Throws a SpecError unless the script is one Node.js program. It may set variables first, or call another script. */
export function commandOfScript(
  { manager, name, args }: ScriptCommand,
  manifest: string,
  inherited: Environment,
  callers: readonly string[] = [],
): { readonly command: NodeCommand; readonly env: Environment } {
  const { scripts = {}, ...fields } = JSON.parse(readFileSync(manifest, 'utf8'));
  const line: string | undefined = scripts[name] ?? (name === 'start' ? 'node server.js' : undefined);
  const refuse = (reason: string): never => {
    const message = `the simulator cannot run the script ${name} of ${manifest}, because ${reason}: put node FILE in the plan's command, or use a real runtime`;
    throw SpecError.unsupported(message);
  };
  if (line === undefined) return refuse('it does not exist');
  if (callers.includes(name)) refuse('it calls itself');
  const preScript = manager === 'node' ? undefined : scripts[`pre${name}`];
  if (preScript !== undefined) refuse(`the script pre${name} (${preScript}) runs before it`);
  const env: Record<string, string> = { ...inherited };
  const packageFields = { name: fields.name, version: fields.version, json: manifest };
  const config = Object.entries(fields.config ?? {}).map(([key, value]) => [`config_${key}`, value]);
  if (manager !== 'node') {
    for (const [key, value] of [...Object.entries(packageFields), ...config]) {
      if (value !== undefined) env[`npm_package_${key}`] = String(value);
    }
    Object.assign(env, { npm_lifecycle_event: name, npm_lifecycle_script: line });
  }
  const words = wordsOf(line, env) ?? refuse(`it needs a shell (${line})`);
  while (/^(?:\w+=|(?:cross-env|env|exec)$)/.test(words[0] ?? '')) {
    const [key, value] = (words.shift() as string).split(/=(.*)/s);
    if (value !== undefined) env[key as string] = value;
  }
  const command = nodeCommandOf([...words, ...args]);
  if (command !== undefined) return { command, env };
  const next = scriptCommandOf([...words, ...args]) ?? refuse(`it is not node FILE (${line})`);
  return commandOfScript(next, manifest, env, [...callers, name]);
}
