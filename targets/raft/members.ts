/**
 * Who belongs to the cluster: at first all nodes, then whom the last configuration in the log names, committed or not
 * (Ongaro 2014, §4.1). One server comes or goes at a time, so that any majority of one configuration has a node in common
 * with any majority of the next.
 */
import { type Electorate, majorityOf } from '../quorum.ts';
import { digestOf } from '../replicated-log/state-digest.ts';

interface Configuration {
  /** Of its entry; 0 for the first. */
  readonly index: number;
  readonly members: readonly string[];
  /** Of the members. */
  readonly digest: number;
}

const configuration = (index: number, members: readonly string[]): Configuration => ({
  index,
  members,
  digest: digestOf(members.join()),
});

export class Members implements Electorate {
  readonly #nodeIds: readonly string[];
  /** Ascending. The first is the one that was in force where the snapshot ends; it is always there. */
  #configurations: Configuration[];
  readonly isVoter: Uint8Array;
  quorum = 0;

  constructor(nodeIds: readonly string[]) {
    this.#nodeIds = nodeIds;
    this.isVoter = new Uint8Array(nodeIds.length);
    this.#configurations = [configuration(0, nodeIds)];
    this.#adopt();
  }

  /** The index of the entry that says who they are. */
  get since(): number {
    return (this.#configurations.at(-1) as Configuration).index;
  }

  get ids(): readonly string[] {
    return (this.#configurations.at(-1) as Configuration).members;
  }

  /** Those at an index that no snapshot has left behind. */
  at(index: number): readonly string[] {
    return this.#at(index).members;
  }

  /** Equal where the members at an index are. */
  digestAt(index: number): number {
    return this.#at(index).digest;
  }

  #at(index: number): Configuration {
    const configurations = this.#configurations;
    let i = configurations.length - 1;
    while (i > 0 && (configurations[i] as Configuration).index > index) i--;
    return configurations[i] as Configuration;
  }

  /** An entry of the log names them. What a snapshot covers is known from it already. */
  append(index: number, members: readonly string[]): void {
    if (index <= (this.#configurations[0] as Configuration).index) return;
    this.#configurations.push(configuration(index, members));
    this.#adopt();
  }

  /** The entries from `index` on are gone: what they said is void. */
  truncate(index: number): void {
    if (this.since < index) return;
    this.#configurations = this.#configurations.filter((each, i) => i === 0 || each.index < index);
    this.#adopt();
  }

  /** A snapshot up to `index` says who they were there. */
  beginAt(index: number, members: readonly string[]): void {
    this.#configurations = [
      configuration(index, members),
      ...this.#configurations.filter((each) => each.index > index),
    ];
    this.#adopt();
  }

  #adopt(): void {
    const { ids } = this;
    this.quorum = majorityOf(ids.length);
    for (let i = 0; i < this.isVoter.length; i++) this.isVoter[i] = ids.includes(this.#nodeIds[i] as string) ? 1 : 0;
  }
}
