/** Parses the options that aim faults at roles or their nodes, such as `--kill db` and `--partition app:db`. */

import { SpecError } from '../harness/diagnostics/bad-input.ts';
import { unknownName } from '../harness/diagnostics/did-you-mean.ts';
import { flagOf, type ListOption, specOptions } from '../harness/options/spec-options.ts';
import type { Setting } from '../harness/parts/test-parts.ts';
import { bareName, namedNodesOf } from '../harness/systems/roles.ts';

/** Two different nodes, whose links a fault affects. */
export type Pair = readonly [string, string];

/** The links that one value of an option names. */
export interface LinkAim {
  /** The value, such as `app:db`. */
  readonly aim: string;
  /** Never empty. The first node of each pair belongs to the first name. */
  readonly pairs: readonly Pair[];
}

/** Pairs each of `firstNodes` with each of `others`, except itself. Two nodes are paired only once. */
export const pairsBetween = (firstNodes: readonly string[], others: readonly string[]): readonly Pair[] =>
  firstNodes.flatMap((node, i) =>
    others
      .filter((other) => other !== node && !(others.includes(node) && firstNodes.slice(0, i).includes(other)))
      .map((other): Pair => [node, other]),
  );

/** Returns the values of a comma-separated option, or none if it is not set. */
export const valuesOf = ({ spec }: Setting, option: ListOption | undefined): readonly string[] =>
  (option && specOptions(spec)[option]) ?? [];

/** Returns the nodes of a role, or one node. `words` are the option's other values, which the error may suggest. */
function nodesNamed(
  text: string,
  { roles, spec }: Setting,
  option: ListOption,
  words: readonly string[],
): readonly string[] {
  const nodesByName = namedNodesOf(roles);
  const name = bareName(text);
  const nodes = nodesByName.get(name);
  if (nodes !== undefined) return nodes;
  const known = [...(name === text ? words : []), ...nodesByName.keys()];
  throw SpecError.unknownName(
    known.length === 0
      ? `--${flagOf(option)} cannot be aimed at "${name}", because ${spec.target} has no services or roles`
      : unknownName(`--${flagOf(option)} value`, name, known),
  );
}

/** Returns the nodes of each value that is not one of `words`. Throws a `SpecError` for an unknown name. */
export const readNodeAims = (setting: Setting, option: ListOption, words: readonly string[]): (readonly string[])[] =>
  valuesOf(setting, option)
    .filter((text) => !words.includes(text))
    .map((text) => nodesNamed(text, setting, option, words));

/**
 * Returns the links of each value that is not one of `words`. `app:db` names the links between two roles, and `db` those
 * between a role and all other nodes. Throws a `SpecError` for an unknown name, or if a value names no link.
 */
export function readLinkAims(setting: Setting, option: ListOption, words: readonly string[] = []): readonly LinkAim[] {
  const texts = valuesOf(setting, option).filter((text) => !words.includes(text));
  return texts.map((text) => {
    const [first = '', second] = text.split(/:(.*)/);
    const firstNodes = nodesNamed(first, setting, option, second === undefined ? words : []);
    const others =
      second === undefined
        ? setting.nodeIds.filter((node) => !firstNodes.includes(node))
        : nodesNamed(second, setting, option, []);
    const pairs = pairsBetween(firstNodes, others);
    if (pairs.length > 0) return { aim: text.split(':').map(bareName).join(':'), pairs };
    throw SpecError.conflict(`--${flagOf(option)} ${text} selects no links: name two services, such as app:db`);
  });
}
