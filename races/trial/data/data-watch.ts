/** Watches all of a target's databases and stand-ins. */

import { setMaxListeners } from 'node:events';
import type { Footprint } from '../../../application/statements/footprint.ts';
import type { DatabaseProtocol } from '../../../harness/recording/database-protocol.ts';
import { protocolOfUrl } from '../../../harness/systems/databases.ts';
import type { NamedNode } from '../../../runtime/cluster/addresses.ts';
import type { GatedRequest } from '../../../runtime/holds/gates.ts';
import type { TableColumns } from '../../model/queues.ts';
import type { SequenceValues } from '../../model/trial.ts';
import type { Change } from '../../serial/outcome.ts';
import { MysqlStore } from './mysql.ts';
import { PostgresServer } from './postgres-server.ts';
import { RedisStore } from './redis.ts';
import { type DatabaseServer, replicasAmong } from './replicas.ts';
import { StandInStore } from './stand-in.ts';
import type { OmittedData, Store, WriteBarrier } from './store.ts';

const openers: Readonly<Record<DatabaseProtocol, (url: string, signal: AbortSignal, name: string) => Promise<Store>>> =
  {
    postgres: PostgresServer.open,
    mysql: MysqlStore.open,
    redis: async (url, _, name) => new RedisStore(name, url),
  };

function serverOf({ node, superuserUrl: url }: NamedNode): DatabaseServer | undefined {
  const protocol = protocolOfUrl(url);
  return url === undefined || protocol === undefined ? undefined : { node, protocol, url };
}

export class DataWatch {
  readonly #stores = new Map<string, Store>();
  readonly #replicas: ReadonlySet<string>;
  readonly #writtenReplicas = new Set<string>();

  static async open(nodes: readonly NamedNode[], signal: AbortSignal): Promise<DataWatch> {
    // Each session listens, and a barrier may have one for each table.
    setMaxListeners(Infinity, signal);
    const servers = nodes.flatMap((each) => serverOf(each) ?? []);
    const watch = new DataWatch(await replicasAmong(servers, signal));
    for (const { node, role = node, standIn } of nodes) {
      if (standIn !== undefined) watch.#stores.set(node, new StandInStore(role, standIn));
      const server = servers.find((each) => each.node === node);
      if (server !== undefined && !watch.#replicas.has(node))
        watch.#stores.set(node, await openers[server.protocol](server.url, signal, role));
    }
    return watch;
  }

  private constructor(replicas: ReadonlySet<string>) {
    this.#replicas = replicas;
  }

  /** Called before a statement of the application or the test is delivered. */
  noteStatement({ to, text }: GatedRequest, { writes, isOpaque }: Footprint): void {
    this.#stores.get(to)?.makeWayFor?.(text);
    if (this.#replicas.has(to) && writes.length > 0 && !isOpaque) this.#writtenReplicas.add(to);
  }

  isReplica(node: string): boolean {
    return this.#replicas.has(node);
  }

  get idColumns(): Store['idColumns'] {
    return Object.assign({}, ...[...this.#stores.values()].map(({ idColumns }) => idColumns));
  }

  get schemas(): readonly TableColumns[] {
    return [...this.#stores.values()].flatMap(({ schemas }) => schemas ?? []);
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
    const replicas = [...this.#writtenReplicas].map((node) => ({
      node,
      name: node,
      reason: 'written-replica' as const,
    }));
    return [...(await Promise.all(lists)).flat(), ...replicas];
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
