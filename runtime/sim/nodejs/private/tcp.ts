/** Puts simulated connections under Node's own `net.Socket` and `net.Server`. */

import net from 'node:net';
import tls from 'node:tls';
import { refuse } from '../../machine/escapes.ts';
import type { Incarnation } from '../../machine/incarnation.ts';
import type { ConnectionError } from '../../machine/network/connection.ts';
import { linksOf } from '../../machine/network/links.ts';
import { patch, type Untyped } from '../../machine/running.ts';
import { reportIgnored } from '../../machine/unmodelled.ts';
import { binding, symbolOf } from './bindings.ts';
import { prepareServer } from './http.ts';
import { ListenerHandle } from './listener-handle.ts';
import { defineHandle, errorOf } from './socket-handle.ts';

const bytesOf = ({ chunk, encoding }: { chunk: string | Buffer; encoding: BufferEncoding }): Buffer =>
  typeof chunk === 'string' ? Buffer.from(chunk, encoding) : chunk;

/** The outcome of a write whose socket was destroyed. Node 20 reports success. */
const cancelled = process.versions.node.startsWith('20.') ? undefined : 'ECANCELED';

/** Gives each incarnation its own connection defaults. The returned function applies them while `connect` runs. */
function separateDefaults(): (incarnation: Incarnation, connect: () => unknown) => unknown {
  const overridesOf = (): Map<string, unknown> => new Map();
  const settings = ['DefaultAutoSelectFamily', 'DefaultAutoSelectFamilyAttemptTimeout'].map((name) => {
    const get = patch(net, `get${name}`, (incarnation) => incarnation.stateOf(overridesOf).get(name) ?? get());
    const set = patch(net, `set${name}`, (incarnation, value) => {
      // The real function validates the value, and may round it.
      const before = get();
      set(value);
      incarnation.stateOf(overridesOf).set(name, get());
      set(before);
    });
    return { name, get, set };
  });
  return (incarnation, connect) => {
    const before = settings.map(({ get }) => get());
    for (const { name, get, set } of settings) set(incarnation.stateOf(overridesOf).get(name) ?? get());
    try {
      return connect();
    } finally {
      for (const [i, { set }] of settings.entries()) set(before[i]);
    }
  };
}

export function installTcp(): void {
  const { JSStream } = binding('js_stream');
  const sample = new JSStream();
  sample.close = (): void => {};
  new net.Socket({ handle: sample, manualStart: true } as object);
  const ownerKey = symbolOf(sample, 'owner_symbol');
  const Handle = defineHandle(JSStream, ownerKey);
  const withDefaults = separateDefaults();
  const sockets = net.Socket.prototype;
  const attachHandle = symbolOf(sockets, 'kReinitializeHandle');

  // Node creates a native handle for each further address of a host. It is replaced, and any other use is refused.
  const { TCP } = binding('tcp_wrap');
  const toSimulatedHandle = (incarnation: Incarnation, handle: Untyped): Untyped => {
    if (handle instanceof TCP) handle.close();
    return !handle || handle instanceof TCP ? new Handle(incarnation) : handle;
  };
  for (const { prototype, name: kind } of [TCP, binding('pipe_wrap').Pipe]) {
    for (const name of ['open', 'bind', 'bind6', 'connect', 'connect6'].filter((each) => each in prototype)) {
      patch(prototype, name, (incarnation) => refuse(incarnation, `called ${name} on a native ${kind} handle`));
    }
  }
  const attach = patch(sockets, attachHandle, function (incarnation, handle) {
    return attach.call(this, toSimulatedHandle(incarnation, handle));
  });
  const connect = patch(sockets, 'connect', function (incarnation, ...args) {
    // Node connects in a later tick, when the call site is no longer on the stack.
    const [first, second] = args.flat();
    const host = first?.host ?? second;
    if (typeof host === 'string' && net.isIP(host))
      incarnation.world.stateOf(linksOf).resolveOrRefuse(incarnation, host);
    if (!this._handle) this[attachHandle]();
    return withDefaults(incarnation, () => connect.apply(this, args));
  });
  // This avoids a native request for each write, and lets a write complete at once, as it does in the kernel.
  const write = patch(sockets, '_writeGeneric', function (_, isList, data, encoding, done) {
    if (this.connecting || !(this._handle instanceof Handle)) return write.call(this, isList, data, encoding, done);
    this._pendingData = null;
    this._unrefTimer();
    const bytes = isList ? Buffer.concat(data.map(bytesOf)) : Buffer.from(data, encoding);
    const finish = (error?: ConnectionError): void => {
      const code = this.destroyed ? cancelled : error;
      done(code ? errorOf('write', code) : null);
    };
    return this._handle.send(bytes, finish) ? done() : undefined;
  });
  // The real method accepts only a native TCP handle.
  const reset = patch(sockets, 'resetAndDestroy', function () {
    if (!(this._handle instanceof Handle)) return reset.call(this);
    return this.connecting ? this.once('connect', () => this._reset()) : this._reset();
  });
  const wrap = patch(tls.TLSSocket.prototype, '_wrapHandle', function (incarnation, socket, original, ...rest) {
    const handle = toSimulatedHandle(incarnation, original);
    if (handle !== original) Object.assign(handle, { [ownerKey]: this });
    if (handle instanceof Handle) handle.encrypt(this);
    return wrap.call(this, socket, handle, ...rest);
  });
  const listen = patch(net.Server.prototype, '_listen2', function (incarnation, address, port, type, ...rest) {
    if (address === null && port === null) refuse(incarnation, 'listened on a file descriptor');
    const local = type === -1 ? { address: '::', port: address } : { address: address || '::', port };
    const [_backlog, _fd, flags] = rest;
    if (flags & binding('tcp_wrap').constants.UV_TCP_IPV6ONLY) reportIgnored(incarnation, 'the option ipv6Only');
    this._handle ??= new ListenerHandle(incarnation, local, (end) => new Handle(incarnation, end));
    prepareServer(this, incarnation);
    return listen.call(this, address, port, type, ...rest);
  });
}
