/**
 * Delays and disrupts the traffic between third-party nodes with a proxy in each pod. The pod's rules redirect the node's peer
 * connections to the proxy, and exempt the proxy's own by its group id. The rules affect only new connections, so the
 * proxies must start before the nodes.
 *
 * Each change of a delay is verified with round trips. A round trip over a delayed link must never be faster than the minimum
 * delay, must at least once take the nominal delay, and must at least once be faster after the delay is removed.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { RuntimeFailed } from '../../harness/diagnostics/failures.ts';
import { secretNames } from '../../harness/secrets/credential-names.ts';
import { registerCredentials } from '../../harness/secrets/known-credentials.ts';
import { registeredSecrets } from '../../harness/secrets/secrets.ts';
import type { ConnectionFault, ConnectionHits, Link } from '../../harness/spec/fault.ts';
import type { GateControl, GateOptions } from '../holds/gates.ts';
import { settleAll } from '../interruption.ts';
import { ReplyQueue } from '../os/reply-queue.ts';
import type { Attach } from '../os/shell.ts';
import type { Proxies } from '../pods/hosting.ts';
import type { Delay } from '../pods/peer-link.ts';
import { addressesOf, linkKey, type Pod } from '../pods/pod.ts';
import { listenersIn } from '../pods/sockets.ts';
import {
  credentialsPrefix,
  type Delays,
  gateEventPrefix,
  loggedPrefix,
  type ProxyAnswer,
  type ProxyRequest,
  type Route,
} from './delay-proxy.ts';

/** The group of the proxies, whose packets are not redirected. */
export const proxyGroupId = 7001;

/** The nftables table of the redirections. Addresses and ports in its set `closed` are not redirected. */
export const proxyTable = 'ip ftest-proxies';

/** Probes are repeated because an open link may still be carrying data that was delayed earlier. */
const probeRounds = 40;
const probePauseMs = 50;
/** A probe times out this many seconds after its expected delay. */
const probeTimeoutS = 5;
/** The maximum probe timeout, which must be below the pod's script timeout. Longer delays cannot be measured. */
const probeTimeoutSMax = 15;

/** Shorter delays cannot be distinguished from a busy machine. */
const noticeableMs = 50;

/** The tolerance for timers that appear to fire early, because different processes read the clock. */
const timerToleranceMs = 1;

export interface DelayProxyOptions {
  /** The pods by node id, in node order. */
  readonly pods: ReadonlyMap<string, Pod>;
  /** The ports on which nodes accept connections from their peers. */
  readonly peerPorts: readonly number[];
  /** Starts a node's proxy and attaches to it. */
  proxyIn(node: string): Attach;
  /** Whether a link delivers all packets. Other links cannot be verified. */
  passes(from: string, to: string): boolean;
  /** Called if a proxy exits, after which the run cannot continue. */
  onExit(node: string): void;
}

interface Proxy {
  readonly pod: Pod;
  readonly echoPort: number;
  readonly logListeners: ((line: string) => void)[];
  readonly gateListeners: GateOptions['report'][];
  request(request: ProxyRequest): Promise<ProxyAnswer>;
}

/** A round trip between two nodes. */
interface RoundTrip {
  readonly from: string;
  readonly to: string;
  /** The minimum duration, given the delays. */
  readonly minMs: number;
  /** The duration that at least half of the round trips should reach. */
  readonly medianMs: number;
}

/** A measured round trip. `durationMs` is undefined if there was no response. */
interface Probe extends RoundTrip {
  readonly durationMs: number | undefined;
}

export class DelayProxies implements Proxies {
  readonly #options: DelayProxyOptions;
  readonly #proxies: ReadonlyMap<string, Proxy>;
  readonly #delays = new Map<string, Delay>();

  private constructor(options: DelayProxyOptions, proxies: ReadonlyMap<string, Proxy>) {
    this.#options = options;
    this.#proxies = proxies;
  }

  /** Starts a proxy in each pod, and resolves once all peer connections are redirected to them. */
  static async start(options: DelayProxyOptions): Promise<DelayProxies> {
    const { pods } = options;
    const proxies = await settleAll(
      [...pods].map(async ([id, pod]) => [id, await startProxy(id, pod, options)] as const),
    );
    const all = new Map(proxies);
    await settleAll(proxies.map(([id]) => route(id, all, options)));
    return new DelayProxies(options, all);
  }

  async delay(links: readonly Link[], delay: Delay): Promise<void> {
    for (const { from, to } of links) this.#delays.set(linkKey(from, to), delay);
    await this.#sendDelays();
    await this.#verify();
  }

