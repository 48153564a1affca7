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
  pollsOwnStat: true,
  urlVariable: 'REDIS_URL',
  usualName: 'redis',
  debianServer: { name: 'Redis', debianPackage: 'redis-server' },
  urlOf: (_, address) => `redis://${address}`,
  container: {
    programs: ['redis-server', 'valkey-server'],
    recognize({ setting }) {
      const isPart =
        ['replicaof', 'slaveof', 'sentinel'].some((name) => setting(name) !== undefined) ||
        setting('cluster-enabled') === 'yes';
      return isPart ? undefined : { kind: 'redis', port: setting('port') };
    },
    urlOf({ setting }, address) {
      const password = setting('requirepass');
      return `redis://${password ? `:${encodeURIComponent(password)}@` : ''}${address}`;
    },
  },
};
