import type { RedisDatabase } from '../databases.ts';
import type { DatabaseDescriptor } from './descriptor.ts';

export const redis: DatabaseDescriptor<RedisDatabase> = {
  title: 'Redis',
  products: { redis: 'Redis' },
  schemes: ['redis'],
  port: 6379,
  isSql: false,
  systemSchemas: [],
  sharesConnections: true,
  urlVariable: 'REDIS_URL',
  usualName: 'redis',
  debianServer: { name: 'Redis', debianPackage: 'redis-server' },
  urlOf: (_, address) => `redis://${address}`,
};
