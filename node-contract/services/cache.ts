/** Keyed registers behind a cache, so reads may be slightly stale. */
import type { Service } from '../service.ts';
import { register } from './register.ts';

/** The maximum staleness of a read, in milliseconds. */
export const staleMsMax = 2000;

export const cache: Service = {
  ...register,
  name: 'cache',
  summary: `A register per key, read through a cache that may be up to ${staleMsMax / 1000} s stale.`,
  rpcs: register.rpcs.filter(({ reply }) => !reply.includes('cas_ok')),
};
