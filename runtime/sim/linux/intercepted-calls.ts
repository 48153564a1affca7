/** Applies a node's failpoints to the calls that the supervisor has intercepted. An error has the consequences that it has on Linux. */

import type { CallKind } from '../../../harness/spec/system-calls.ts';
import { isSocketCall, type SocketCall } from '../machine/failpoints.ts';
import { isOnDisk } from '../machine/files/simulated-disk.ts';
import type { Machine } from '../machine/incarnation.ts';
import { type ConnectionError, listenersOf } from '../machine/network/connection.ts';
import { describeFileCall } from './files/call-steps.ts';
import { loseSync } from './files/sync-calls.ts';
import type { NativeProgram } from './program.ts';
import { addressBytesMax, decodeAddress } from './sockets/socket-addresses.ts';
import { TcpSocket } from './sockets/tcp-socket.ts';
import { type ErrorName, failure, type Outcome, type SystemCall } from './system-call.ts';

export const applyFailpoints = (call: SystemCall, kind: CallKind, program: NativeProgram): Outcome =>
  isSocketCall(kind) ? applyToSocketCall(call, kind, program) : applyToFileCall(call, kind, program);

function applyToFileCall(call: SystemCall, kind: CallKind, program: NativeProgram): Outcome {
  const { text, spellings, paths } = describeFileCall(call, program);
  if (!paths.every(isOnDisk) || !program.disk.hasPower) return 'proceed';
  const injection = program.failpoints?.atFileCall(program, kind, text, ...spellings);
  if (injection === undefined || 'stallNs' in injection) return injection ?? 'proceed';
  const result = failure(injection.error as ErrorName);
  if (kind !== 'sync') return result;
  loseSync(call, program.disk);
  return { result, delayNs: program.disk.beginSync(program) };
}

function applyToSocketCall(call: SystemCall, kind: SocketCall, program: NativeProgram): Outcome {
  const socket = program.kernel.streams.get(call.descriptor.stream);
  if (!(socket instanceof TcpSocket)) return 'proceed';
  const peer = kind === 'connect' ? destinationOf(call, socket) : socket.remoteMachine;
  const injection = program.failpoints?.atSocketCall(program, kind, peer);
  if (injection === undefined || 'stallNs' in injection) return injection ?? 'proceed';
  const { error } = injection;
  if (error === 'ECONNABORTED') socket.abortQueued(call);
  if (kind === 'send' || kind === 'receive') socket.abort(error as ConnectionError);
  // The supervisor returns the socket's pending error, and raises SIGPIPE if that is due.
  if (kind === 'send') return 'proceed';
  if (kind === 'receive') call.takeStreamError();
  return failure(error as ErrorName);
}

function destinationOf(call: SystemCall, { owner, family }: TcpSocket): Machine | undefined {
  const bytes = call.read(call.args[1], addressBytesMax);
  if (bytes.readUInt16LE() !== family) return undefined;
  return owner.world.stateOf(listenersOf).route(owner, decodeAddress(bytes));
}
