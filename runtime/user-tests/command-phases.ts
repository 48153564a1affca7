/** Turns the separate calls with which a test command changes its phase into a scenario's `prepare` and `eventually`. */

import { once } from 'node:events';
import net from 'node:net';
import type { ScenarioContext } from '../../harness/scenarios/scenario.ts';
import { isSqlProtocol, protocolOfUrl } from '../../harness/systems/databases.ts';
import type { NamedNode } from '../cluster/addresses.ts';
import { TestError } from '../scenarios/errors.ts';
import { sqlDrivers } from '../scenarios/sql/drivers.ts';
import { describeError, withTimeout } from '../with-timeout.ts';

/** `starting` is a preparation that the command has not asked for. It keeps the faults from beginning before the command does. */
export type Phase = 'starting' | 'prepare' | 'faults' | 'healed';

const probeMsMax = 2000;

export class CommandPhases {
  #phase: Phase = 'starting';
  readonly #context: ScenarioContext;
  readonly #servers: readonly NamedNode[];
  readonly #onFaults: () => void;
  /** Resolves once the latest preparation has begun. */
  #begun: Promise<void> = Promise.resolve();
  #endPreparation: () => Promise<void>;
  #lastChange: Promise<unknown> = Promise.resolve();

  /**
   * @param servers The nodes that must accept connections after a heal.
   * @param onFaults Called whenever faults become possible.
   */
  constructor(context: ScenarioContext, servers: readonly NamedNode[], onFaults: () => void) {
    this.#context = context;
    this.#servers = servers;
    this.#onFaults = onFaults;
    this.#endPreparation = this.#openPreparation();
  }

  get phase(): Phase {
    return this.#phase;
  }

  get isPreparing(): boolean {
    return this.#phase === 'starting' || this.#phase === 'prepare';
  }

  /** Resolves once a request to the application may be sent. The first one begins the faults. */
  beforeRequest(): Promise<void> {
    return this.#phase === 'starting' ? this.#change(() => this.#leave('starting')) : Promise.resolve();
  }

  prepare(): Promise<void> {
    return this.#change(async () => {
      if (this.#phase === 'prepare')
        throw new TestError('the previous /prepare has not ended: call /prepared after each');
      if (this.#phase !== 'starting') {
        await this.#heal();
        this.#endPreparation = this.#openPreparation();
        await this.#begun;
      }
      this.#phase = 'prepare';
    });
  }

  prepared(): Promise<void> {
    return this.#change(async () => {
      if (!this.isPreparing) throw new TestError('no preparation is in progress: call /prepare first');
      await this.#leave(this.#phase);
    });
  }

  inject(fault: string): Promise<void> {
    return this.#change(async () => {
      await this.#leave('starting');
      if (this.#phase === 'healed') this.#enterFaults();
      await this.#context.inject(fault);
    });
  }

  eventually(): Promise<void> {
    return this.#change(async () => {
      await this.#leave('starting');
      await this.#heal();
    });
  }

  /** Ends an open preparation, as a scenario must before it returns. */
  end(): Promise<void> {
    return this.#change(async () => (this.isPreparing ? this.#endPreparation() : undefined));
  }

  /** Changes take place one at a time, because the command may ask for them from several threads. */
  #change(work: () => Promise<void>): Promise<void> {
    const done = this.#lastChange.then(() => this.#begun).then(work);
    this.#lastChange = done.catch(() => {});
    return done;
  }

  #openPreparation(): () => Promise<void> {
    let finish = (): void => {};
    let ended: Promise<void>;
    this.#begun = new Promise((begin) => {
      ended = this.#context.prepare(
        () =>
          new Promise<void>((resolve) => {
            finish = resolve;
            begin();
          }),
      );
    });
    return () => {
      finish();
      return ended;
    };
  }

  async #leave(preparation: Phase): Promise<void> {
    if (this.#phase !== preparation) return;
    await this.#endPreparation();
    this.#enterFaults();
  }

  #enterFaults(): void {
    this.#phase = 'faults';
    this.#onFaults();
  }

  async #heal(): Promise<void> {
    if (this.#phase === 'healed') return;
    await this.#context.eventually(() => Promise.all(this.#servers.map(probe)));
    if (this.#phase === 'faults') this.#phase = 'healed';
  }
}

/** PostgreSQL accepts connections while it still refuses queries. */
async function probe({ node, address, url }: NamedNode): Promise<void> {
  const connect = async (signal: AbortSignal): Promise<unknown> => {
    const protocol = protocolOfUrl(url);
    if (isSqlProtocol(protocol)) return sqlDrivers[protocol].query(url!, 'SELECT 1', [], signal);
    const [, host, port] = /^(.*):(\d+)$/.exec(address) ?? [];
    const socket = net.connect({ host: host as string, port: Number(port), signal });
    return once(socket, 'connect').finally(() => socket.destroy());
  };
  await withTimeout(probeMsMax, connect).catch((error) => {
    throw new Error(`${node} does not accept connections after the heal: ${describeError(error)}`);
  });
}
