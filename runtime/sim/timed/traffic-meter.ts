/** Estimates the traffic between nodes, and detects message floods. */
import type { Body } from '../../../node-contract/message.ts';

/**
 * Traffic is estimated by serializing one message in this many. Early messages are sampled more densely, and the first
 * few are all measured, so that short runs get an estimate too. The intervals are prime so that they do not align with
 * the number of nodes.
 */
const messagesPerSample = 251;
const messagesPerEarlySample = 61;
const earlyMessages = 4096;
const firstMessages = 16;

/**
 * The run ends as a flood if this many messages are sent without a successful op, at this rate per node or faster. No
 * real node could send that fast, and virtual time would barely advance.
 */
const floodMessages = 1_000_000;
const floodPerNodeAndS = 20_000;

export class TrafficMeter {
  messages = 0;
  bytes = 0;
  #nextSample = 1;
  /** The time and the message count at the last successful op. */
  #lastSuccess = { atNs: 0, messages: 0 };

  count(body: Body): void {
    const sent = ++this.messages;
    if (sent !== this.#nextSample) return;
    // This message's size is used for all messages until the next sample.
    const messages = sent < firstMessages ? 1 : sent < earlyMessages ? messagesPerEarlySample : messagesPerSample;
    this.bytes += JSON.stringify(body).length * messages;
    this.#nextSample += messages;
  }

  opSucceeded(atNs: number): void {
    this.#lastSuccess = { atNs, messages: this.messages };
  }

  /** Describes a message flood, or returns undefined if there is none. */
  flood(nowNs: number, nodes: number): string | undefined {
    const messages = this.messages - this.#lastSuccess.messages;
    const seconds = (nowNs - this.#lastSuccess.atNs) / 1e9;
    if (messages < floodMessages || messages < floodPerNodeAndS * nodes * seconds) return undefined;
    return `the nodes sent each other ${messages.toLocaleString('en')} messages in ${seconds.toFixed(1)} s, and no op succeeded`;
  }
}
