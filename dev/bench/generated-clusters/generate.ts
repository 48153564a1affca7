/** Chooses the design of a cluster at random. */

import { type Random, randomStream } from '../../../harness/support/random.ts';
import { bugNames, bugs } from './bugs.ts';
import type { Design } from './design.ts';

/** Odd seeds have a bug. They take the bugs in turn, so consecutive seeds have each about equally often. */
export function generateDesign(seed: number): Design {
  const random = randomStream(seed, 'clusters');
  if (seed % 2 === 0) return chooseDesign(seed, random);
  const bug = bugNames[(seed >> 1) % bugNames.length]!;
  for (;;) {
    const design = chooseDesign(seed, random);
    if (bugs[bug].fits(design)) return { ...design, bug };
  }
}

export const correctTwinOf = (design: Design): Design => ({ ...design, bug: undefined });

const formations: Readonly<Record<Design['topology'], readonly Design['formation'][]>> = {
  single: ['immediate'],
  primary: ['immediate', 'immediate', 'followers-join', 'last-node-joins'],
  election: ['immediate', 'immediate', 'followers-join', 'last-node-joins', 'failover-starts'],
  quorum: ['immediate', 'immediate', 'followers-join', 'last-node-joins'],
};

function chooseDesign(seed: number, random: Random): Design {
  const topology = random.pick(['single', 'primary', 'primary', 'election', 'election', 'election', 'quorum'] as const);
  const protocol = random.pick(['http-text', 'http-json', 'resp', 'line'] as const);
  const hasFollowers = topology === 'primary' || topology === 'election';
  const data = topology !== 'quorum' && random.chance(1, 6) ? 'queue' : 'keys';
  const formation = random.pick(formations[topology]);
  return {
    seed,
    protocol,
    usesCurl: protocol.startsWith('http') && random.chance(1, 3),
    replies: {
      namesNode: random.chance(1, 2),
      followersDiffer: hasFollowers && random.chance(1, 2),
      hasVaryingFields: random.chance(1, 2),
      missing: random.pick(['message', 'message', 'empty', 'null'] as const),
      errorStatus: random.pick(protocol === 'http-json' ? ([200, 500, 503] as const) : ([500, 503] as const)),
    },
    topology,
    nodes: topology === 'single' ? 1 : random.pick([3, 3, 3, 3, 5]),
    data,
    hasDelete: data === 'keys' && random.chance(1, 3),
    hasCas: data === 'keys' && topology !== 'quorum' && random.chance(1, 3),
    followers: hasFollowers ? random.pick(['forward', 'redirect', 'refuse'] as const) : 'forward',
    hasLocalReads: hasFollowers && data === 'keys' && random.chance(1, 3),
    survives: random.pick(['power-failures', 'power-failures', 'power-failures', 'kills', 'partitions'] as const),
    formation,
    formationMs: formation === 'immediate' ? 0 : 1000 * random.between(1, 15),
    bugPeriod: random.between(8, 25),
    bugDelayMs: 1000 * random.between(2, 8),
  };
}

/** Returns the main choices of a design, as words. */
export function traitsOf(design: Design): readonly string[] {
  const { bug, topology, nodes, protocol, data, followers, hasLocalReads, survives, formation, formationMs } = design;
  return [
    bug ?? 'correct',
    topology,
    ...(nodes > 1 ? [`${nodes}-nodes`] : []),
    protocol,
    data,
    ...(topology === 'primary' || topology === 'election' ? [followers] : []),
    ...(hasLocalReads ? ['local-reads'] : []),
    survives,
    ...(formation === 'immediate' ? [] : [formation, `${formationMs / 1000}s`]),
  ];
}
