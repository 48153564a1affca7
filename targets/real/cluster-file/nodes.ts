/** Builds the part of a target that starts its nodes. */
import { posix, resolve } from 'node:path';
import { SpecError } from '../../../harness/diagnostics/bad-input.ts';
import { readText } from '../../../harness/support/yaml-file.ts';
import type { NodePlan, Placement } from '../../../harness/systems/server-definition.ts';
import type { TargetDefinition } from '../../../harness/systems/validate-target.ts';
import type { TuningParameter } from '../../../node-contract/system.ts';
import { localImageOf } from './local-image.ts';
import { entryAt, mainRole, type NodeGroup, nodeGroupsOf, startLines } from './node-groups.ts';
import { fill, forShell, hasPlaceholder, type Scope, scopeOf } from './placeholders.ts';
import type { NodeSettings } from './settings.ts';
import { commandOf, withExec, withProgramFrom } from './shell-line.ts';
import type { Key, Source } from './source.ts';
import { textPattern } from './text-pattern.ts';

/** The fields of a target that `clusterNodes` provides. */
export type ClusterNodes = Pick<
  TargetDefinition,
  | 'plan'
  | 'sizes'
  | 'roles'
  | 'clientPorts'
  | 'clientPortsOf'
  | 'options'
  | 'tuningParameters'
  | 'fixedPorts'
  | 'sharedLocalhost'
  | 'retriesStarts'
  | 'inputFiles'
>;

/** Marks the place of `firstFlags` and `joinFlags` in a start line. */
const flagsPlace = '{flags}';

/** A person takes a few seconds to start the next node, and some servers silently fail to join one that does not lead yet. */
const joinPausesMs = { second: 3000, further: 500 };

export function nodesOf(settings: NodeSettings, source: Source): ClusterNodes {
  const groups = nodeGroupsOf(settings, source);
  const [main] = groups;
  const planner = new Planner(settings, source, groups);
  const roles = groups.map(({ role, count }) => [role, { nodes: count, clients: role === mainRole }]);
  return {
    plan: (placement) => planner.planOf(placement),
    // The lines may assume this size in ways that ftest cannot see.
    sizes: [main.count],
    ...(groups.length > 1 && { roles: Object.fromEntries(roles) }),
    clientPorts: [...new Set(groups.flatMap(({ ports }) => ports))],
    clientPortsOf: (id) => [planner.portOf(id) ?? []].flat(),
    options: Object.entries(settings.options ?? {}).map(([name, values]) => ({
      name,
      values,
      summary: `The value of {${name}}.`,
      isExplored: true,
    })),
    tuningParameters: source.at('tuning', () => Object.entries(settings.tuning ?? {}).map(tuningParameterOf)),
    fixedPorts: true,
    sharedLocalhost: settings.image === undefined,
    retriesStarts: true,
    inputFiles: Object.values(settings.templates ?? {}).map((path) => resolve(source.folder, path)),
  };
}

function tuningParameterOf([name, numbers]: readonly [string, readonly number[]]): TuningParameter {
  const [usual = 0, min = 0] = numbers;
  if (numbers.length !== 2 || min > usual)
    throw SpecError.invalidValue(`${name} needs its default and its lowest value, as in [10000, 10]`);
  return { name, summary: `The value of {${name}}.`, default: usual, min, max: usual };
}

class Planner {
  readonly #settings: NodeSettings;
  readonly #source: Source;
  readonly #groups: readonly NodeGroup[];
  /** The text of each config file, by its name in the data folder. */
  readonly #files: readonly (readonly [name: string, text: string])[];
  readonly #restartLines: readonly string[];

