/**
 * The flags of the Node processes that tests run in and start. No core is idle and most code runs briefly, so background GC
 * and eager optimization would cost more time than they save.
 */
export const thriftyFlags: readonly string[] = [
  '--single-threaded-gc',
  '--no-turbo-inlining',
  '--no-flush-bytecode',
  // Later versions of V8 have other tiers, and refuse this flag.
  ...(process.versions.node.startsWith('20.') ? ['--interrupt-budget=500000'] : []),
];
