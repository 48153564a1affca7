/** Replaces the parts of Node's HTTP/2 that read the real clock, and frees the sessions of a process that has ended. */
import { nsPerMs } from '../../../../history/time-units.ts';
import { refuse } from '../../machine/escapes.ts';
import type { Incarnation } from '../../machine/incarnation.ts';
import type { Untyped } from '../../machine/running.ts';
import { ownerOf } from './bindings.ts';

/** A session and its streams refer to each other through native code, so the garbage collector cannot free them. */
function sessionsOf(incarnation: Incarnation): Set<object> {
  const handles = new Set<object>();
  incarnation.onEnd(() => {
    for (const handle of handles) ownerOf(handle)?.destroy();
  });
  return handles;
}

interface Callback {
  call?: (...args: unknown[]) => void;
}

/** Node never frees the callback of an unanswered SETTINGS frame, so it must not refer to the run once that has ended. */
const callerOf =
  (callback: Callback) =>
  (...args: unknown[]): void =>
    callback.call?.(...args);

/** Takes the native handle of a new session. */
export function adoptSession(handle: Untyped, owner: Incarnation): void {
  owner.stateOf(sessionsOf).add(handle);
  // These report the round-trip time.
  for (const name of ['ping', 'settings']) {
    const real = handle[name];
    handle[name] = (...args: Untyped[]): unknown => {
      const [done, sentAt] = [args.pop(), owner.now];
      const callback: Callback = {
        call(isAnswered, _ms, ...rest) {
          unregister();
          done(isAnswered, (owner.now - sentAt) / nsPerMs, ...rest);
        },
      };
      const unregister = owner.onEnd(() => delete callback.call);
      return real.call(handle, ...args, callerOf(callback));
    };
  }
}

/** Takes a server's new stream. Node would date its response by the real clock, and send files from the real disk. */
export function prepareStream(stream: Untyped, owner: Incarnation): void {
  const { respond } = stream;
  stream.respond = (headers: Untyped, options: Untyped): unknown => {
    const date = new Date().toUTCString();
    const dated = Array.isArray(headers) ? [...headers, 'date', date] : { ...headers, date };
    return respond.call(stream, options?.sendDate === false || headers?.date ? headers : dated, options);
  };
  for (const name of ['respondWithFD', 'respondWithFile']) stream[name] = () => refuse(owner, `called ${name}`);
}
