/** The protocols of databases, which are also the schemes of their URLs. The report's script imports these types. */

export type SqlProtocol = 'postgres' | 'mysql';
export type DatabaseProtocol = SqlProtocol | 'redis';
