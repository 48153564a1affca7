// A payment provider. It ignores a charge whose reference it has already seen.
import { serve } from './http.mjs';
import { redis } from './redis.mjs';

serve({
  'POST /charges': ({ reference, order }) => redis.hsetnx('charges', reference, order),
  'GET /charges': () => redis.hvals('charges'),
});
