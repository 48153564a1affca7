/** Returns state that exists once on a thread, although each bundle has its own copy of a module. */
export function sharedByBundles<State>(name: string, create: () => State): State {
  const shared = globalThis as unknown as Record<symbol, State | undefined>;
  const key = Symbol.for(`ftest.${name}`);
  shared[key] ??= create();
  return shared[key];
}
