/**
 * TCP as a program experiences it on Linux.
 *
 * Bytes arrive in order, but not in the pieces in which they were written. Lost segments are sent again (outbox.ts).
 * A writer waits once a megabyte is unread. The kernel accepts and acknowledges for a paused process, and closes or
 * resets the connections of one that has ended. A machine without power does neither.
 */

import { SpecError } from '../../../../harness/diagnostics/bad-input.ts';
import type { HalfOpenConnection } from '../../../../harness/results/half-open.ts';
import { implicitTlsPorts } from '../../../../harness/systems/stand-ins.ts';
import { nsPerMs } from '../../../../history/time-units.ts';
import { isSslRequest } from '../../../protocols/postgres.ts';
import type { Incarnation, Machine } from '../incarnation.ts';
import { isClientHello, TlsTerminator } from '../tls/terminator.ts';
import type { World } from '../world.ts';
import type { LoginRewriter } from './entrances.ts';
import type { GatedInbox } from './gated-inbox.ts';
import { KeepAlive, type KeepAliveSettings } from './keep-alive.ts';
import { isLoopback, type Links, linksOf, type OneWayLink } from './links.ts';
import { backoffNs, Outbox, type Segment, segmentBytesMax } from './outbox.ts';
import { type BoundSocket, chooseReceiver, isIpv6, isWildcard, Ports } from './ports.ts';
import { sharedLocalhostOf } from './shared-localhost.ts';
import { Flow } from './slow-connections.ts';
import { type Traffic, trafficOf } from './traffic.ts';

/** The combined size of the send and receive buffers. */
const bufferBytes = 1024 * 1024;
/** One write in this many arrives in two pieces. */
const splitOneIn = 20;

/** The sizes of this many first TLS writes depend on OpenSSL's random numbers, so they must not affect any timing. */
const tlsHandshakeWrites = 4;

export type ConnectionError = 'ECONNREFUSED' | 'ECONNRESET' | 'ETIMEDOUT' | 'EPIPE';

export interface Address {
  readonly address: string;
  /** The path of a Unix socket, or a port. */
  readonly port: number | string;
}

export interface Listener extends BoundSocket {
  readonly owner: Incarnation;
  /** Whether the backlog is full, so that a SYN is discarded. */
  readonly isFull?: boolean;
  /** Called when a handshake completes, even if the owner is paused. `accept` follows. */
  established?(): void;
  /** Called in an event of the owner. */
  accept(end: ConnectionEnd): void;
}

export const listenersOf = (world: World): Ports<Listener> => new Ports(world);

function sourceFor({ world, machine }: Incarnation, remote: Address): Address {
  const loopback = remote.address === '0.0.0.0' ? '127.0.0.1' : remote.address;
  const address = isLoopback(loopback) ? loopback : machine.address;
  return { address, port: typeof remote.port === 'string' ? '' : world.stateOf(listenersOf).allocate(machine) };
}

/** The calling ends of the established connections, until they close. */
const callersOf = (): Set<ConnectionEnd> => new Set();

/** The socket of an end. Its methods are called in events of its owner. */
export interface Receiver {
  readonly isReading: boolean;
  connected(error?: ConnectionError): void;
  /** Null is the end of the stream. */
  received(bytes: Buffer | null): void;
  failed(error: ConnectionError): void;
}

/** One end of a connection. */
export class ConnectionEnd {
  readonly owner: Incarnation;
  readonly local: Address;
  readonly remote: Address;
  receiver: Receiver | undefined;
  isEncrypted = false;
  /** Whether even the bytes of a blocked write have left the program, so that closing does not drop them. */
  ownsBlockedWrites = false;
  /** Whether even a close without unread data resets the connection (`SO_LINGER` with a time of 0). */
  resetsOnClose = false;
  peer: ConnectionEnd | undefined;
  /** The end at which a native program received the request for which it is writing, if that is known. */
  served: ConnectionEnd | undefined;
  readonly remoteMachine: Machine;
  readonly #world: World;
  readonly #links: Links;
  readonly #traffic: Traffic;
  readonly #outbound: OneWayLink;
  readonly #inbound: OneWayLink;
  readonly #unregister: () => void;
  readonly #outbox: Outbox;
  readonly #keepAlive: KeepAlive;
  #isCaller = false;
  /** Accepts this end once the handshake is complete. */
  #listener: Listener | undefined;
  /** Precedes the inbox of a server's end, if the test may set holds. */
  #gated: GatedInbox | undefined;
  /** Sits between the program and the network, if the program speaks TLS to a stand-in or to a database. */
  #terminator: TlsTerminator | undefined;
  /** Follows the terminator, until the client has logged in at the entrance of a database. */
  #login: LoginRewriter | undefined;
  /** Precedes the inbox once data has arrived. */
  #flow: Flow | undefined;
  #inbox: Segment[] = [];
  #error: ConnectionError | undefined;
  #isReadScheduled = false;
  #isInputHeld = false;
  #isShutDown = false;
  #hasReceivedFin = false;
  #isClosed = false;
  /** Set if the machine lost power, or if a fault swallows everything that this end sends. */
  #isSilent = false;
  /** Whether this end sent the connection's latest data. */
  #sentLast = false;
  #writes = 0;
  #mayStartTls = true;
  #unreadBytes = 0;
  #onWritable: ((error?: ConnectionError) => void) | undefined;
  #readsOfPeer = 0;

