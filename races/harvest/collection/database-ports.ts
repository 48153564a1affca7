/** Finds the other ports at which a suite may expect a database. Listening on all would answer its calls to other services too. */

import { readdirSync, readFileSync } from 'node:fs';
import type { DatabaseProtocol } from '../../../harness/recording/database-protocol.ts';
import { orUndefined } from '../../../harness/support/or-undefined.ts';
import { descriptorOf } from '../../../harness/systems/databases.ts';
import { statOf } from '../../../runtime/disk/file-tree.ts';
import type { Variables } from '../../../runtime/real/isolation/namespaces.ts';
import { logins } from '../logins/logins.ts';

const settingsFile = /^\.env|\.env$|compose.*\.ya?ml$/;

/** Returns the command, its variables, and the working folder's files of variables and of Compose, without comments. */
export function settingsOf(command: string, variables: Variables): string {
  const files = readdirSync('.').filter((name) => settingsFile.test(name) && statOf(name)?.isFile());
  return [
    command,
    ...Object.entries(variables).map((pair) => pair.join('=')),
    ...files.map((name) => orUndefined(() => readFileSync(name, 'utf8').replace(/^\s*#.*/gm, ''))),
  ].join('\n');
}

/** Resolves a Compose file's `${NAME}` with the last number that the settings assign to it. */
function withNumbers(settings: string): string {
  const numbers = new Map([...settings.matchAll(/\b(\w+)=['"]?(\d+)\b/g)].map(([, name, value]) => [name, value]));
  return settings.replace(/\$\{(\w+)\}/g, (reference, name) => numbers.get(name) ?? reference);
}

/** Returns the ports in the database's URLs, in its clients' variable, and in mappings such as `5433:5432`. */
export function portsNamedIn(settings: string, protocol: DatabaseProtocol): readonly number[] {
  const { schemes, port } = descriptorOf(protocol)!;
  const patterns = [
    String.raw`\b(?:${schemes.join('|')})[\w+]*://[^\s/'"?]*:(\d+)(?=[\s/'"?]|$)`,
    String.raw`${logins[protocol].portVariable}=['"]?(\d+)`,
    String.raw`(?<![\w.])(\d+)\}?:${port}\b`,
  ];
  const resolved = withNumbers(settings);
  const ports = patterns.flatMap((each) => [...resolved.matchAll(new RegExp(each, 'g'))].map(([, at]) => Number(at)));
  return [...new Set(ports)].filter((each) => each > 0 && each < 2 ** 16);
}