  async disrupt(fault: ConnectionFault): Promise<void> {
    const peersOf = (id: string): readonly string[] => fault.links.flatMap(({ from, to }) => (from === id ? to : []));
    await Promise.all(
      [...this.#proxies].map(([id, proxy]) => proxy.request({ type: 'disrupt', peers: peersOf(id), fault })),
    );
  }

  async restore(): Promise<ConnectionHits> {
    const removedDelays = new Map(this.#delays);
    this.#delays.clear();
    const answers = await Promise.all([...this.#proxies.values()].map((proxy) => proxy.request({ type: 'restore' })));
    await this.#verifyRemoved(removedDelays);
    const sums: Record<string, number> = {};
    for (const { hits } of answers as Extract<ProxyAnswer, { type: 'restored' }>[]) {
      for (const [f, count] of Object.entries(hits)) sums[f] = (sums[f] ?? 0) + count;
    }
    return sums;
  }

  async logRequests(write: (line: string) => void): Promise<void> {
    for (const [id, { logListeners, request }] of this.#proxies) {
      logListeners.push((line) => write(`${id} ${line}`));
      // The proxy must mask a secret before it shortens the text.
      await request({ type: 'log', secrets: registeredSecrets(), names: secretNames() });
    }
  }

  async installGates({ reportsAnswers, report }: GateOptions): Promise<GateControl> {
    const proxies = this.#proxies;
    for (const [node, { gateListeners, request }] of proxies) {
      gateListeners.push(report);
      await request({ type: 'install-gates', node, reportsAnswers });
    }
    // A request fails only if its proxy has exited, which `onExit` reports.
    const send = (node: string, request: ProxyRequest): Promise<unknown> =>
      proxies
        .get(node)!
        .request(request)
        .catch(() => {});
    return {
      isRemote: true,
      async watch() {
        await Promise.all([...proxies.keys()].map((node) => send(node, { type: 'watch' })));
      },
      decide: ({ from, number }, decision) => void send(from, { type: 'decide', request: { from, number }, decision }),
    };
  }

  async #sendDelays(): Promise<void> {
    const ids = [...this.#proxies.keys()];
    const delaysByPeer = (key: (peer: string) => string): Delays =>
      Object.fromEntries(
        ids.flatMap((peer) => {
          const delay = this.#delays.get(key(peer));
          return delay === undefined ? [] : [[peer, delay] as const];
        }),
      );
    await Promise.all(
      [...this.#proxies].map(([id, proxy]) =>
        proxy.request({
          type: 'delay',
          to: delaysByPeer((peer) => linkKey(id, peer)),
          from: delaysByPeer((peer) => linkKey(peer, id)),
        }),
      ),
    );
  }

  async #verify(): Promise<void> {
    const trips = this.#delayedRoundTrips(this.#delays);
    const probes = await this.#probe(trips);
    // Retry the unanswered probes, because the machine may have been busy.
    const silent = probes.filter(({ durationMs }) => durationMs === undefined);
    const retries = await this.#probe(silent);
    for (const { from, to, minMs, durationMs } of [...probes, ...retries]) {
      if (durationMs === undefined || durationMs >= minMs - timerToleranceMs) continue;
      throw new RuntimeFailed(
        `the round trip from ${from} to ${to} should take at least ${minMs} ms, but took ${durationMs.toFixed(1)} ms`,
      );
    }
    const lost = retries.find(({ durationMs, minMs }) => durationMs === undefined && minMs < 1000 * probeTimeoutSMax);
    if (lost !== undefined) {
      throw new RuntimeFailed(`no response to a probe from ${lost.from} to ${lost.to} through the delay proxies`);
    }
    await this.#verifyJittery(probes);
  }

  /** Verifies links whose jitter allows a delay of zero, by requiring one round trip to reach the nominal delay. */
  async #verifyJittery(probes: readonly Probe[]): Promise<void> {
    const isQuick = ({ medianMs, durationMs }: Probe): boolean =>
      durationMs !== undefined && durationMs < medianMs - timerToleranceMs;
    let quick = probes.filter((probe) => probe.minMs === 0 && isQuick(probe));
    for (let round = 1; round < probeRounds && quick.length > 0; round++) {
      quick = (await this.#probe(quick)).filter(isQuick);
    }
    const [trip] = quick;
    if (trip === undefined) return;
    throw new RuntimeFailed(
      `the round trip from ${trip.from} to ${trip.to} should often take ${trip.medianMs} ms, but never did`,
    );
  }

  /**
   * Verifies that each round trip is at least once faster than the removed delays allowed. Delays that a busy machine
   * could mimic are skipped.
   */
  async #verifyRemoved(removedDelays: ReadonlyMap<string, Delay>): Promise<void> {
    let slow: readonly RoundTrip[] = this.#delayedRoundTrips(removedDelays).filter(
      ({ minMs }) => minMs >= noticeableMs,
    );
    for (let round = 0; round < probeRounds && slow.length > 0; round++) {
      if (round > 0) await sleep(probePauseMs);
      const probes = await this.#probe(slow);
      slow = probes.filter(({ durationMs, minMs }) => durationMs === undefined || durationMs >= minMs);
    }
    const [trip] = slow;
    if (trip === undefined) return;
    throw new RuntimeFailed(`the round trip from ${trip.from} to ${trip.to} is still slow after its delay was removed`);
  }

  /** Returns the round trips that are delayed and have no partition or loss. */
  #delayedRoundTrips(delays: ReadonlyMap<string, Delay>): readonly RoundTrip[] {
    const { passes } = this.#options;
    const ids = [...this.#proxies.keys()];
    return ids
      .flatMap((from) => ids.map((to) => roundTripOf(from, to, delays)))
      .filter(({ from, to, medianMs }) => medianMs > 0 && passes(from, to) && passes(to, from));
  }

  /** Measures round trips from inside the pods, so that they take the same path as the nodes' traffic. */
  async #probe(trips: readonly RoundTrip[]): Promise<readonly Probe[]> {
    const waits = [...this.#delays.values()].map(({ timeMs, jitterMs }) => timeMs + jitterMs);
    const wantedS = Math.ceil((2 * Math.max(0, ...waits)) / 1000) + probeTimeoutS;
    const timeoutS = Math.min(wantedS, probeTimeoutSMax);
    const probes = await Promise.all(
      [...this.#proxies].map(async ([id, { pod }]) => {
        const outgoing = trips.filter(({ from }) => from === id);
        if (outgoing.length === 0) return [];
        const targets = outgoing.map(({ to }) => [to, this.#proxies.get(to) as Proxy] as const);
        const output = await pod.run(probeScript(targets, timeoutS));
        return outgoing.map((trip): Probe => ({ ...trip, durationMs: readProbe(output, trip.to) }));
      }),
    );
    return probes.flat();
  }
}

/** Returns a round trip's minimum and median duration. Jitter is symmetric, so it does not move the median. */
function roundTripOf(from: string, to: string, delays: ReadonlyMap<string, Delay>): RoundTrip {
  const both = [delays.get(linkKey(from, to)), delays.get(linkKey(to, from))];
  const links = both.filter((delay) => delay !== undefined);
  return {
    from,
    to,
    minMs: links.reduce((sum, { timeMs, jitterMs }) => sum + Math.max(0, timeMs - jitterMs), 0),
    medianMs: links.reduce((sum, { timeMs }) => sum + timeMs, 0),
  };
}

async function startProxy(id: string, pod: Pod, { proxyIn, onExit }: DelayProxyOptions): Promise<Proxy> {
  const replies = new ReplyQueue<ProxyAnswer>(`the delay proxy of ${id}`);
  const ready = replies.expect();
  const logListeners: Proxy['logListeners'] = [];
  const gateListeners: Proxy['gateListeners'] = [];
  const proxy = await proxyIn(id)((line) => {
    if (line.startsWith('{')) replies.deliver(JSON.parse(line) as ProxyAnswer);
    else if (line.startsWith(loggedPrefix)) for (const listener of logListeners) listener(line);
    else if (line.startsWith(credentialsPrefix)) registerCredentials(JSON.parse(line.slice(credentialsPrefix.length)));
    else if (line.startsWith(gateEventPrefix))
      for (const listener of gateListeners) listener(JSON.parse(line.slice(gateEventPrefix.length)));
    else replies.output.push(line);
  });
  proxy.ended.then(() => onExit(id)).catch(() => {});
  const { echoPort } = (await replies.wait(proxy.ended, ready)) as Extract<ProxyAnswer, { type: 'ready' }>;
  return {
    pod,
    echoPort,
    logListeners,
    gateListeners,
    request(request) {
      proxy.write(`${JSON.stringify(request)}\n`);
      return replies.wait(proxy.ended);
    },
  };
}

/** Redirects a pod's connections to its peers' ports, including their echo ports, through its proxy. */
async function route(id: string, proxies: ReadonlyMap<string, Proxy>, { peerPorts }: DelayProxyOptions): Promise<void> {
  const { pod, request } = proxies.get(id) as Proxy;
  const routesTo = (peer: string, { pod: other, echoPort }: Proxy): Route[] =>
    addressesOf(other).flatMap((address) =>
      [...peerPorts, echoPort].map((port) => ({ peer, address, port, isProbe: port === echoPort })),
    );
  const routes = [...proxies].flatMap(([peer, proxy]) => (peer === id ? [] : routesTo(peer, proxy)));
  const { ports } = (await request({ type: 'route', routes })) as Extract<ProxyAnswer, { type: 'routed' }>;
  await pod.feed('nft -f -', redirections(routes, ports));
}

/** Returns the input for `nft -f -`. It uses a separate table, because each fault replaces the main one. */
function redirections(routes: readonly Route[], ports: readonly number[]): string {
  const table = `table ${proxyTable}`;
  const rules = routes.map(
    ({ address, port }, index) =>
      `meta skgid != ${proxyGroupId} ip daddr ${address} tcp dport ${port} redirect to :${ports[index]}`,
  );
  const chain = [
    'chain redirections {',
    'type nat hook output priority -100; policy accept;',
    'ip daddr . tcp dport @closed return',
    ...rules,
    '}',
  ];
  const closed = ['set closed {', 'type ipv4_addr . inet_service', '}'];
  return [table, `delete ${table}`, `${table} {`, ...closed, ...chain, '}', ''].join('\n');
}

/**
 * Returns a script that probes all goals concurrently. For each response it prints the goal's id and the start and end
 * times in Unix seconds. Probes are killed after `timeoutS`, because an unanswered connection would hang for minutes.
 */
function probeScript(targets: readonly (readonly [id: string, proxy: Proxy])[], timeoutS: number): string {
  const probes = targets.map(
    ([id, { pod, echoPort }]) => `(
  began=$EPOCHREALTIME
  exec 3<> /dev/tcp/${pod.address}/${echoPort} && printf x >&3 && read -r -n 1 -u 3 && echo "probe ${id} $began $EPOCHREALTIME"
) 2> /dev/null &
probes="$probes $!"`,
  );
  // The pod has no `sleep`, so the timeout reads from a pipe that nothing writes to.
  return `probes=
${probes.join('\n')}
( read -r -t ${timeoutS} <> <(:); kill $probes ) 2> /dev/null &
wait $probes 2> /dev/null
kill $! 2> /dev/null || :`;
}

/** Returns a probe's duration in milliseconds, or undefined if there was no response. */
function readProbe(output: string, id: string): number | undefined {
  const [, began, onExit] = output.match(new RegExp(`^probe ${id} (\\S+) (\\S+)$`, 'm')) ?? [];
  return onExit === undefined ? undefined : (Number(onExit) - Number(began)) * 1000;
}

const pollEveryMs = 100;

/**
 * Starts bypassing the proxies. Resolves with a function that ends it, and routes all ports through them again.
 *
 *
 * A proxy accepts every connection, which would mislead an entrypoint that waits for a port to open. During startup,
 * connections therefore bypass the proxies until their port listens.
 */
export async function bypassClosedPorts(
  pods: readonly Pod[],
  ports: readonly number[],
  signal: AbortSignal,
): Promise<() => Promise<void>> {
  const runInAllPods = (commands: string) => Promise.all(pods.map((pod) => pod.feed('nft -f -', `${commands}\n`)));
  const closed = new Set(pods.flatMap(addressesOf).flatMap((address) => ports.map((port) => `${address} . ${port}`)));
  const change = (verb: string, elements: readonly string[]) =>
    elements.length === 0 ? undefined : runInAllPods(`${verb} element ${proxyTable} closed { ${elements.join(', ')} }`);
  await change('add', [...closed]);
  let isFinished = false;
  const polling = (async () => {
    for (; !isFinished && !signal.aborted; await sleep(pollEveryMs)) {
      for (const pod of pods) {
        const opened = (await listenersIn(pod)).flatMap(({ port }) =>
          addressesOf(pod).map((address) => `${address} . ${port}`),
        );
        await change(
          'delete',
          opened.filter((element) => closed.delete(element)),
        );
      }
    }
  })();
  // It fails if the run is stopped during startup, and otherwise the function below reports the failure.
  polling.catch(() => {});
  return async () => {
    isFinished = true;
    await polling;
    await change('delete', [...closed]);
  };
}
