import type { DatabaseProtocol } from '../../../harness/recording/database-protocol.ts';
import type { Accounts } from '../../model/harvest/suite-server.ts';
import type { Admit, LogIn } from './login.ts';
import { accountsOfMysql, logInToMysql } from './mysql.ts';
import { mysqlAdmitter } from './mysql-admitter.ts';
import { accountsOfPostgres, logInToPostgres } from './postgres.ts';
import { postgresAdmitter } from './postgres-admitter.ts';
import { logInToRedis } from './redis.ts';

/** The ways in which clients find and enter one kind of database. */
interface Logins {
  readonly logIn: LogIn;
  accountsAt(url: string): Promise<Accounts>;
  /** Prepares a temporary server for a suite. */
  admitter?(url: string, announce: (message: string) => void): Promise<Admit>;
  /** Matches the paths of such a server's Unix sockets. */
  readonly socketPath: RegExp;
  readonly portVariable: string;
  /** Returns the variables for a client that names no host, and would otherwise look for its default socket. */
  defaults?(socketPath: string): Readonly<Record<string, string>>;
}

export const logins: Readonly<Record<DatabaseProtocol, Logins>> = {
  postgres: {
    logIn: logInToPostgres,
    accountsAt: accountsOfPostgres,
    admitter: postgresAdmitter,
    socketPath: /\/\.s\.PGSQL\.\d+$/,
    portVariable: 'PGPORT',
    defaults: () => ({ PGHOST: '127.0.0.1' }),
  },
  mysql: {
    logIn: logInToMysql,
    accountsAt: accountsOfMysql,
    admitter: mysqlAdmitter,
    socketPath: /\/(?:mysql|mariadb)d?\.sock$/,
    portVariable: 'MYSQL_TCP_PORT',
    defaults: (socketPath) => ({ MYSQL_UNIX_PORT: socketPath }),
  },
  redis: {
    logIn: logInToRedis,
    accountsAt: async () => ({ users: [], databases: [] }),
    socketPath: /\/(?:redis|valkey)[^/]*\.sock$/,
    portVariable: 'REDIS_PORT',
  },
};
