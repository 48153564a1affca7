/**
 * The handle of a `net.Socket`. It is a `JSStream`, a native stream that JavaScript feeds, so Node's HTTP parser, TLS,
 * and HTTP/2 run on it unchanged.
 */

import { AsyncResource } from 'node:async_hooks';
import type tls from 'node:tls';
import type { SocketCall } from '../../machine/failpoints.ts';
import { type Incarnation, type Machine, Ref } from '../../machine/incarnation.ts';
import { type Address, ConnectionEnd, type ConnectionError, listenersOf } from '../../machine/network/connection.ts';
import { isLoopback } from '../../machine/network/links.ts';
import type { Untyped } from '../../machine/running.ts';
import { errorNumber } from './bindings.ts';
import { RequestClock } from './http.ts';

export function writeAddress({ address, port }: Address, out: object): number {
  if (typeof port === 'number') Object.assign(out, { address, family: address.includes(':') ? 'IPv6' : 'IPv4', port });
  return 0;
}

export const errorOf = (syscall: string, code: string): Error =>
  Object.assign(new Error(`${syscall} ${code}`), { errno: errorNumber(code), code, syscall });

/** Applies the failpoints to a socket call, which Node makes on its main thread. Returns the call's error, if it fails. */
export function injectedErrorOf(program: Incarnation, kind: SocketCall, peer: Machine | undefined): string | undefined {
  const injection = program.isAlive ? program.failpoints?.atSocketCall(program, kind, peer) : undefined;
  if (injection === undefined || 'error' in injection) return injection?.error;
  program.failpoints?.block(program, injection.stallNs);
  return undefined;
}

/** The settings of keep-alive that a Node.js program cannot change. */
export const libuvProbes = { intervalNs: 1e9, count: 10 };

/** The time after which a socket reports that it has closed. */
export const closeNs = 1000;

type HandleClass = new (owner: Incarnation, end?: ConnectionEnd) => Untyped;

