/** Replaces placeholders, such as `{ip}`, and lists, such as `[others {ip}:7000]`. A value is never searched for further placeholders. */

import { SpecError } from '../../../harness/diagnostics/bad-input.ts';
import { unknownName } from '../../../harness/diagnostics/did-you-mean.ts';
import { shellWord } from '../../../harness/diagnostics/shell-word.ts';
import { openQuoteOf } from '../../../harness/support/shell-syntax.ts';

export type Values = Readonly<Record<string, string>>;

export interface Scope {
  readonly values: Values;
  /** The values of each node in a list, by the list's name. */
  readonly lists?: Readonly<Record<string, readonly Values[]>>;
  /** Whether unknown placeholders are ordinary text, as they may be in a config file. */
  readonly keepsUnknown?: boolean;
}

/** Prepares a value for its place, which follows the text `before`. */
export type Escape = (value: string, before: string) => string;

const literal = /\{(?<literal>\{[\w.:+-]+\})\}/;
/** `${NAME}` belongs to a shell, and `%{NAME}` to curl. */
const placeholder = /(?<![$%])\{(?<name>[a-z][\w.+-]*|\d+\+i)(?::(?<encoding>base64|hex|int))?\}/;

/** Throws a SpecError for an unknown placeholder. */
export function fill(template: string, scope: Scope, escapeValue: Escape = (value) => value, before = ''): string {
  const { values, lists = {} } = scope;
  const names = Object.keys(lists).join('|') || '(?!)';
  const list = String.raw`\[(?<list>${names})(?:\((?<separator>[^)]*)\))? (?<item>(?:[^[\]]|\[[^[\]]*\])*)\]`;
  let text = before;
  let position = 0;
  for (const match of template.matchAll(new RegExp(`${literal.source}|${list}|${placeholder.source}`, 'g'))) {
    const parts = match.groups as Partial<Values>;
    text += template.slice(position, match.index);
    position = match.index + match[0].length;
    if (parts.literal !== undefined) text += parts.literal;
    else if (parts.list !== undefined) {
      const separator = (parts.separator ?? ',').replaceAll('\\n', '\n');
      for (const [index, node] of lists[parts.list]!.entries()) {
        if (index > 0) text += separator.trim() === '' ? separator : escapeValue(separator, text);
        text = fill(parts.item!, { ...scope, values: { ...values, ...node } }, escapeValue, text);
      }
    } else {
      const value = lookUp(parts.name!, scope);
      text += value === undefined ? match[0] : escapeValue(encoded(value, parts.encoding), text);
    }
  }
  return text + template.slice(position);
}

function lookUp(name: string, { values, keepsUnknown }: Scope): string | undefined {
  if (Object.hasOwn(values, name)) return values[name];
  const sum = /^(?:(\d+)\+i|i([+-]\d+))$/.exec(name);
  if (sum !== null) return String(Number(values.i) + Number(sum[1] ?? sum[2]));
  if (keepsUnknown) return undefined;
  throw SpecError.unknownName(`${unknownName('placeholder', name, Object.keys(values))} (for text, write {{${name}}})`);
}

function encoded(value: string, encoding: string | undefined): string {
  if (encoding === 'base64' || encoding === 'hex') return Buffer.from(value).toString(encoding);
  return encoding === 'int' ? value.replace(/^\D+/, '') : value;
}

export const hasPlaceholder = (template: string, name: string): boolean =>
  template.includes(`{${name}}`) || template.includes(`{${name}:`);

/** Keeps a value as text in a shell's line, inside either kind of quotes or outside them. */
export const forShell: Escape = (value, before) => {
  const openQuote = openQuoteOf(before);
  if (openQuote === "'") return value.replaceAll("'", "'\\''");
  return openQuote === '"' ? value.replace(/["\\$`]/g, '\\$&') : shellWord(value);
};

export const forUrl: Escape = (value) => encodeURIComponent(value);

export const forJson: Escape = (value) => JSON.stringify(value).slice(1, -1);

/** A node, as placeholders describe it. */
export interface ListedNode {
  readonly id: string;
  /** Undefined for the nodes that clients call. */
  readonly role: string | undefined;
  readonly ip: string;
  readonly port: number | undefined;
}

/** Returns the placeholders and lists of the node `id`. */
export function scopeOf(id: string, nodes: readonly ListedNode[], further: Values): Scope {
  const listOf = (role: string | undefined): readonly Values[] =>
    nodes
      .filter((node) => node.role === role)
      .map((node, index) => ({ id: node.id, i: `${index + 1}`, ip: node.ip, port: `${node.port ?? ''}` }));
  const all = listOf(undefined);
  const first = all[0]!;
  const peers = listOf(nodes.find((node) => node.id === id)?.role);
  const roles = [...new Set(nodes.flatMap(({ role }) => role ?? []))];
  return {
    values: {
      ...peers.find((node) => node.id === id),
      first: first.ip!,
      'first.id': first.id!,
      'first.port': first.port!,
      nodes: `${all.length}`,
      ...further,
    },
    lists: {
      ...Object.fromEntries(roles.map((role) => [role, listOf(role)])),
      all,
      others: peers.filter((node) => node.id !== id),
    },
  };
}
