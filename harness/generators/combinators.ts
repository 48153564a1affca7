/** The generator combinators, named as in Jepsen. */
export * from './choice.ts';
export * from './independent.ts';
export * from './ops.ts';
export * from './threads.ts';
export * from './time.ts';