/** The class is created on demand, because its base is private. */
export const defineHandle = (JSStream: new () => Untyped, ownerKey: symbol): HandleClass =>
  class SocketHandle extends JSStream {
    readonly #owner: Incarnation;
    readonly #ref: Ref;
    readonly #requestClock = new RequestClock();
    readonly #unregister: () => void;
    /** The requests of native writers. Node keeps each alive until it is finished. */
    readonly #unfinished = new Map<Untyped, 'finishWrite' | 'finishShutdown'>();
    #end: ConnectionEnd | undefined;
    /** Set if the program has chosen a `localPort`. */
    #bound: Address | undefined;
    #onConnect: ((error?: ConnectionError) => void) | undefined;
    #isClosed = false;
    #tlsSocket: tls.TLSSocket | undefined;
    #bytesWritten = 0;
    isReading = false;

    constructor(owner: Incarnation, end?: ConnectionEnd) {
      super();
      this.#owner = owner;
      this.#ref = new Ref(owner);
      this.#attach(end);
      this.#unregister = owner.onEnd(() => {
        this.#finishAll();
        // Node lists every parser that is in use.
        const { parser } = this.#socket ?? {};
        parser?.remove?.();
        if (parser?._consumed) parser.unconsume();
        parser?.close?.();
      });
    }

    /** The socket that reads from this handle. */
    get #socket(): Untyped {
      return this.#tlsSocket ?? this[ownerKey as Untyped];
    }

    get bytesWritten(): number {
      return this.#bytesWritten;
    }

    get requestClock(): RequestClock {
      return this.#requestClock;
    }

    encrypt(socket: tls.TLSSocket): void {
      this.#tlsSocket = socket;
      this.#end?.markEncrypted();
    }

    #attach(end: ConnectionEnd | undefined): void {
      this.#end = end;
      if (end === undefined) return;
      end.receiver = this;
      if (this.#tlsSocket !== undefined) end.markEncrypted();
    }

    /** Resets the connection if a failpoint fails the call, and then returns the error. */
    #applyFailpoints(kind: 'send' | 'receive'): ConnectionError | undefined {
      if (!this.#end?.isOpen) return undefined;
      const error = injectedErrorOf(this.#owner, kind, this.#end.remoteMachine);
      if (error === undefined) return undefined;
      this.#end.close(true);
      this.#end = undefined;
      return error as ConnectionError;
    }

    // The calls of the connection.

    connected(error?: ConnectionError): void {
      this.#ref.isActive = this.isReading;
      this.#onConnect?.(error);
      this.#end?.scheduleRead();
    }

    received(bytes: Buffer | null): void {
      if (bytes === null) {
        this.onreadstop();
        this.emitEOF();
        return;
      }
      const error = this.#applyFailpoints('receive');
      if (error !== undefined) {
        this.failed(error);
        return;
      }
      const { parser } = this.#socket ?? {};
      this.#requestClock.beforeRead(this.#owner);
      this.readBuffer(bytes);
      this.#requestClock.afterRead(parser?.incoming);
    }

    failed(error: ConnectionError): void {
      this.onreadstop();
      this.#socket.destroy(errorOf('read', error));
    }

    // The calls of net.Socket.

    connect(request: Untyped, address: string, port?: number): number {
      const owner = this.#owner;
      const isUnix = port === undefined;
      const to = isUnix ? owner.machine : owner.world.stateOf(listenersOf).route(owner, { address, port });
      if (!owner.isAlive) return 0;
      const injected = injectedErrorOf(owner, 'connect', to);
      if (injected !== undefined) return errorNumber(injected);
      const local = this.#bound && { ...this.#bound, address: isLoopback(address) ? address : owner.machine.address };
      this.#attach(
        ConnectionEnd.connect(owner, to, isUnix ? { address: '::', port: address } : { address, port }, local),
      );
      this.#ref.isActive = true;
      this.#onConnect = AsyncResource.bind((error?: ConnectionError) => {
        const status = error === undefined ? 0 : errorNumber(isUnix ? 'ENOENT' : error);
        request.oncomplete(status, this, request, true, true);
      });
      return 0;
    }

    connect6(request: Untyped, address: string, port: number): number {
      return this.connect(request, address, port);
    }

    /** Writes without a native request. Returns false if `done` will be called later. */
    send(bytes: Buffer, done: (error?: ConnectionError) => void): boolean {
      this.#bytesWritten += bytes.length;
      const error = this.#applyFailpoints('send');
      if (error !== undefined) {
        this.#owner.complete(() => done(error), 0);
        // HTTP/2 notices the end of a connection only when it reads.
        this.#owner.complete(() => this.#isClosed || this.failed(error), 0);
        return false;
      }
      return !this.#owner.isAlive || this.#end === undefined || this.#end.write(bytes, done);
    }

    close(done?: () => void, resets?: boolean): void {
      if (this.#isClosed) return;
      this.#isClosed = true;
      this.onreadstop();
      if (this.#owner.isAlive) this.#end?.close(resets);
      this.#owner.complete(() => {
        this.#finishAll();
        this.#unregister();
        done?.();
      }, closeNs);
    }

    reset(done: () => void): number {
      this.close(done, true);
      return 0;
    }

    setKeepAlive(isEnabled: boolean, idleS: number): number {
      this.#end?.keepAlive(isEnabled ? { idleNs: (idleS || 7200) * 1e9, ...libuvProbes } : undefined);
      return 0;
    }

    getsockname(out: object): number {
      const local = this.#end?.local ?? this.#bound;
      return local === undefined ? 0 : writeAddress(local, out);
    }

    getpeername(out: object): number {
      return this.#end === undefined ? errorNumber('ENOTCONN') : writeAddress(this.#end.remote, out);
    }

    ref(): void {
      this.#ref.isReferenced = true;
    }

    unref(): void {
      this.#ref.isReferenced = false;
    }

    hasRef(): boolean {
      return this.#ref.isReferenced;
    }

    setNoDelay(): number {
      return 0;
    }

    bind(address: string, port = 0): number {
      if (port !== 0) this.#bound = { address, port };
      return 0;
    }

    bind6(address: string, port = 0): number {
      return this.bind(address, port);
    }

    // The calls of JSStream.

    isClosing(): boolean {
      return this.#isClosed;
    }

    onreadstart(): number {
      this.#ref.isActive = this.isReading = !this.#isClosed;
      this.#end?.scheduleRead();
      return 0;
    }

    onreadstop(): number {
      this.#ref.isActive = this.isReading = false;
      return 0;
    }

    onwrite(request: Untyped, buffers: readonly Buffer[]): number {
      if (this.#isClosed || !this.#owner.isAlive) return errorNumber('ECANCELED');
      this.#unfinished.set(request, 'finishWrite');
      const finish = (error?: string): void => this.#finish(request, error);
      if (this.send(Buffer.concat(buffers), finish)) this.#owner.complete(finish, 0);
      return 0;
    }

    onshutdown(request: Untyped): number {
      if (this.#isClosed || !this.#owner.isAlive) return errorNumber('ENOTCONN');
      this.#end?.shutDown();
      this.#unfinished.set(request, 'finishShutdown');
      this.#owner.complete(() => this.#finish(request), 0);
      return 0;
    }

    #finish(request: Untyped, error?: string): void {
      const method = this.#unfinished.get(request);
      this.#unfinished.delete(request);
      if (method !== undefined) this[method](request, error === undefined ? 0 : errorNumber(error));
    }

    #finishAll(): void {
      this.#isClosed = true;
      for (const request of this.#unfinished.keys()) this.#finish(request, 'ECANCELED');
    }
  };
