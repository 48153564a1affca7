/** Opens etcd clients for tests, builds their ops, and records their histories. */
import type { SystemClient } from '../../../../harness/systems/server-definition.ts';
import { History } from '../../../../history/history.ts';
import type { Op } from '../../../../history/op.ts';
import type { Value } from '../../../../history/value.ts';
import type { Outcome, ServiceName, ServiceOp } from '../../../../node-contract/service.ts';
import type { MicroOp } from '../../../../node-contract/services/txn.ts';
import { etcd } from '../system.ts';
import type { LocalCluster } from './local-cluster.ts';

export type Options = Readonly<Record<string, string>>;
export const agreed: Options = { reads: 'linearizable', lease: 'run' };
export const local: Options = { ...agreed, reads: 'serializable' };
export const leased: Options = { ...agreed, lease: '2s' };

const opened: SystemClient[] = [];
let processes = 0;

export function open(cluster: LocalCluster, service: ServiceName, node = 'n1', options = agreed): SystemClient {
  const client = etcd.clients[service]?.({ endpoint: cluster.endpoint(node), process: processes++, options });
  if (client === undefined) throw new Error(`there is no client for ${service}`);
  opened.push(client);
  return client;
}

export const never = new AbortController().signal;
export const ask = (client: SystemClient, op: ServiceOp, signal = never): Promise<Outcome> => client.invoke(op, signal);

/** Retries an op until it succeeds, because the cluster may need time to recover from a fault. */
export async function askUntilOk(client: SystemClient, op: ServiceOp): Promise<unknown> {
  while (true) {
    const { type, value } = await ask(client, op);
    if (type === 'ok') return value;
  }
}

/** Opens clients and establishes their connections. */
export async function openConnected(
  cluster: LocalCluster,
  service: 'register',
  count: number,
): Promise<readonly SystemClient[]> {
  const clients = Array.from({ length: count }, () => open(cluster, service));
  await Promise.all(clients.map((client) => askUntilOk(client, read('connected'))));
  return clients;
}

export const read = (key: unknown): ServiceOp => ({ f: 'read', key, value: null });
export const write = (key: unknown, value: unknown): ServiceOp => ({ f: 'write', key, value });
export const cas = (key: unknown, from: unknown, to: unknown): ServiceOp => ({ f: 'cas', key, value: [from, to] });
export const txn = (...value: readonly MicroOp[]): ServiceOp => ({ f: 'txn', value });
export const acquire = (key: unknown, client: string): ServiceOp => ({ f: 'acquire', key, value: { client } });
export const release = (key: unknown, client: string): ServiceOp => ({ f: 'release', key, value: { client } });

export const types = (outcomes: readonly Outcome[]): readonly string[] => outcomes.map(({ type }) => type);

/** Records a history. As in a real run, a client continues as a new process after an `info`. */
export class Recorder {
  readonly #ops: Op[] = [];
  #nextProcess = 0;

  get history(): History {
    return History.from(this.#ops);
  }

  count(type: Op['type']): number {
    return this.#ops.filter((op) => op.type === type).length;
  }

  /** Executes the ops from `next` until it returns undefined. Replaces the client after each `info`. */
  async drive(open: () => SystemClient, next: () => ServiceOp | undefined, timeoutMs: number): Promise<void> {
    let client = open();
    let process = this.#nextProcess++;
    for (let op = next(); op !== undefined; op = next()) {
      this.#record(process, 'invoke', op, op.value);
      const { type, value } = await client.invoke(op, AbortSignal.timeout(timeoutMs));
      this.#record(process, type, op, value);
      if (type !== 'info') continue;
      client.close();
      client = open();
      process = this.#nextProcess++;
    }
  }

  #record(process: number, type: Op['type'], { f, key }: ServiceOp, value: unknown): void {
    const index = this.#ops.length;
    const line = { index, time: index, process, type, f, value: value as Value };
    this.#ops.push(key === undefined ? line : { ...line, key: key as Value });
  }
}

/** Returns a function that yields `op` once and then undefined. */
export function once(op: ServiceOp): () => ServiceOp | undefined {
  const left = [op];
  return () => left.pop();
}

/** Closes the clients that `open` has returned. */
export function closeClients(): void {
  for (const client of opened.splice(0)) client.close();
}
