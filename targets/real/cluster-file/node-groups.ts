/** Works out which nodes a cluster has, from its start lines, its Procfile, and its roles. */
import { resolve } from 'node:path';
import { SpecError } from '../../../harness/diagnostics/bad-input.ts';
import { readText } from '../../../harness/support/yaml-file.ts';
import { parseClientLine, portAt, portsInLines } from './client-line.ts';
import type { NodeSettings, RoleSettings } from './settings.ts';
import { inForeground, refuseBuild } from './shell-line.ts';
import type { Key, Source } from './source.ts';

/** The role of the nodes that clients call, so that they are named n1, n2, and so on. */
export const mainRole = 'n';

const nodesMax = 99;

/** The nodes of one role. */
export interface NodeGroup {
  readonly role: string;
  /** The key that has the start lines. */
  readonly key: Key;
  readonly count: number;
  /** One line for all nodes, or one for each. None if an image's own command applies. */
  readonly lines: readonly string[];
  /** One port for all nodes, or one for each. None if the nodes do not listen. */
  readonly ports: readonly number[];
  readonly prepare: string | undefined;
  readonly image: string | undefined;
}

/** Returns the main group first. */
export function nodeGroupsOf(settings: NodeSettings, source: Source): readonly [NodeGroup, ...NodeGroup[]] {
  const { start, procfile, image, prepare, roles = {} } = settings;
  if (start !== undefined && procfile !== undefined)
    source.refuse('procfile', 'it replaces start, so remove one of them');
  const key = procfile === undefined ? 'start' : 'procfile';
  const lines = source.at(key, () =>
    startLines(procfile === undefined ? (start ?? []) : readProcfile(resolve(source.folder, procfile))),
  );
  if (lines.length === 0 && image === undefined)
    source.refuse(key, 'add the command that starts a node, as in "start: ./server --id {i} --data {data}"');
  const given = source.at('client', () => parseClientLine(settings.client)).ports;
  const ports = given.length === 1 && lines.length > 1 ? portsInLines(given[0]!, lines) : given;
  const listed = [lines.length, ports.length].find((length) => length > 1);
  const count = source.at('nodes', () => checkedCount(settings.nodes ?? listed ?? 3, lines));
  if (ports.length > 1 && ports.length !== count)
    source.refuse('client', `there are ${ports.length} ports for ${count} nodes: give one for all, or one for each`);
  return [
    { role: mainRole, key, count, lines, ports: source.at('client', () => portsOf(ports, count)), prepare, image },
    ...source.at('roles', () => Object.entries(roles).map(([role, each]) => groupOfRole(role, each, image))),
  ];
}

function groupOfRole(role: string, settings: RoleSettings, usualImage: string | undefined): NodeGroup {
  const { start, nodes, port, prepare, image = usualImage } = settings;
  if (!/^[a-z]+(?:-[a-z]+)*$/.test(role) || [mainRole, 'all', 'others'].includes(role))
    throw SpecError.invalidValue(`${role} cannot be the name of a role: use another word in lower case`);
  const lines = startLines(start ?? []);
  if (lines.length === 0) throw SpecError.missingValue(`${role} needs a start line`);
  const count = checkedCount(nodes ?? lines.length, lines);
  return {
    role,
    key: 'roles',
    count,
    lines,
    ports: port === undefined ? [] : portsOf([`${port}`], count),
    prepare,
    image,
  };
}

export function startLines(given: string | readonly string[]): readonly string[] {
  const lines = [given].flat().map(inForeground);
  for (const line of lines) refuseBuild(line);
  return lines;
}

function checkedCount(count: number, lines: readonly string[]): number {
  if (count < 1 || count > nodesMax) throw SpecError.invalidValue(`expected 1 to ${nodesMax} nodes, got ${count}`);
  if (lines.length > 1 && lines.length !== count)
    throw SpecError.conflict(`there are ${lines.length} start lines for ${count} nodes`);
  return count;
}

function portsOf(texts: readonly string[], count: number): readonly number[] {
  const ports = Array.from({ length: count }, (_, index) => portAt(texts, index));
  return new Set(ports).size === 1 ? ports.slice(0, 1) : ports;
}

const readProcfile = (path: string): readonly string[] =>
  [...readText(path).matchAll(/^[ \t]*[\w.-]+:[ \t]*(\S.*)/gm)].map((match) => match[1]!);

/** Returns the entry of one node from a list that has one for all nodes, or one for each. */
export const entryAt = <Entry>(entries: readonly Entry[], index: number): Entry | undefined =>
  entries[index] ?? entries[0];
