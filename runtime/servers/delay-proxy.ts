/**
 * The proxy that delays and disrupts a third-party node's traffic inside its pod. The kernel redirects the node's outgoing peer
 * connections to it. The proxy connects to the original destination and forwards data both ways, each with the delay of
 * that direction's link. Incoming connections are handled by the peer's proxy.
 *
 * A node's connection succeeds before the peer is contacted, so the node sees a refusal as a reset.
 *
 * The proxy reads one JSON request per line from stdin, answers each in order on stdout, and exits when stdin closes.
 * It also runs an echo server, which is used to measure round trips between proxies.
 */

import { connect, type Socket } from 'node:net';
import { type SecretNames, setSecretNames } from '../../harness/secrets/credential-names.ts';
import { registerSecret } from '../../harness/secrets/secrets.ts';
import type { ConnectionFault, ConnectionHits } from '../../harness/spec/fault.ts';
import { type Decision, Gate, Gates, type RequestId } from '../holds/gates.ts';
import { readLines } from '../host/wire.ts';
import type { Delay } from '../pods/peer-link.ts';
import { Relays } from './relays.ts';
import { RequestLog } from './request-log.ts';

/** The destination of connections to one port of one peer. */
export interface Route {
  readonly peer: string;
  readonly address: string;
  readonly port: number;
  /** Whether the port is that of the peer's echo server. */
  readonly isProbe?: boolean;
}

/** Delays by peer. Peers that are not listed get no delay. */
export type Delays = Readonly<Record<string, Delay>>;

export type ProxyRequest =
  | { readonly type: 'route'; readonly routes: readonly Route[] }
  | { readonly type: 'delay'; readonly to: Delays; readonly from: Delays }
  | { readonly type: 'disrupt'; readonly peers: readonly string[]; readonly fault: ConnectionFault }
  | { readonly type: 'log'; readonly secrets: readonly string[]; readonly names: SecretNames }
  | { readonly type: 'install-gates'; readonly node: string; readonly reportsAnswers: boolean }
  | { readonly type: 'watch' }
  | { readonly type: 'decide'; readonly request: RequestId; readonly decision: Decision }
  | { readonly type: 'restore' };

export type ProxyAnswer =
  /** Sent once at startup. */
  | { readonly type: 'ready'; readonly echoPort: number }
  /** The proxy's port on 127.0.0.1 for each route, in order. */
  | { readonly type: 'routed'; readonly ports: readonly number[] }
  | { readonly type: 'delayed' | 'disrupted' | 'logging' | 'done' }
  | { readonly type: 'restored'; readonly hits: ConnectionHits };

/** The start of an output line that describes a forwarded request, and answers nothing. */
export const loggedPrefix = '→ ';

/** The start of an output line that has the credentials of a request as JSON, and answers nothing. */
export const credentialsPrefix = 'credentials ';

/** The start of an output line that has a `GateEvent` as JSON, and answers nothing. */
export const gateEventPrefix = 'gate ';

/** Runs the proxy in this process until stdin closes. */
export function runDelayProxy(): void {
  const proxy = new DelayProxy();
  const reply = (answer: ProxyAnswer): boolean => process.stdout.write(`${JSON.stringify(answer)}\n`);
  // Handle requests sequentially, so that the answers are in the same order.
  let done: Promise<unknown> = proxy.relays
    .startEchoServer('0.0.0.0')
    .then((echoPort) => reply({ type: 'ready', echoPort }));
  readLines(process.stdin, (line) => {
    const request = JSON.parse(line) as ProxyRequest;
    done = done.then(async () => reply(await proxy.handle(request)));
  });
  process.stdin.on('end', () => process.exit(0));
}

export class DelayProxy {
  #outgoingDelays: Delays = {};
  #incomingDelays: Delays = {};
  #gates: Gates | undefined;
  readonly relays = new Relays();

  async handle(request: ProxyRequest): Promise<ProxyAnswer> {
    if (request.type === 'delay') {
      this.#outgoingDelays = request.to;
      this.#incomingDelays = request.from;
      return { type: 'delayed' };
    }
    if (request.type === 'disrupt') {
      this.relays.disrupt(request.peers, request.fault);
      return { type: 'disrupted' };
    }
    if (request.type === 'log') {
      request.secrets.forEach(registerSecret);
      setSecretNames(request.names);
      this.relays.log = new RequestLog(
        (peer, line) => process.stdout.write(`${loggedPrefix}${peer} ${line}\n`),
        (values) => process.stdout.write(`${credentialsPrefix}${JSON.stringify(values)}\n`),
      );
      return { type: 'logging' };
    }
    if (request.type === 'install-gates') {
      this.#installGates(request.node, request.reportsAnswers);
      return { type: 'done' };
    }
    if (request.type === 'watch') {
      await this.#gates?.watch();
      return { type: 'done' };
    }
    if (request.type === 'decide') {
      this.#gates?.decide(request.request, request.decision);
      return { type: 'done' };
    }
    if (request.type === 'restore') {
      this.#outgoingDelays = {};
      this.#incomingDelays = {};
      return { type: 'restored', hits: this.relays.restore() };
    }
    const ports = request.routes.map((route) =>
      this.relays.listen('127.0.0.1', (socket) => this.#forward(socket, route)),
    );
    return { type: 'routed', ports: await Promise.all(ports) };
  }

  #installGates(from: string, reportsAnswers: boolean): void {
    const gates = new Gates({
      reportsAnswers,
      report: (event) => process.stdout.write(`${gateEventPrefix}${JSON.stringify(event)}\n`),
    });
    this.#gates = gates;
    this.relays.gateFor = (to, outlet) => new Gate(gates, { from, to }, outlet);
  }

  #forward(caller: Socket, { peer, address, port, isProbe }: Route): void {
    const callee = connect({ host: address, port, noDelay: true, allowHalfOpen: true });
    this.relays.open(caller, callee, isProbe ? undefined : peer, {
      outbound: () => this.#outgoingDelays[peer],
      inbound: () => this.#incomingDelays[peer],
    });
  }
}
