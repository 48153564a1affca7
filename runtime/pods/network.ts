/**
 * Injects network faults into pods and verifies them. After each change, every pod sends datagrams to every other, and
 * each receiver's kernel counts those that pass its rules.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { RuntimeFailed } from '../../harness/diagnostics/failures.ts';
import type { Link } from '../../harness/spec/fault.ts';
import { addressesOf, linkKey, type Pod, type PodNetwork } from './pod.ts';
import { countersScript, nftRuleset, probeScript, type Rules, rateScript, receivedProbes } from './rules.ts';

/** A local datagram takes microseconds, but an address lookup can add milliseconds, so verification is retried. */
const probeRounds = 20;
const probePauseMs = 25;

/** The expected count of the rarer outcome, loss or delivery. The chance of seeing none is then about e^-20. */
const rareOutcomeCount = 20;
const probesMax = 20_000;

export class Network implements PodNetwork {
  /** The pods by node id, in node order. */
  readonly #pods: ReadonlyMap<string, Pod>;
  readonly #blocked = new Set<string>();
  readonly #loss = new Map<string, number>();
  readonly #rate = new Map<string, number>();
  #ratesSet = false;

  constructor(pods: ReadonlyMap<string, Pod>) {
    this.#pods = pods;
  }

  async partition(blocked: readonly Link[]): Promise<void> {
    this.#blocked.clear();
    for (const { from, to } of blocked) this.#blocked.add(linkKey(from, to));
    await this.apply();
  }

  async lose(links: readonly Link[], percent: number): Promise<void> {
    for (const { from, to } of links) this.#loss.set(linkKey(from, to), percent);
    await this.apply();
  }

  async limit(links: readonly Link[], bitsPerSecond: number): Promise<void> {
    for (const { from, to } of links) this.#rate.set(linkKey(from, to), bitsPerSecond);
    await this.apply();
  }

  async restorePackets(): Promise<void> {
    this.#loss.clear();
    this.#rate.clear();
    await this.apply();
  }

  passes(from: string, to: string): boolean {
    const key = linkKey(from, to);
    return !this.#blocked.has(key) && !this.#loss.has(key);
  }

  /** Installs each pod's rules. Throws a RuntimeFailed if the probes do not confirm them. */
  async apply(): Promise<void> {
    const peers = [...this.#pods.values()].map(({ address }) => address);
    await this.#forEachPod((pod, id) => pod.feed('nft -f -', nftRuleset(this.#rulesOf(id), peers)));
    if (this.#ratesSet || this.#rate.size > 0) {
      await this.#forEachPod((pod, id) => pod.run(rateScript(this.#rulesOf(id))));
      this.#ratesSet = this.#rate.size > 0;
    }
    await this.#verify();
  }

  #rulesOf(id: string): Rules {
    const addresses = (from: string): readonly string[] => addressesOf(this.#pod(from));
    const others = this.#others(id);
    const byAddress = (values: ReadonlyMap<string, number>, key: (other: string) => string): Map<string, number> =>
      new Map(
        others
          .filter((other) => values.has(key(other)))
          .flatMap((other) => addresses(other).map((address) => [address, values.get(key(other))!] as const)),
      );
    return {
      blocked: new Set(others.filter((from) => this.#blocked.has(linkKey(from, id))).flatMap(addresses)),
      loss: byAddress(this.#loss, (from) => linkKey(from, id)),
      rate: byAddress(this.#rate, (to) => linkKey(id, to)),
    };
  }

  async #verify(): Promise<void> {
    let mismatch = 'nothing';
    for (let round = 0; round < probeRounds; round++) {
      const probes = await this.#probe();
      const link = probes.find(({ actual, expected }) => actual !== expected);
      if (link === undefined) return;
      mismatch = `the link from ${link.from} to ${link.to} should be ${link.expected}, but is ${link.actual}`;
      await sleep(probePauseMs);
    }
    throw new RuntimeFailed(`network verification failed: ${mismatch}`);
  }

  async #probe() {
    const countsFrom = (from: string): Map<string, number> =>
      new Map(this.#others(from).map((to) => [this.#pod(to).address, probesFor(this.#loss.get(linkKey(from, to)))]));
    await this.#forEachPod((pod, from) => pod.run(probeScript(countsFrom(from))));
    const received = new Map<string, ReadonlyMap<string, number>>();
    await this.#forEachPod(async (pod, to) => received.set(to, receivedProbes(await pod.run(countersScript))));
    return [...this.#pods.keys()].flatMap((from) =>
      this.#others(from).map((to) => {
        const count = received.get(to)?.get(this.#pod(from).address) ?? 0;
        return { from, to, ...this.#classify(linkKey(from, to), count) };
      }),
    );
  }

  /** Returns a link's observed and expected state, given that `count` probes arrived. */
  #classify(key: string, count: number): { readonly actual: string; readonly expected: string } {
    const percent = this.#loss.get(key);
    const sent = probesFor(percent);
    const actual = count === 0 ? 'blocked' : count < sent ? 'lossy' : 'open';
    if (this.#blocked.has(key) || percent === 100) return { actual, expected: 'blocked' };
    if (percent === undefined) return { actual, expected: 'open' };
    // At an extreme loss rate, even the maximum number of probes may all have the same outcome.
    const plausible = percent < 50 ? 'open' : 'blocked';
    return { actual, expected: sent === probesMax && actual === plausible ? actual : 'lossy' };
  }

  #others(id: string): readonly string[] {
    return [...this.#pods.keys()].filter((other) => other !== id);
  }

  #pod(id: string): Pod {
    return this.#pods.get(id) as Pod;
  }

  async #forEachPod(action: (pod: Pod, id: string) => Promise<unknown>): Promise<void> {
    await Promise.all([...this.#pods].map(([id, pod]) => action(pod, id)));
  }
}

/** Returns the number of probes needed to observe both loss and delivery. One is enough if the outcome is certain. */
function probesFor(percent: number | undefined): number {
  if (percent === undefined || percent === 100) return 1;
  const rarer = Math.min(percent, 100 - percent) / 100;
  return Math.min(probesMax, Math.ceil(rareOutcomeCount / rarer));
}
