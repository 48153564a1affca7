/**
 * Cluster membership (Ongaro 2014, §4.1). Initially all nodes are members. After that, the latest configuration in the
 * log applies, whether or not it is committed. Servers are added and removed one at a time, so that the majorities of
 * consecutive configurations always overlap.
 */
import { type Electorate, majorityOf } from '../../shared/quorum.ts';
import { digestOf } from '../../shared/replicated-log/state-digest.ts';

interface Configuration {
  /** The index of the configuration's log entry, or 0 for the initial configuration. */
  readonly index: number;
  readonly members: readonly string[];
  /** A digest of `members`. */
  readonly digest: number;
}

const configuration = (index: number, members: readonly string[]): Configuration => ({
  index,
  members,
  digest: digestOf(members.join()),
});

export class Members implements Electorate {
  readonly #nodeIds: readonly string[];
  /** In index order and never empty. The first is the configuration as of the snapshot. */
  #configurations: Configuration[];
  readonly isVoter: Uint8Array;
  quorum = 0;

  constructor(nodeIds: readonly string[]) {
    this.#nodeIds = nodeIds;
    this.isVoter = new Uint8Array(nodeIds.length);
    this.#configurations = [configuration(0, nodeIds)];
    this.#updateVoters();
  }

  /** The index of the current configuration. */
  get since(): number {
    return (this.#configurations.at(-1) as Configuration).index;
  }

  get ids(): readonly string[] {
    return (this.#configurations.at(-1) as Configuration).members;
  }

  /** Returns the members as of `index`, which must not precede the snapshot. */
  at(index: number): readonly string[] {
    return this.#at(index).members;
  }

  /** Returns a digest of the members as of `index`. */
  digestAt(index: number): number {
    return this.#at(index).digest;
  }

  #at(index: number): Configuration {
    const configurations = this.#configurations;
    let i = configurations.length - 1;
    while (i > 0 && (configurations[i] as Configuration).index > index) i--;
    return configurations[i] as Configuration;
  }

  /** Adopts a configuration entry, unless the snapshot already covers it. */
  append(index: number, members: readonly string[]): void {
    if (index <= (this.#configurations[0] as Configuration).index) return;
    this.#configurations.push(configuration(index, members));
    this.#updateVoters();
  }

  /** Discards the configurations from `index` onward after a log truncation. */
  truncate(index: number): void {
    if (this.since < index) return;
    this.#configurations = this.#configurations.filter((each, i) => i === 0 || each.index < index);
    this.#updateVoters();
  }

  /** Replaces the configurations up to `index` with the one from a snapshot. */
  beginAt(index: number, members: readonly string[]): void {
    this.#configurations = [
      configuration(index, members),
      ...this.#configurations.filter((each) => each.index > index),
    ];
    this.#updateVoters();
  }

  #updateVoters(): void {
    const { ids } = this;
    this.quorum = majorityOf(ids.length);
    for (let i = 0; i < this.isVoter.length; i++) this.isVoter[i] = ids.includes(this.#nodeIds[i] as string) ? 1 : 0;
  }
}
