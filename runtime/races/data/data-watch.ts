/** Watches all of a target's databases and stand-ins. */

import { setMaxListeners } from 'node:events';
import type { Change } from '../../../checkers/serial/outcome.ts';
import type { TableColumns } from '../../../harness/races/queues.ts';
import type { SequenceValues } from '../../../harness/races/trial.ts';
import type { DatabaseProtocol } from '../../../harness/systems/database-protocol.ts';
import { protocolOfUrl } from '../../../harness/systems/databases.ts';
import type { NamedNode } from '../../cluster/addresses.ts';
import { MysqlStore } from './mysql.ts';
import { PostgresStore } from './postgres.ts';
import { RedisStore } from './redis.ts';
import { StandInStore } from './stand-in.ts';
import type { OmittedData, Store, WriteBarrier } from './store.ts';

const openers: Readonly<Record<DatabaseProtocol, (url: string, signal: AbortSignal, name: string) => Promise<Store>>> =
  {
    postgres: PostgresStore.open,
    mysql: MysqlStore.open,
    redis: async (url, _, name) => new RedisStore(name, url),
  };

export class DataWatch {
  readonly #stores = new Map<string, Store>();

  static async open(nodes: readonly NamedNode[], signal: AbortSignal): Promise<DataWatch> {
    // Each session listens, and a barrier may have one for each table.
    setMaxListeners(Infinity, signal);
    const watch = new DataWatch();
    for (const { node, role = node, superuserUrl: url, standIn } of nodes) {
      if (standIn !== undefined) watch.#stores.set(node, new StandInStore(role, standIn));
      const protocol = protocolOfUrl(url);
      if (url !== undefined && protocol !== undefined)
        watch.#stores.set(node, await openers[protocol](url, signal, role));
    }
    return watch;
  }

  get idColumns(): Store['idColumns'] {
    return Object.assign({}, ...[...this.#stores.values()].map(({ idColumns }) => idColumns));
  }

  get schemas(): readonly TableColumns[] {
    return [...this.#stores.values()].flatMap(({ columns }) => columns ?? []);
  }

  /** By the database's node. */
  get barriers(): ReadonlyMap<string, WriteBarrier> {
    return new Map(
      [...this.#stores].flatMap(([node, { barrier }]) => (barrier === undefined ? [] : [[node, barrier]])),
    );
  }

  /** Returns the data that exists now, and that `changes` leaves out. */
  async omitted(): Promise<readonly (OmittedData & { readonly node: string })[]> {
    const lists = [...this.#stores].map(async ([node, store]) =>
      ((await store.omitted?.()) ?? []).map((data) => ({ node, ...data })),
    );
    return (await Promise.all(lists)).flat();
  }

  async mark(): Promise<void> {
    await Promise.all([...this.#stores.values()].map((store) => store.mark()));
  }

  async sample(): Promise<void> {
    await Promise.all([...this.#stores.values()].map((store) => store.sample?.()));
  }

  async changes(): Promise<readonly Change[]> {
    return (await Promise.all([...this.#stores.values()].map((store) => store.changes()))).flat();
  }

  async readSequences(): Promise<SequenceValues> {
    const entries = [...this.#stores].map(async ([node, { sequences }]) => [node, (await sequences?.read()) ?? {}]);
    return Object.fromEntries(await Promise.all(entries));
  }

  async advanceSequences(values: SequenceValues): Promise<void> {
    for (const [node, ofNode] of Object.entries(values)) await this.#stores.get(node)?.sequences?.advanceTo(ofNode);
  }

  async moveSequences(offset: number): Promise<void> {
    for (const { sequences } of this.#stores.values()) await sequences?.moveToRange(offset);
  }
}
