/** The registry of built-in models. */
import { counter } from './counter.ts';
import { etcdStore } from './etcd/etcd.ts';
import { fifoQueue } from './fifo-queue.ts';
import { kv } from './kv.ts';
import type { Model, ModelOptions } from './model.ts';
import { multiRegister } from './multi-register.ts';
import { fencedMutex, mutex, ownerMutex, reentrantFencedMutex, reentrantMutex } from './mutex.ts';
import { casRegister, register } from './register.ts';
import { set } from './set.ts';
import { stack } from './stack.ts';
import { unorderedQueue } from './unordered-queue.ts';
import { versionedKv } from './versioned-kv.ts';

const factories: readonly ((options?: ModelOptions) => Model)[] = [
  register,
  casRegister,
  multiRegister,
  mutex,
  ownerMutex,
  fencedMutex,
  reentrantMutex,
  reentrantFencedMutex,
  fifoQueue,
  unorderedQueue,
  stack,
  set,
  counter,
  kv,
  versionedKv,
  etcdStore,
];

/** The built-in models by name, with default options. */
export const models: ReadonlyMap<string, Model> = new Map(
  factories.map((create) => create()).map((model) => [model.name, model]),
);

/** Creates a built-in model, or returns undefined if the name is unknown. */
export function createModel(name: string, options: ModelOptions): Model | undefined {
  const index = [...models.keys()].indexOf(name);
  return index < 0 ? undefined : factories[index]!(options);
}
