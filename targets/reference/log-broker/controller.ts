/** The active controller, which runs on the Raft leader. It tracks heartbeats and fences silent brokers. */
import type { BrokerContext } from './broker-context.ts';
import type { ChangeBroker } from './metadata.ts';

export class Controller {
  readonly #context: BrokerContext;
  readonly #nodeIds: readonly string[];
  /** The term in which this node leads, or 0 if it is not the leader. */
  #term = 0;
  /** The tick of each broker's last heartbeat. */
  readonly #lastHeartbeat = new Map<string, number>();

  constructor(context: BrokerContext, nodeIds: readonly string[]) {
    this.#context = context;
    this.#nodeIds = nodeIds;
  }

  /** @param term the term in which this node leads, or 0 if it is not the leader */
  setTerm(term: number): void {
    if (term === this.#term) return;
    this.#term = term;
    for (const id of this.#nodeIds) this.#lastHeartbeat.set(id, this.#context.tick);
  }

  /** Records a heartbeat. Returns a change to propose if the broker is fenced or has restarted. */
  onHeartbeat(broker: string, brokerEpoch: number): ChangeBroker | undefined {
    if (this.#term === 0) return undefined;
    this.#lastHeartbeat.set(broker, this.#context.tick);
    const { epoch, isFenced } = this.#context.metadata.broker(broker);
    const needsRegistration = brokerEpoch > epoch || (brokerEpoch === epoch && isFenced);
    return needsRegistration ? { type: 'change-broker', broker, epoch: brokerEpoch, isFenced: false } : undefined;
  }

  /** Returns the changes that fence brokers whose sessions have timed out. */
  fenceSilentBrokers(): readonly ChangeBroker[] {
    if (this.#term === 0) return [];
    const { config, metadata, tick } = this.#context;
    const isSilent = (id: string): boolean =>
      !metadata.broker(id).isFenced && tick - (this.#lastHeartbeat.get(id) as number) > config.sessionTicks;
    return this.#nodeIds
      .filter(isSilent)
      .map((broker) => ({ type: 'change-broker', broker, epoch: metadata.broker(broker).epoch, isFenced: true }));
  }
}
