/** Reads the key `client`, such as `http 8080`, `resp 700{i}`, or `line 7001, 7002, 7003`. */

import { SpecError } from '../../../harness/diagnostics/bad-input.ts';
import { unknownName } from '../../../harness/diagnostics/did-you-mean.ts';
import { isPort } from '../../../harness/systems/validate-target.ts';
import { fill } from './placeholders.ts';

export const clientKinds = ['http', 'resp', 'line', 'grpc', 'postgres', 'mysql', 'command'] as const;

export type ClientKind = (typeof clientKinds)[number];

const otherNames: ReadonlyMap<string, ClientKind> = new Map([
  ['curl', 'http'],
  ['redis', 'resp'],
  ['postgresql', 'postgres'],
  ['cli', 'command'],
]);

export interface ClientLine {
  readonly kind: ClientKind;
  /** One port for all nodes, or one for each. They may contain `{i}`. */
  readonly ports: readonly string[];
}

export function parseClientLine(line: string): ClientLine {
  const [word = '', ...ports] = line.trim().split(/[\s,]+/);
  const kind = clientKinds.find((each) => each === word.toLowerCase()) ?? otherNames.get(word.toLowerCase());
  if (kind === undefined) throw SpecError.unknownName(unknownName('client', word, clientKinds));
  if (ports.length === 0) throw SpecError.missingValue(`add the port on which a node serves, as in "${kind} 5001"`);
  return { kind, ports };
}

/** Returns the port of the node with this index, counted from 0. */
export function portAt(ports: readonly string[], index: number): number {
  const text = fill(ports[index] ?? ports[0]!, { values: { i: `${index + 1}` } });
  if (!isPort(Number(text))) throw SpecError.invalidValue(`expected a port from 1 to 65535, got ${text}`);
  return Number(text);
}

/**
 * Finds each node's port if only one of them is given. If one start line has it after some flag, and the lines all have different
 * ports after that flag, those are the ports.
 */
export function portsInLines(port: string, lines: readonly string[]): readonly string[] {
  const wordsByLine = lines.map((line) => line.split(/[\s="']+/));
  const portIn = (word = ''): string | undefined => /^(?:[^,]*:)?(\d+)\/?$/.exec(word)?.[1];
  for (const words of wordsByLine) {
    for (const [index, word] of words.entries()) {
      if (portIn(word) !== port) continue;
      const flag = words[index - 1] ?? '';
      const ports = wordsByLine.map((each) => portIn(each[flag.startsWith('-') ? each.indexOf(flag) + 1 : index]));
      if (new Set(ports).size === lines.length && !ports.includes(undefined)) return ports as string[];
    }
  }
  return [port];
}
