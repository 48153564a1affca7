/** The generator combinators, named as in Jepsen. */
export { any, anyInOrder, mix } from './choice.ts';
export { concurrent } from './independent.ts';
export {
  deferred,
  each,
  limit,
  map,
  nothing,
  once,
  phase,
  repeat,
  sequence,
  until,
  untilOk,
} from './ops.ts';
export {
  clients,
  eachThread,
  nemesis,
  onThreads,
  phases,
  reserve,
  synchronize,
} from './threads.ts';
export { delay, inTurn, sleep, stagger, timeLimit } from './time.ts';