  constructor(owner: Incarnation, local: Address, to: Machine, remote: Address) {
    const { world, machine } = owner;
    this.owner = owner;
    this.local = local;
    this.remote = remote;
    this.#world = world;
    this.#links = world.stateOf(linksOf);
    this.#traffic = world.stateOf(trafficOf);
    this.remoteMachine = to;
    this.#outbound = this.#links.between(machine, to);
    this.#inbound = this.#links.between(to, machine);
    this.#outbox = new Outbox(world, {
      outbound: this.#outbound,
      inbound: this.#inbound,
      isDiscarded: ({ content, arrivesAt }) =>
        content === 'syn' && arrivesAt >= 0 && this.#findListener()?.isFull === true,
      arrived: (segment) => this.#arrive(segment),
      acknowledged: () => this.#keepAlive.heardFromPeer(),
      timedOut: () => this.#fail('ETIMEDOUT'),
    });
    this.#keepAlive = new KeepAlive(world, {
      isBusy: () => this.peer === undefined || this.#outbox.segments.length > 0,
      probe: () => this.#probe(),
      timedOut: () => this.#fail('ETIMEDOUT'),
    });
    this.#unregister = owner.onEnd(() => {
      this.#isSilent ||= !machine.hasPower;
      this.close();
    });
  }

  static connect(owner: Incarnation, to: Machine, remote: Address, local = sourceFor(owner, remote)): ConnectionEnd {
    const entersDatabase = to.entrance?.answersAt(remote.port) && to !== owner.machine;
    const end =
      entersDatabase && owner.machine !== owner.world.harness.machine
        ? ConnectionEnd.#toEntrance(owner, to, remote, local)
        : new ConnectionEnd(owner, local, to, remote);
    end.#isCaller = true;
    if (to.standIn && implicitTlsPorts.includes(remote.port)) end.#terminator = new TlsTerminator(to.standIn.host);
    end.#traffic.noteCall(owner.machine, to);
    end.#traffic.recorder?.connecting(end, to);
    end.#send('syn');
    return end;
  }

  static #toEntrance(owner: Incarnation, to: Machine, called: Address, local: Address): ConnectionEnd {
    const { port } = to.entrance!;
    const hasOwnAddress = called.port !== port || !to.hasAddress(called.address.replace(/^::ffff:/, ''));
    const end = hasOwnAddress
      ? new ConnectionEnd(owner, { ...local, address: owner.machine.address }, to, { address: to.address, port })
      : new ConnectionEnd(owner, local, to, called);
    end.#login = to.entrance!.admit(owner.machine, hasOwnAddress);
    return end;
  }

  static halfOpenIn(world: World): readonly HalfOpenConnection[] {
    return [...world.stateOf(callersOf)]
      .filter((end) => end.#isHalfOpen)
      .map((end) => ({ from: end.owner.machine.id, to: end.remoteMachine.id, isUnanswered: end.#sentLast }));
  }

  /** A segment that is still in flight would provoke a reset, and a FIN may already have announced the end. */
  get #isHalfOpen(): boolean {
    const peer = this.peer as ConnectionEnd;
    return (
      peer.#hasVanished && this.#error === undefined && !this.#hasReceivedFin && this.#outbox.segments.length === 0
    );
  }

  get #hasVanished(): boolean {
    return this.#isSilent && (this.#isClosed || this.#error !== undefined);
  }

  /** Notes that the program speaks TLS. The traffic of a stand-in is decrypted before it enters the network. */
  markEncrypted(): void {
    this.isEncrypted = this.remoteMachine.standIn === undefined && this.remoteMachine.entrance === undefined;
  }

  /** Sends bytes, and returns false if the writer must wait for `onWritable`. */
  write(written: Buffer, onWritable: (error?: ConnectionError) => void): boolean {
    if (this.#error !== undefined) {
      const error = this.#error === 'ETIMEDOUT' ? this.#error : 'EPIPE';
      this.owner.complete(() => onWritable(error), 0);
      return false;
    }
    const { standIn, entrance } = this.remoteMachine;
    const plain = standIn
      ? this.#decrypted(written, standIn)
      : entrance
        ? this.#decryptedForDatabase(written)
        : written;
    if (plain.length === 0) return true;
    const bytes = this.#login?.isDone === false ? this.#login.fromClient(plain) : plain;
    if (!this.#sentLast) this.#applyConnectionFaults();
    this.#showToLogin(bytes);
    this.#traffic.noteContact(this.owner.machine, this.remoteMachine);
    const logRow = this.#traffic.sent(this, this.remoteMachine, bytes, this.#isCaller ? this.remote.port : undefined);
    this.#gated?.fromServer(bytes, this.owner.now);
    const { random } = this.#outbound;
    const isSplit = random.chance(1, splitOneIn) && !this.isEncrypted && bytes.length > this.#links.unsplitBytesMax;
    let size = isSplit ? 1 + random.below(Math.min(segmentBytesMax, bytes.length - 1)) : segmentBytesMax;
    const isHandshake = this.isEncrypted && this.#writes++ < tlsHandshakeWrites && bytes.length < 16_384;
    for (let at = 0; at < bytes.length; at += size, size = segmentBytesMax) {
      const piece = bytes.subarray(at, at + size);
      this.#send(piece, isHandshake ? 1024 : piece.length, at + size >= bytes.length ? logRow : -1);
    }
    if (this.#unreadBytes <= bufferBytes) return true;
    this.owner.refs++;
    this.#onWritable = onWritable;
    this.#watchFullWindow();
    return false;
  }

  /** The client may read a database's message in pieces, so its rewriter gets the message as it is written. */
  #showToLogin(bytes: Buffer): void {
    const login = this.peer === undefined ? undefined : this.peer.#login;
    if (login?.isDone === false) login.fromServer?.(bytes);
  }

  #decrypted(bytes: Buffer, { host, protocol }: NonNullable<Machine['standIn']>): Buffer {
    if (protocol === 'smtp' && isClientHello(bytes)) this.#terminator ??= new TlsTerminator(host);
    if (this.#terminator === undefined) return bytes;
    const plain = this.#terminator.fromClient(bytes);
    const { problem } = this.#terminator;
    if (problem !== undefined) this.#world.fail(SpecError.unsupported(`${this.owner.machine.id} ${problem}`));
    this.scheduleRead();
    return plain;
  }

  /** A client of PostgreSQL asks first, and one of Redis starts with its handshake. */
  #decryptedForDatabase(bytes: Buffer): Buffer {
    const asks = this.#mayStartTls && isSslRequest(bytes);
    if (asks || (this.#mayStartTls && isClientHello(bytes)))
      this.#terminator = new TlsTerminator(this.remoteMachine.id);
    this.#mayStartTls = false;
    if (this.#terminator === undefined) return bytes;
    if (asks) this.#terminator.consent('S');
    const plain = asks ? Buffer.alloc(0) : this.#terminator.fromClient(bytes);
    if (this.#terminator.problem !== undefined)
      this.#world.fail(
        SpecError.unsupported(
          `the TLS handshake of ${this.owner.machine.id} with ${this.remoteMachine.id} failed: allow TLS 1.3 without verifying the certificate, or turn TLS off`,
        ),
      );
    this.scheduleRead();
    return plain;
  }

  shutDown(): void {
    if (!this.#isShutDown && this.#error === undefined) this.#send('fin');
    this.#isShutDown = true;
  }

  /** Closing with unread data resets the connection. */
  close(resets = this.resetsOnClose || this.#inbox.some(({ content }) => typeof content !== 'string')): void {
    if (this.#isClosed) return;
    // The bytes of a blocked write have not reached the kernel.
    const { segments } = this.#outbox;
    const dropsBlockedWrite = this.#onWritable !== undefined && !this.ownsBlockedWrites;
    while (dropsBlockedWrite && this.#unreadBytes > bufferBytes && segments.length > 1) {
      this.#unreadBytes -= (segments.pop() as Segment).sizeBytes;
    }
    if (this.peer === undefined) this.#isSilent = true;
    else if (resets) this.#send('reset');
    else this.shutDown();
    if (this.#isSilent) this.#outbox.clear();
    if (this.#isSilent && this.peer !== undefined) this.peer.#retransmit();
    this.#isClosed = true;
    this.#keepAlive.configure(undefined);
    this.#inbox = [];
    this.receiver = undefined;
    this.#wakeWriter('EPIPE');
    this.#outbound.resets.delete(this.#reset);
    if (this.#flow !== undefined) this.#inbound.flows.delete(this.#flow);
    this.#world.stateOf(callersOf).delete(this);
    this.#unregister();
  }

  /** Undefined turns the probes off. */
  keepAlive(settings: KeepAliveSettings | undefined): void {
    if (this.isOpen) this.#keepAlive.configure(settings);
  }

  /** Limits how long data may stay unacknowledged, or unsent because the peer does not read (`TCP_USER_TIMEOUT`). */
  setUserTimeout(timeoutNs: number | undefined): void {
    this.#outbox.userTimeoutNs = timeoutNs;
    this.#keepAlive.userTimeoutNs = timeoutNs;
  }

  /** Whether this end has sent its FIN, and the peer has acknowledged it. */
  get isFinAcknowledged(): boolean {
    return this.#isShutDown && this.#outbox.segments.length === 0;
  }

  /** Whether the receiver has got everything that the peer has sent. */
  get hasReadAll(): boolean {
    return this.#inbox.length === 0 && this.peer !== undefined && this.peer.#outbox.segments.length === 0;
  }

  get isOpen(): boolean {
    return !this.#isClosed && this.#error === undefined;
  }

  /** Keeps what arrives from the program, as a slow network would. Unlike a gate, this changes nothing until it is used. */
  holdInput(isHeld: boolean): void {
    this.#isInputHeld = isHeld;
    if (!isHeld) this.scheduleRead();
  }

  /** Resets the connection, and discards what this end has not read. */
  discardInput(): void {
    this.#inbox = [];
    this.#reset();
  }

  /** Passes on what has arrived, if the socket is reading. */
  scheduleRead(): void {
    const hasInput = this.#inbox.length > 0 || this.#error !== undefined || this.#terminator?.hasOwnRecords;
    if (this.#isReadScheduled || !this.receiver?.isReading || !hasInput) return;
    this.#isReadScheduled = true;
    this.owner.after(0, this.#read);
  }

  readonly #read = (): void => {
    this.#isReadScheduled = false;
    const { receiver, peer } = this;
    const inbox = this.#inbox;
    if (!receiver?.isReading || this.#isInputHeld) return;
    const terminator = this.#terminator;
    if (inbox[0]?.content === 'fin') terminator?.close();
    if (terminator?.hasOwnRecords) {
      this.scheduleRead();
      receiver.received(terminator.takeOwnRecords());
      return;
    }
    if (terminator?.isEstablished === false && inbox[0]?.content instanceof Buffer) return;
    const pieces: Buffer[] = [];
    let sizeBytes = 0;
    while (inbox[0]?.content instanceof Buffer && sizeBytes + inbox[0].sizeBytes <= segmentBytesMax) {
      const segment = inbox.shift() as Segment;
      pieces.push(segment.content as Buffer);
      sizeBytes += segment.sizeBytes;
      this.#traffic.arrived(segment.logRow);
    }
    if (pieces.length > 0) {
      this.#traffic.recorder?.wasRead(peer as ConnectionEnd, sizeBytes, pieces[0]);
      if (peer !== undefined) peer.#acknowledgeRead(sizeBytes);
      this.scheduleRead();
      const bytes = pieces.length === 1 ? (pieces[0] as Buffer) : Buffer.concat(pieces);
      receiver.received(terminator?.toClient(bytes) ?? bytes);
    } else if (inbox.shift() !== undefined) receiver.received(null);
    else if (this.#error !== undefined) receiver.failed(this.#error);
  };

  #acknowledgeRead(sizeBytes: number): void {
    this.#unreadBytes -= sizeBytes;
    this.#readsOfPeer++;
    if (this.#unreadBytes <= bufferBytes / 2) this.#wakeWriter();
  }

  #wakeWriter(error?: ConnectionError): void {
    const onWritable = this.#onWritable;
    if (onWritable === undefined) return;
    this.#onWritable = undefined;
    this.owner.after(0, () => {
      this.owner.refs--;
      onWritable(error);
    });
  }

  /** Applies the connection faults to a request or a response that begins. */
  #applyConnectionFaults(): void {
    const peer = this.peer as ConnectionEnd;
    this.#sentLast = true;
    peer.#sentLast = false;
    const [caller, link] = this.#isCaller ? [this, this.#outbound] : [peer, this.#inbound];
    const fault = link.faults[this.#isCaller ? 'reset-connection' : 'lose-response'];
    if (fault === undefined || this.#isSilent || !link.rollPercent(fault.percent)) return;
    this.#links.countHit(fault.f);
    this.#isSilent = true;
    if (fault.f === 'lose-response') this.#links.silenced.add(caller.#reset);
    const delayNs = fault.f === 'lose-response' ? fault.silenceMs * nsPerMs : 0;
    this.#world.at(this.owner.now + delayNs, undefined, caller.#reset);
  }

  /** Resets both ends, as a middlebox does. */
  readonly #reset = (): void => {
    this.#links.silenced.delete(this.#reset);
    this.#outbound.resets.delete(this.#reset);
    for (const end of [this, this.peer]) if (end !== undefined) end.#fail('ECONNRESET');
  };

  #send(content: Segment['content'], sizeBytes = 0, logRow = -1): void {
    if (this.remoteMachine !== this.owner.machine) this.owner.machine.sentSegments++;
    const arrivesAt = this.#outbound.arrivalOf(this.owner.now);
    this.#unreadBytes += sizeBytes;
    if (this.#isSilent) return;
    const segment = { content, sizeBytes, logRow, arrivesAt };
    this.#outbound.departs(segment, this.owner.now);
    this.#outbox.add(segment);
  }

  #arrive(segment: Segment): void {
    const { content } = segment;
    const { peer } = this;
    if (peer === undefined) this.#deliverSyn();
    else if (peer.#isClosed || peer.#error !== undefined) {
      if (content !== 'fin' && content !== 'reset') this.#reject('ECONNRESET');
    } else if (content === 'syn-ack') peer.#establish(this);
    else if (this.#gated !== undefined) this.#gated.toClient(() => peer.#isClosed || peer.#receive(segment));
    else if (peer.#gated === undefined) peer.#receive(segment);
    else peer.#gated.add(segment);
  }

  #receive(segment: Segment): void {
    if (typeof segment.content !== 'string' && this.isOpen) this.#flow ??= this.#beginFlow();
    if (this.#flow === undefined) this.#deliver(segment);
    else this.#flow.add(segment);
  }

  #beginFlow(): Flow {
    const flow = new Flow({
      owner: this.owner,
      isOpen: () => this.isOpen,
      takeUnread: () => this.#inbox.splice(0),
      deliver: (segment) => this.#deliver(segment),
    });
    this.#inbound.flows.add(flow);
    this.#inbound.connectionDelay?.consider(flow);
    return flow;
  }

  #deliver(segment: Segment): void {
    if (segment.content === 'reset') this.#fail('ECONNRESET');
    else {
      this.#keepAlive.heardFromPeer();
      this.#hasReceivedFin ||= segment.content === 'fin';
      this.#inbox.push(segment);
      this.scheduleRead();
    }
  }

  /** Called when the other end has vanished. The kernel repeats an unanswered SYN, and probes a full window. */
  #retransmit(): void {
    if (this.#isClosed) return;
    if (this.peer === undefined) this.#send('syn');
    else if (this.#onWritable !== undefined) this.#send(Buffer.alloc(0));
  }

  #findListener(): Listener | undefined {
    const { forwarding } = this.remoteMachine;
    const isForwarded = forwarding?.port === this.remote.port && this.remoteMachine !== this.owner.machine;
    const { address, port } = isForwarded ? forwarding.to : this.remote;
    const listeners = this.#world.stateOf(listenersOf).receivers(this.remoteMachine, address, port);
    return chooseReceiver(listeners, this.#world.seed, this.local);
  }

  /** Returns the addresses that the listener sees. A server that was started for localhost may refuse callers from elsewhere. */
  #addressesFor({ address, isIpv6Only }: Listener): { readonly local: Address; readonly remote: Address } {
    const { mainPorts, hasDistinctPorts } = this.#world.stateOf(sharedLocalhostOf);
    const isLocalClient = hasDistinctPorts && !mainPorts.has(this.owner.machine);
    const appearsLocal = isWildcard(address) ? isLocalClient : isLoopback(address);
    if (!mainPorts.has(this.remoteMachine) || !appearsLocal || isLoopback(this.remote.address))
      return { local: this.remote, remote: this.local };
    const loopback = address === '::1' || (isIpv6(address) && isIpv6Only) ? '::1' : '127.0.0.1';
    return {
      local: { ...this.remote, address: isWildcard(address) ? loopback : address },
      remote: { ...this.local, address: loopback },
    };
  }

  /** Delivers this end's SYN. */
  #deliverSyn(): void {
    const listener = this.#findListener();
    if (listener === undefined) {
      this.#reject('ECONNREFUSED');
      return;
    }
    const { local, remote } = this.#addressesFor(listener);
    const callee = new ConnectionEnd(listener.owner, local, this.owner.machine, remote);
    callee.peer = this;
    callee.isEncrypted = this.isEncrypted;
    callee.#listener = listener;
    callee.#gated = this.#links.gates?.inboxFor(this.owner.machine, this.remoteMachine, {
      isOpen: () => callee.isOpen,
      receive: (segment) => callee.#receive(segment),
      reset: this.#reset,
    });
    callee.#send('syn-ack');
  }

  /** Completes the handshake. The listener accepts the connection only now, because both directions must work. */
  #establish(callee: ConnectionEnd): void {
    this.peer = callee;
    this.#world.stateOf(callersOf).add(this);
    this.#outbound.resets.add(this.#reset);
    this.owner.after(0, () => this.receiver?.connected());
    callee.#listener?.established?.();
    callee.owner.after(0, () => callee.#listener?.accept(callee));
  }

  /** Lets the other machine's kernel reject what this end sent, as soon as the link back allows it. */
  #reject(error: ConnectionError, retries = 0, waitNs = 0): void {
    // The answer follows the data that is already in flight.
    const ahead = this.peer === undefined ? [] : this.peer.#outbox.segments;
    const earliest = this.#inbound.arrivalOf(this.#world.now + waitNs);
    const arrival = ahead.reduce((time, { arrivesAt }) => Math.max(time, arrivesAt + 1), earliest);
    this.#world.at(arrival, undefined, () => {
      if (this.#isClosed || this.#error !== undefined) return;
      const nextWaitNs = backoffNs(retries);
      if (this.#inbound.delivers()) this.#fail(error);
      else if (nextWaitNs === undefined) this.#fail('ETIMEDOUT');
      else this.#reject(error, retries + 1, nextWaitNs);
    });
  }

  #fail(error: ConnectionError): void {
    if (this.#error !== undefined) return;
    this.#error = error;
    this.#keepAlive.configure(undefined);
    this.#outbox.clear();
    this.#isSilent = true;
    const { peer } = this;
    if (peer === undefined) this.owner.after(0, () => this.receiver?.connected(error));
    // The caller is still waiting for the answer to its SYN.
    else if (peer.peer === undefined) peer.#fail(error);
    this.#wakeWriter(error);
    this.scheduleRead();
  }

  /** Returns whether a keep-alive probe is answered. A machine that has forgotten the connection answers with a reset. */
  #probe(): boolean {
    if (!this.#outbound.delivers() || !this.#inbound.delivers()) return false;
    if ((this.peer as ConnectionEnd).#hasVanished) this.#fail('ECONNRESET');
    return true;
  }

  /** Applies the user timeout to a writer that waits because the peer reads nothing. */
  #watchFullWindow(): void {
    const { userTimeoutNs } = this.#outbox;
    const readsBefore = this.#readsOfPeer;
    if (userTimeoutNs === undefined) return;
    const writer = this.#onWritable;
    this.#world.at(this.#world.now + userTimeoutNs, undefined, () => {
      if (this.#onWritable !== writer || this.#outbox.userTimeoutNs === undefined) return;
      // Segments that are still in flight have their own timeout.
      if (this.#readsOfPeer === readsBefore && this.#outbox.segments.length === 0) this.#fail('ETIMEDOUT');
      else this.#watchFullWindow();
    });
  }
}
