/** Limits a program's thread-wide subscriptions to its own incarnation. */
import hooks, { AsyncLocalStorage } from 'node:async_hooks';
import channels from 'node:diagnostics_channel';
import type { Incarnation } from '../../machine/incarnation.ts';
import { patch, runAs, running } from '../../machine/running.ts';

/** The hooks and storages to disable. Node would otherwise keep calling them in all later runs. */
function enabledBy(incarnation: Incarnation): Set<{ disable(): void }> {
  const enabled = new Set<{ disable(): void }>();
  incarnation.onEnd(() => {
    for (const each of enabled) each.disable();
  });
  return enabled;
}

type Subscriber = (...args: unknown[]) => void;

const onlyIn =
  (incarnation: Incarnation, subscriber: Subscriber): Subscriber =>
  (...args) => {
    if (running.incarnation === incarnation) subscriber(...args);
  };

const subscribersOf = (): Map<Subscriber, Subscriber> => new Map();

function limitSubscribers(prototype: object): void {
  const unsubscribe = patch(prototype, 'unsubscribe', function (incarnation, subscriber) {
    return unsubscribe.call(this, incarnation.stateOf(subscribersOf).get(subscriber) ?? subscriber);
  });
  const subscribe = patch(prototype, 'subscribe', function (incarnation, subscriber: Subscriber) {
    const subscribers = incarnation.stateOf(subscribersOf);
    const scoped = subscribers.get(subscriber) ?? onlyIn(incarnation, subscriber);
    subscribers.set(subscriber, scoped);
    incarnation.onEnd(() => runAs(undefined, () => this.unsubscribe(scoped)));
    runAs(undefined, () => subscribe.call(this, scoped));
  });
}

export function installSubscriptions(): void {
  for (const name of ['run', 'enterWith']) {
    const real = patch(AsyncLocalStorage.prototype, name, function (incarnation, ...args) {
      incarnation.stateOf(enabledBy).add(this);
      return real.apply(this, args);
    });
  }
  // `destroy` is left out, because the garbage collector decides when it is called.
  const createHook = patch(hooks, 'createHook', (incarnation, callbacks) => {
    const names = ['init', 'before', 'after', 'promiseResolve'].filter((name) => callbacks[name]);
    return createHook(Object.fromEntries(names.map((name) => [name, onlyIn(incarnation, callbacks[name])])));
  });
  const enable = patch(Object.getPrototypeOf(createHook({})), 'enable', function (incarnation) {
    incarnation.stateOf(enabledBy).add(this);
    return enable.call(this);
  });
  // A channel has one prototype while it has subscribers, and another while it has none.
  const [sample, noop] = [channels.channel(Symbol()), (): void => {}];
  limitSubscribers(Object.getPrototypeOf(sample));
  sample.subscribe(noop);
  limitSubscribers(Object.getPrototypeOf(sample));
  sample.unsubscribe(noop);
}