  constructor(settings: NodeSettings, source: Source, groups: readonly NodeGroup[]) {
    this.#settings = settings;
    this.#source = source;
    this.#groups = groups;
    const { files = {}, templates = {}, restart = [] } = settings;
    const read = ([name, path]: readonly [string, string]) => [name, readText(resolve(source.folder, path))] as const;
    this.#files = [...Object.entries(files), ...source.at('templates', () => Object.entries(templates).map(read))];
    this.#restartLines = source.at('restart', () => startLines(restart));
    if (this.#restartLines.length > 1 && this.#restartLines.length !== groups[0]!.count)
      source.refuse('restart', 'give one line for all nodes, or one for each');
  }

  portOf(id: string): number | undefined {
    const { group, index } = this.#positionOf(id);
    return group && entryAt(group.ports, index);
  }

  planOf(placement: Placement): NodePlan {
    const { env = {}, logs = [], ready, procfile } = this.#settings;
    const source = this.#source;
    const { group = this.#groups[0]!, index } = this.#positionOf(placement.id);
    const isMain = group.role === mainRole;
    const scope = this.#scopeOf(placement);
    const pathOf = (key: Key, name: string): string =>
      source.at(key, () => pathIn(placement.folder, fill(name, scope)));
    const variables = source.at('env', () => Object.entries(env).map(([name, text]) => [name, fill(text, scope)]));
    // Some servers rewrite their config files.
    const fileOf = (text: string) => ({ text: fill(text, { ...scope, keepsUnknown: true }), once: true as const });
    const lineIn = (lines: readonly string[]): string =>
      withProgramFrom(placement.programDir, entryAt(lines, index) ?? '');
    const line = lineIn(group.lines);
    const commands = this.#commandsOf(group, index, scope, line, lineIn(this.#restartLines));
    const texts = [...group.lines, ...Object.values(env), ...this.#files.flat()];
    // Docker can change a node's command only if all its data is in the volume.
    const needsOnlyVolume = placement.isInDocker && texts.some((text) => hasPlaceholder(text, 'data'));
    return {
      ...commands,
      ...this.#programsOf(group, line, scope),
      environment: { ...(procfile && { PORT: scope.values.port }), ...Object.fromEntries(variables) },
      files: Object.fromEntries(this.#files.map(([name, text]) => [pathOf('files', name), fileOf(text)])),
      logFiles: [logs].flat().map((name) => pathOf('logs', name)),
      volumes: [placement.folder],
      keepsAllFiles: !(needsOnlyVolume && commands.restartCommand),
      ...(isMain && ready !== undefined && { readyInLog: source.at('ready', () => textPattern(ready)) }),
      ...(isMain && index > 0 && this.#startOrderOf(group, index)),
    };
  }

  #startOrderOf({ lines }: NodeGroup, index: number): Pick<NodePlan, 'startsAfter' | 'startDelayMs'> {
    const { second, further } = joinPausesMs;
    if (this.#settings.joinFlags !== undefined)
      return { startsAfter: [`${mainRole}${index}`], startDelayMs: index === 1 ? second : further };
    // Lines of different lengths suggest a join, but the first node might also wait for the others.
    const mayJoin = new Set(lines.map((line) => line.split(/\s+/).length)).size > 1;
    return mayJoin ? { startDelayMs: second + (index - 1) * further } : {};
  }

  #positionOf(id: string): { readonly group: NodeGroup | undefined; readonly index: number } {
    const [, role, number] = /^(\D+)(\d+)$/.exec(id) ?? [];
    return { group: this.#groups.find((each) => each.role === role), index: Number(number) - 1 };
  }

  #scopeOf({ id, members, folder, options }: Placement): Scope {
    const nodes = members.map((member) => ({
      id: member.id,
      role: member.role === mainRole ? undefined : member.role,
      ip: member.address,
      port: this.portOf(member.id),
    }));
    return scopeOf(id, nodes, { data: folder, here: this.#source.folder, ...options });
  }

  #commandsOf(
    group: NodeGroup,
    index: number,
    scope: Scope,
    line: string,
    restartLine: string,
  ): Pick<NodePlan, 'command' | 'restartCommand'> {
    const source = this.#source;
    const filled = (key: Key, text = ''): string => source.at(key, () => fill(text.trim(), scope, forShell));
    const isMain = group.role === mainRole;
    const flagsKey = index === 0 ? 'firstFlags' : 'joinFlags';
    const [beforeFlags, afterFlags] = line.split(flagsPlace).map((part) => filled(group.key, part));
    const lineWith = (flags: string): string => [beforeFlags, flags, afterFlags].filter(Boolean).join(' ');
    const usual = lineWith('');
    const withFlags = isMain ? lineWith(filled(flagsKey, this.#settings[flagsKey])) : usual;
    const prepare = filled(isMain ? 'prepare' : 'roles', group.prepare);
    const first = prepare === '' ? withFlags : `(${prepare}\n) || exit\n${withExec(withFlags)}`;
    const later = (isMain && filled('restart', restartLine)) || usual;
    if (usual === '' && first !== '') source.refuse('start', "add the image's command, which the other keys extend");
    return source.at(group.key, () => ({
      ...(first !== '' && { command: commandOf(first) }),
      ...(later !== first && { restartCommand: commandOf(later) }),
    }));
  }

  #programsOf({ image }: NodeGroup, startLine: string, scope: Scope): Partial<NodePlan> {
    const { folder } = this.#source;
    const line = fill(startLine.replace(flagsPlace, ''), scope, forShell);
    if (image === undefined) return { image: localImageOf(line, folder, scope.values.data!), workingFolder: folder };
    return { image: { image: image.startsWith('.') ? resolve(folder, image) : image }, simulator: 'image' };
  }
}

function pathIn(folder: string, name: string): string {
  const path = posix.resolve(folder, name);
  if (!path.startsWith(`${folder}/`)) throw SpecError.invalidValue(`${name} must be the name of a file in {data}`);
  return path;
}
