/** What a run came by, as names: two runs with the same traits have shown the same. */
import { beginsFault } from '../harness/fault.ts';
import type { NodeChange } from '../harness/ports.ts';
import { randomStream } from '../harness/random.ts';
import type { Results } from '../harness/results.ts';
import type { Op, Process } from '../history/op.ts';

/** Of longer runs the first changes are looked at. */
const changesMax = 2000;

interface Role {
  readonly name: string;
  /** At random, so that sums of them differ. */
  readonly number: number;
}

/**
 * Of some runs: how often each mark was set, in powers of two; which roles the nodes had at the same time, and how many of
 * them took themselves for primaries; which faults came together. What an earlier run has shown costs no new name.
 */
export class Traits {
  readonly names = new Set<string>();
  /** By mark, a bit for each power of two. */
  readonly #magnitudes = new Map<string, number>();
  readonly #primaryRoles = new Map<string, Role>();
  readonly #otherRoles = new Map<string, Role>();
  /** Roles that nodes had at the same time, by the sum of their numbers. */
  readonly #casts = new Set<number>();

  add({ marks, nodeChanges, faults }: Pick<Results, 'marks' | 'nodeChanges' | 'faults'>): void {
    for (const name in marks) {
      const magnitude = 32 - Math.clz32(marks[name] as number);
      const known = this.#magnitudes.get(name) ?? 0;
      if (known & (1 << magnitude)) continue;
      this.#magnitudes.set(name, known | (1 << magnitude));
      this.names.add(`${name} ${magnitude}`);
    }
    const kinds = Object.keys(faults);
    for (const a of kinds) for (const b of kinds) if (a < b) this.names.add(`${a} with ${b}`);
    const roles = new Map<string, Role>();
    let cast = 0;
    const count = Math.min(nodeChanges.length, changesMax);
    for (let i = 0; i < count; i++) {
      const change = nodeChanges[i] as NodeChange;
      const role = this.#roleOf(change);
      cast = (cast + role.number - (roles.get(change.node)?.number ?? 0)) | 0;
      roles.set(change.node, role);
      if (this.#casts.has(cast)) continue;
      this.#casts.add(cast);
      const names = Array.from(roles.values(), ({ name }) => name);
      this.names.add(names.sort().join(' '));
    }
  }

  #roleOf({ role, primary }: NodeChange): Role {
    const known = primary ? this.#primaryRoles : this.#otherRoles;
    let found = known.get(role);
    if (found === undefined) {
      const name = primary ? `${role}!` : role;
      found = { name, number: randomStream(0, name).uint32() | 0 };
      known.set(role, found);
    }
    return found;
  }
}

/** Whether some run has set the mark, however often. */
export const hasMark = (traits: ReadonlySet<string>, mark: string): boolean =>
  Array.from({ length: 32 }, (_, i) => `${mark} ${i + 1}`).some((trait) => traits.has(trait));

/** How ops ended that were under way when a fault began: `write info across kill`. */
export class Overlaps {
  readonly traits = new Set<string>();
  readonly #faults: string[] = [];
  /** How many faults had begun when the op of each was invoked. */
  readonly #before = new Map<Process, number>();

  record({ process, type, f }: Op): void {
    const faults = this.#faults;
    if (process === 'nemesis') {
      if (f !== 'phase' && f !== 'settle' && beginsFault(f)) faults.push(f);
    } else if (type === 'invoke') this.#before.set(process, faults.length);
    else {
      for (let i = this.#before.get(process) ?? 0; i < faults.length; i++) {
        this.traits.add(`${f} ${type} across ${faults[i]}`);
      }
    }
  }
}
