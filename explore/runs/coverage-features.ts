/** Coverage features: strings that describe what a run reached. Runs with the same features count as equivalent. */

import { getOrInsert } from '../../checkers/group-by.ts';
import type { NodeChange } from '../../harness/results/execution.ts';
import type { Results } from '../../harness/results/results.ts';
import { beginsFault } from '../../harness/spec/fault.ts';
import { randomStream } from '../../harness/support/random.ts';
import type { Op, Process } from '../../history/op.ts';

/** Only this many role changes at the start of a run are examined. */
const changesMax = 2000;

interface Role {
  readonly name: string;
  /** A hash of the name, so that different sets of roles have different sums. */
  readonly number: number;
}

/**
 * Collects the coverage features of runs: the hit count of each coverage point in power-of-two buckets, the roles that
 * nodes held at the same time (including how many were primaries), and the pairs of faults in one run. Known hit counts
 * and role sets are recognized without building their strings again.
 */
export class CoverageFeatures {
  readonly names = new Set<string>();
  /** For each coverage point, a bit mask of the buckets seen. */
  readonly #magnitudes = new Map<string, number>();
  readonly #primaryRoles = new Map<string, Role>();
  readonly #otherRoles = new Map<string, Role>();
  /** The sets of simultaneous roles seen, each identified by the sum of its hashes. */
  readonly #roleSets = new Set<number>();

  add({ coveragePoints, nodeChanges, faults }: Pick<Results, 'coveragePoints' | 'nodeChanges' | 'faults'>): void {
    for (const name in coveragePoints) {
      const magnitude = 32 - Math.clz32(coveragePoints[name] as number);
      const seen = this.#magnitudes.get(name) ?? 0;
      if (seen & (1 << magnitude)) continue;
      this.#magnitudes.set(name, seen | (1 << magnitude));
      this.names.add(`${name} ${magnitude}`);
    }
    const kinds = Object.keys(faults);
    for (const a of kinds) for (const b of kinds) if (a < b) this.names.add(`${a} with ${b}`);
    const roles = new Map<string, Role>();
    let roleSetHash = 0;
    const count = Math.min(nodeChanges.length, changesMax);
    for (let i = 0; i < count; i++) {
      const change = nodeChanges[i] as NodeChange;
      const role = this.#roleOf(change);
      roleSetHash = (roleSetHash + role.number - (roles.get(change.node)?.number ?? 0)) | 0;
      roles.set(change.node, role);
      if (this.#roleSets.has(roleSetHash)) continue;
      this.#roleSets.add(roleSetHash);
      const names = Array.from(roles.values(), ({ name }) => name);
      this.names.add(names.sort().join(' '));
    }
  }

  #roleOf({ role, primary }: NodeChange): Role {
    const seen = primary ? this.#primaryRoles : this.#otherRoles;
    return getOrInsert(seen, role, () => {
      const name = primary ? `${role}!` : role;
      return { name, number: randomStream(0, name).uint32() | 0 };
    });
  }
}

/** Whether any run reached the coverage point. */
export const hasCoveragePoint = (coverageFeatures: ReadonlySet<string>, coveragePoint: string): boolean =>
  Array.from({ length: 32 }, (_, i) => `${coveragePoint} ${i + 1}`).some((feature) => coverageFeatures.has(feature));

/** Collects the outcomes of ops that were in flight when a fault began, such as `write info across kill`. */
export class Overlaps {
  readonly coverageFeatures = new Set<string>();
  readonly #faults: string[] = [];
  /** For each process, the number of faults that had begun when it invoked its current op. */
  readonly #faultsAtInvocation = new Map<Process, number>();

  record({ process, type, f }: Op): void {
    const faults = this.#faults;
    if (process === 'nemesis') {
      if (f !== 'phase' && f !== 'settle' && beginsFault(f)) faults.push(f);
    } else if (type === 'invoke') this.#faultsAtInvocation.set(process, faults.length);
    else {
      for (let i = this.#faultsAtInvocation.get(process) ?? 0; i < faults.length; i++) {
        this.coverageFeatures.add(`${f} ${type} across ${faults[i]}`);
      }
    }
  }
}

/** Marks the features that are phrases from logs. */
export const phrasePrefix = 'logged ';
