/** Warns about packages that imitate a database, because they hide the races that a run is meant to find. */

import type { World } from '../../machine/world.ts';
import { loadedPathsOf } from '../../nodejs/programs/modules.ts';

const imitations = [
  {
    packages: ['@electric-sql/pglite', 'pg-mem'],
    kind: 'postgres',
    hides: 'runs one transaction at a time, so it hides lost updates, write skew, lock waits, and deadlocks',
  },
  {
    packages: ['ioredis-mock', 'redis-mock', 'fakeredis'],
    kind: 'redis',
    hides: 'keeps its data inside one node, so it hides races between nodes, lost replies, and restarts of the server',
  },
];

export function imitationWarnings(world: World): readonly string[] {
  const paths = loadedPathsOf(world).join('\n').replaceAll('\\', '/');
  return imitations.flatMap(({ packages, kind, hides }) =>
    packages
      .filter((name) => paths.includes(`/node_modules/${name}/`))
      .map(
        (name) =>
          `A node loaded ${name}, which ${hides}. To test with the real server, add { kind: '${kind}' } to the target's databases.`,
      ),
  );
}
