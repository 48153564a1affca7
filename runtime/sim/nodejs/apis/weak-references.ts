/** The garbage collector does not follow the seed, so a program never observes a collection. */
import { getEventListeners } from 'node:events';
import { patch, running, type Untyped } from '../../machine/running.ts';

/** Each weak reference holds its target through this map, so that both are collected together. */
const targets = new WeakMap<object, unknown>();

export function installWeakReferences(): void {
  patch(FinalizationRegistry.prototype, 'register', () => {});
  globalThis.WeakRef = new Proxy(WeakRef, {
    construct(target, args, newTarget) {
      const reference = Reflect.construct(target, args, newTarget);
      if (running.incarnation !== undefined) targets.set(reference, args[0]);
      return reference;
    },
  });
  // Node's timer holds its signal weakly, and a registry would hold the timer after the run.
  patch(AbortSignal, 'timeout', (_, delayMs) => {
    const controller = new AbortController();
    const abort = (): void =>
      controller.abort(new DOMException('The operation was aborted due to timeout', 'TimeoutError'));
    setTimeout(abort, delayMs).unref();
    return controller.signal;
  });
  const any = patch(AbortSignal, 'any', (incarnation, sources) => {
    const signal: AbortSignal = any.call(AbortSignal, sources);
    targets.set(signal, sources);
    // Node holds the signal for as long as it has listeners.
    incarnation.onEnd(() => {
      for (const each of getEventListeners(signal, 'abort')) signal.removeEventListener('abort', each as Untyped);
    });
    return signal;
  });
}
