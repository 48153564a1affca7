import type { DatabaseProtocol } from '../../../harness/recording/database-protocol.ts';
import type { Copier } from './copier.ts';
import { mysqlCopier } from './mysql.ts';
import { postgresCopier } from './postgres.ts';
import { redisCopier } from './redis.ts';

export const copiers: Readonly<Record<DatabaseProtocol, Copier>> = {
  postgres: postgresCopier,
  mysql: mysqlCopier,
  redis: redisCopier,
};
