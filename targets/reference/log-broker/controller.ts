/** The active controller, which runs on the Raft leader. It tracks heartbeats and fences silent brokers. */
import type { BrokerContext } from './broker-context.ts';
import type { ChangeBroker } from './metadata.ts';

export type Controller = ReturnType<typeof createController>;

export function createController(context: BrokerContext, nodeIds: readonly string[]) {
  /** The term in which this node leads, or 0 if it is not the leader. */
  let leadingTerm = 0;
  /** The tick of each broker's last heartbeat. */
  const lastHeartbeat = new Map<string, number>();
  return { setTerm, onHeartbeat, fenceSilentBrokers };

  /** @param term the term in which this node leads, or 0 if it is not the leader */
  function setTerm(term: number): void {
    if (term === leadingTerm) return;
    leadingTerm = term;
    for (const id of nodeIds) lastHeartbeat.set(id, context.tick);
  }

  /** Records a heartbeat. Returns a change to propose if the broker is fenced or has restarted. */
  function onHeartbeat(broker: string, brokerEpoch: number): ChangeBroker | undefined {
    if (leadingTerm === 0) return undefined;
    lastHeartbeat.set(broker, context.tick);
    const { epoch, isFenced } = context.metadata.broker(broker);
    const needsRegistration = brokerEpoch > epoch || (brokerEpoch === epoch && isFenced);
    return needsRegistration ? { type: 'change-broker', broker, epoch: brokerEpoch, isFenced: false } : undefined;
  }

  /** Returns the changes that fence brokers whose sessions have timed out. */
  function fenceSilentBrokers(): readonly ChangeBroker[] {
    if (leadingTerm === 0) return [];
    const { config, metadata, tick } = context;
    const isSilent = (id: string): boolean =>
      !metadata.broker(id).isFenced && tick - (lastHeartbeat.get(id) as number) > config.sessionTicks;
    return nodeIds
      .filter(isSilent)
      .map((broker) => ({ type: 'change-broker', broker, epoch: metadata.broker(broker).epoch, isFenced: true }));
  }
}
