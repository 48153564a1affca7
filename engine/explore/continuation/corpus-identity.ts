/** Decides which searches share a corpus, and when a corpus no longer fits its search. */

import type { RealSpace } from '../../../explore/space/real-settings.ts';
import type { SearchSpace } from '../../../explore/space/settings.ts';
import { flagOf } from '../../../harness/options/spec-options.ts';
import { maskSecrets } from '../../../harness/secrets/secrets.ts';
import { registerSecretsOf } from '../../../harness/secrets/spec-secrets.ts';
import type { TestSpec } from '../../../harness/spec/spec.ts';
import { sha256Of } from '../../../harness/support/hashes.ts';
import { tuningParametersOf } from '../../../node-contract/system.ts';
import { fileName } from '../../../reports/store/store.ts';
import { optionsOf } from '../../options/table.ts';
import type { PreparedTest } from '../../spec/prepare-test.ts';
import { Placeholders } from './placeholders.ts';

/** A digest of each part of something, under a name for notices. */
export type Digests = Readonly<Record<string, string>>;

/** The options that ftest derives from the tested program. */
const derivedFlags = (['supervised', 'yieldAt', 'startTime', 'variables'] as const).map(flagOf);

export const derivedOptionsOf = (spec: TestSpec): readonly (readonly [flag: string, value: string])[] =>
  Object.entries(spec.options).filter(([flag]) => derivedFlags.includes(flag));

/** Replaces a spec's derived options with those of `source`, or removes them. */
export function withDerivedOptions(spec: TestSpec, source?: TestSpec): TestSpec {
  const own = Object.entries(spec.options).filter(([flag]) => !derivedFlags.includes(flag));
  const derived = source === undefined ? [] : derivedOptionsOf(source);
  return { ...spec, options: Object.fromEntries([...own, ...derived]) };
}

function digestOf(value: unknown, convert: (text: string) => string): string {
  const json = JSON.stringify([value], (_, each) => (typeof each === 'string' ? convert(each) : each));
  return sha256Of(json).slice(0, 12);
}

export const digestsOf = (parts: object, { insert }: Placeholders): Digests =>
  Object.fromEntries(Object.entries(parts).map(([name, value]) => [name, digestOf(value, insert)]));

export const differingParts = (a: Digests, b: Digests): readonly string[] =>
  Object.keys({ ...a, ...b }).filter((name) => a[name] !== b[name]);

/** Names a corpus after the target and the options that shape its runs. A new password or another checkout keeps the name. */
export function corpusNameOf({ spec, given }: PreparedTest<'explore'>): string {
  const values: Record<string, unknown> = { ...given, seed: undefined };
  const options = optionsOf('explore')
    .filter(({ goesTo, field }) => (goesTo?.startsWith('spec') || field === 'without') && values[field] !== undefined)
    .map(({ field }) => [field, values[field]]);
  const { insert } = new Placeholders();
  registerSecretsOf(spec);
  return `${fileName(spec.target)}-${digestOf([options, spec.program?.args], (text) => maskSecrets(insert(text)))}`;
}

function defaultsOf(spec: TestSpec): object {
  const { options, seed: _, ...fields } = withDerivedOptions(spec);
  return [fields, Object.entries(options).sort()];
}

/** Returns the parts of a search space that decide whether a stored run is still allowed. */
export function partsOfSpace(space: SearchSpace | RealSpace): object {
  if ('test' in space) {
    const { spec, system } = space.test;
    const server = system.kind === 'server' ? system : undefined;
    return {
      defaults: defaultsOf(spec),
      workloads: [system.services, [...space.registry.workloads.keys()]],
      faults: [system.guarantees, [...space.registry.nemeses.keys()]],
      nodes: server?.sizes,
      'target options': [tuningParametersOf(system), server?.options],
    };
  }
  return {
    defaults: defaultsOf(space.base),
    workloads: [space.services, space.sessionWorkloads, space.hasOwnLoad],
    faults: [space.nemeses, space.tolerances, space.ifReplicated, space.anyOrder, space.coldStarts],
    nodes: [space.sizes, space.replicas, space.isReplicated, space.hasPrimaries, space.hasMembership],
    'target options': [space.tuningParameters, space.exploredOptions],
    operations: space.operations,
    triggers: space.triggers,
  };
}
