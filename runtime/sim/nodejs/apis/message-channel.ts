/** `MessageChannel` and `BroadcastChannel` within one process. The real ones deliver from another turn of the real loop. */
import { EventEmitter } from 'node:events';
import threads from 'node:worker_threads';
import { type Incarnation, Ref } from '../../machine/incarnation.ts';
import { patch, type Untyped } from '../../machine/running.ts';

class Port extends EventEmitter {
  peer: Port | undefined;
  readonly #ref: Ref;
  readonly #target = new EventTarget();
  /** The messages that arrived before the first listener. Undefined once the port has started. */
  #earlyMessages: unknown[] | undefined = [];
  #onmessage: ((event: unknown) => void) | null = null;

  constructor(owner: Incarnation) {
    super();
    this.#ref = new Ref(owner);
    this.on('newListener', (name) => name === 'message' && this.start());
    this.#target.addEventListener('message', (event) => this.#onmessage?.(event));
  }

  get onmessage(): unknown {
    return this.#onmessage;
  }

  set onmessage(listener: Untyped) {
    this.#onmessage = listener;
    if (listener) this.start();
    else this.unref();
  }

  addEventListener(...args: Parameters<EventTarget['addEventListener']>): void {
    this.#target.addEventListener(...args);
    if (args[0] === 'message') this.start();
  }

  removeEventListener(...args: Parameters<EventTarget['removeEventListener']>): void {
    this.#target.removeEventListener(...args);
  }

  postMessage(value: unknown, options?: Untyped): void {
    const data = structuredClone(value, Array.isArray(options) ? { transfer: options } : options);
    if (this.peer !== undefined) this.peer.#receive(data);
  }

  start(): void {
    const earlyMessages = this.#earlyMessages ?? [];
    this.#earlyMessages = undefined;
    this.#ref.isActive = this.peer !== undefined;
    for (const data of earlyMessages) this.#receive(data);
  }

  close(): void {
    for (const port of this.peer === undefined ? [] : [this, this.peer]) {
      port.peer = undefined;
      port.#ref.isActive = false;
      port.#dispatch('close');
    }
  }

  ref(): void {
    this.#ref.isReferenced = true;
  }

  unref(): void {
    this.#ref.isReferenced = false;
  }

  #receive(data: unknown): void {
    if (this.#earlyMessages === undefined) this.#dispatch('message', data);
    else this.#earlyMessages.push(data);
  }

  #dispatch(type: string, data?: unknown): void {
    setImmediate(() => {
      this.emit(type, data);
      this.#target.dispatchEvent(Object.assign(new Event(type), { data }));
    });
  }
}

const channelsOf = (): Set<Channel> => new Set();

class Channel extends EventTarget {
  readonly name: string;
  onmessage: ((event: Event) => void) | null = null;
  readonly #open: Set<Channel>;
  readonly #ref: Ref;

  constructor(owner: Incarnation, name: unknown) {
    super();
    this.name = String(name);
    this.#open = owner.stateOf(channelsOf).add(this);
    this.#ref = new Ref(owner);
    this.#ref.isActive = true;
    this.addEventListener('message', (event) => this.onmessage?.(event));
  }

  postMessage(value: unknown): void {
    if (!this.#open.has(this)) throw new DOMException('BroadcastChannel is closed.', 'InvalidStateError');
    for (const other of this.#open) {
      if (other === this || other.name !== this.name) continue;
      const event = Object.assign(new Event('message'), { data: structuredClone(value) });
      setImmediate(() => this.#open.has(other) && other.dispatchEvent(event));
    }
  }

  close(): void {
    this.#open.delete(this);
    this.#ref.isActive = false;
  }

  ref(): this {
    this.#ref.isReferenced = true;
    return this;
  }

  unref(): this {
    this.#ref.isReferenced = false;
    return this;
  }
}

export function installMessageChannel(): void {
  for (const owner of [globalThis, threads]) {
    patch(owner, 'BroadcastChannel', (incarnation, [name]) => new Channel(incarnation, name));
    patch(owner, 'MessageChannel', (incarnation) => {
      const [port1, port2] = [new Port(incarnation), new Port(incarnation)];
      [port1.peer, port2.peer] = [port2, port1];
      return { port1, port2 };
    });
  }
}
