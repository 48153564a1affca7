/**
 * Registers without a leader, after Attiya, Bar-Noy, and Dolev, in the version for many writers. Each op asks a
 * majority for the newest version, and then stores a version on a majority.
 */

import type { NodeContext, Replica } from './replica.ts';
import { type Command, type Outcome, outcomeOfRead, unavailable } from './state-machine.ts';

/** A missing key has no value. */
interface Version {
  readonly counter: number;
  readonly value?: string | undefined;
}

/** A message without a version only asks for the node's version. */
interface Message {
  readonly key: string;
  readonly version?: Version;
}

/** The value breaks ties, because a node's name would not order two concurrent writes through that node. */
const isNewer = (a: Version, b: Version): boolean =>
  a.counter === b.counter ? (a.value ?? '') > (b.value ?? '') : a.counter > b.counter;

export class Quorum implements Replica<Message> {
  readonly leader: string;
  readonly #node: NodeContext;
  readonly #versions = new Map<string, Version>();

  constructor(node: NodeContext) {
    this.#node = node;
    this.leader = node.id;
    for (const { key, version } of node.file.recovered as Required<Message>[]) this.#versions.set(key, version);
  }

  async execute({ op, key, value }: Command): Promise<Outcome> {
    const isEarly = this.#node.design.bug === 'early-acknowledgment' && op !== 'read';
    const versions = isEarly ? [this.receive({ key })] : await this.#askMajority({ key });
    if (!versions) return unavailable;
    const newest = versions.reduce((a, b) => (isNewer(b, a) ? b : a));
    if (op === 'read') {
      // Without this write, a later read could ask another majority and return an older value.
      const isStored =
        versions.every((version) => !isNewer(newest, version)) || (await this.#askMajority({ key, version: newest }));
      return isStored ? outcomeOfRead(newest.value) : unavailable;
    }
    const version = { counter: newest.counter + 1, value: op === 'write' ? value : undefined };
    const storing = this.#askMajority({ key, version });
    return isEarly || (await storing) ? { kind: 'ok' } : unavailable;
  }

  readLocally(key: string): Outcome {
    return outcomeOfRead(this.#versions.get(key)?.value);
  }

  receive({ key, version }: Message): Version {
    const current = this.#versions.get(key) ?? { counter: 0 };
    if (!version || !isNewer(version, current)) return current;
    this.#node.file.append([{ key, version }]);
    this.#versions.set(key, version);
    return version;
  }

  /** Resolves to the first replies that form a majority, or to undefined if there are too few. */
  #askMajority(message: Message): Promise<readonly Version[] | undefined> {
    const { peers } = this.#node;
    const replies: Version[] = [];
    return new Promise((resolve) => {
      function count(reply: Version | undefined): void {
        if (reply && 2 * replies.push(reply) > peers.length + 1) resolve([...replies]);
      }
      count(this.receive(message));
      void Promise.all(peers.map((peer) => peer.call<Version>(message).then(count))).then(() => resolve(undefined));
    });
  }
}
