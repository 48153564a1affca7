/** Locates MySQL on the host. Debian's `mysqld` is a link to MariaDB, which must not be reported as MySQL. */

import { existsSync, realpathSync } from 'node:fs';
import { basename, delimiter, dirname, join } from 'node:path';
import { missingFileError, programIn } from '../../../harness/systems/program-dir.ts';
import { type ImageSource, installationOnPath } from '../../../harness/systems/server-definition.ts';

const official = 'mysql:8.4';

/** Returns the real path of the first `mysqld` that is not MariaDB, or undefined if there is none. */
export const findServer = (path = `${process.env.PATH}${delimiter}/usr/sbin`): string | undefined =>
  path
    .split(delimiter)
    .map((folder) => join(folder, 'mysqld'))
    .filter((each) => existsSync(each))
    .map((each) => realpathSync(each))
    .find((each) => basename(each) !== 'mariadbd');

/** Returns the `mysqld` of `--program-dir`, or otherwise of this machine. */
export function serverIn(programDir: string | undefined): string | undefined {
  if (programDir === undefined) return findServer();
  const server = programIn(programDir, 'mysqld');
  if (findServer(dirname(server)) === undefined) throw missingFileError([dirname(server)], 'mysqld of MySQL');
  return server;
}

export function imageOf(server: string | undefined): ImageSource {
  if (server === undefined) {
    const toHaveIt =
      'micromamba create --prefix ~/mysql --channel conda-forge mysql-server, then add --program-dir ~/mysql';
    // No file has this name, so the server is reported as missing even if MariaDB is installed.
    return { programs: [{ name: 'mysqld of MySQL', toHaveIt }], official };
  }
  const supportFiles = [
    'share/mysql/english',
    ...['lib', 'lib/mysql'].map((lib) => `${lib}/plugin/component_reference_cache.so`),
  ];
  return {
    programs: [{ name: 'sh', debianPackage: 'dash' }],
    files: [server, ...supportFiles.map((path) => join(server, '../..', path)).filter((path) => existsSync(path))],
    official,
    // innodb_redo_log_capacity exists since 8.0.30.
    installation: installationOnPath(server, '8.0.30'),
  };
}
