/** The keep-alive timer of one end of a TCP connection, as tcp(7) describes it. */
import type { World } from '../world.ts';

export interface KeepAliveSettings {
  /** The silence after which the first probe is sent. */
  readonly idleNs: number;
  readonly intervalNs: number;
  /** The number of unanswered probes after which the connection fails. */
  readonly count: number;
}

interface ProbedConnection {
  /** Whether data or a handshake is unacknowledged. Retransmissions then take the place of probes. */
  isBusy(): boolean;
  /** Sends a probe, and returns whether it is answered. */
  probe(): boolean;
  timedOut(): void;
}

export class KeepAlive {
  /** `TCP_USER_TIMEOUT`, which replaces the count of probes. */
  userTimeoutNs: number | undefined;
  readonly #world: World;
  readonly #connection: ProbedConnection;
  #settings: KeepAliveSettings | undefined;
  #lastHeardAt: number;
  #unanswered = 0;
  /** Events cannot be cancelled, so one that is due at another time does nothing. */
  #dueAt = Number.POSITIVE_INFINITY;

  constructor(world: World, connection: ProbedConnection) {
    this.#world = world;
    this.#connection = connection;
    this.#lastHeardAt = world.now;
  }

  /** Undefined turns the probes off. */
  configure(settings: KeepAliveSettings | undefined): void {
    const { now } = this.#world;
    const previous = this.#settings;
    this.#settings = settings;
    if (settings === undefined) this.#dueAt = Number.POSITIVE_INFINITY;
    else if (previous === undefined) this.#schedule(now + settings.idleNs);
    else if (settings.idleNs < previous.idleNs) this.#schedule(Math.max(now, this.#lastHeardAt + settings.idleNs));
  }

  /** Called when data or an acknowledgment arrives. */
  heardFromPeer(): void {
    this.#lastHeardAt = this.#world.now;
    this.#unanswered = 0;
  }

  #schedule(time: number): void {
    this.#dueAt = time;
    this.#world.at(time, undefined, () => {
      if (this.#dueAt === time && this.#settings !== undefined) this.#expire(this.#settings);
    });
  }

  #expire({ idleNs, intervalNs, count }: KeepAliveSettings): void {
    const { now } = this.#world;
    const silenceNs = now - this.#lastHeardAt;
    const isExhausted =
      this.userTimeoutNs === undefined
        ? this.#unanswered >= count
        : this.#unanswered > 0 && silenceNs >= this.userTimeoutNs;
    if (silenceNs < idleNs) this.#schedule(this.#lastHeardAt + idleNs);
    else if (this.#connection.isBusy()) this.#schedule(now + idleNs);
    else if (isExhausted) this.#connection.timedOut();
    else if (this.#connection.probe()) {
      this.heardFromPeer();
      this.#schedule(now + idleNs);
    } else {
      this.#unanswered++;
      this.#schedule(now + intervalNs);
    }
  }
}
