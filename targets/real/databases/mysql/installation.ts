/** Finds the server of MySQL or MariaDB, and the command that creates its data folder. */
import { existsSync, realpathSync } from 'node:fs';
import { basename, delimiter, dirname, join } from 'node:path';
import { shellWord } from '../../../../harness/diagnostics/shell-word.ts';
import type { MysqlDatabase } from '../../../../harness/systems/databases.ts';
import { type ImageSource, installationOnPath } from '../../../../harness/systems/server-definition.ts';
import { findServer, imageOf as mysqlImageOf } from '../../mysql/installation.ts';
import { serverIn } from '../installations.ts';

export interface MysqlInstallation {
  readonly product: MysqlDatabase['kind'];
  readonly image: ImageSource;
  /** The server, as a word for a shell. */
  readonly server: string;
  /** Returns a shell command that creates the data folder, with a user root who may connect from anywhere. */
  createData(flags: string, scratchFolder: string): string;
}

/** Distributions keep servers off an ordinary user's PATH. */
const systemFolders = ['/usr/sbin', '/usr/libexec'];

const findMariadb = (): string | undefined =>
  [...(process.env.PATH ?? '').split(delimiter), ...systemFolders]
    .map((folder) => join(folder, 'mariadbd'))
    .find(existsSync);

/** The programs that the script mariadb-install-db calls. */
const installerTools = 'cat chmod chown dirname expr find grep id mkdir sed tail tr uname which'.split(' ');

const rootOfMariadb = "UPDATE mysql.global_priv SET Host = '%' WHERE User = 'root' AND Host = '127.0.0.1';";
const rootOfMysql = "CREATE USER root@'%';\nGRANT ALL ON *.* TO root@'%' WITH GRANT OPTION;";

function mariadbAt(server: string | undefined): MysqlInstallation {
  const base = server === undefined ? '/usr' : dirname(dirname(server));
  const installer = ['bin', 'scripts'].map((folder) => join(base, folder, 'mariadb-install-db')).find(existsSync);
  const ownFiles = ['bin/my_print_defaults', 'bin/resolveip', 'share/mysql', 'share/mariadb', 'lib/mysql/plugin'];
  const files = [...ownFiles.map((path) => join(base, path)), ...installerTools.map((name) => `/usr/bin/${name}`)];
  const toHaveIt = 'apt-get install mariadb-server, brew install mariadb, or set programDir';
  return {
    product: 'mariadb',
    image: {
      official: 'mariadb:10.11',
      ...(server === undefined || installer === undefined
        ? { programs: [{ name: server === undefined ? 'mariadbd' : 'mariadb-install-db', toHaveIt }] }
        : {
            programs: [{ name: 'sh', debianPackage: 'dash' }],
            files: [server, installer, ...files.filter(existsSync)],
            installation: installationOnPath(server, '10.6'),
          }),
    },
    server: shellWord(server ?? 'mariadbd'),
    createData: (flags, scratchFolder) =>
      `echo ${shellWord(rootOfMariadb)} > ${scratchFolder}/root.sql && ${shellWord(installer ?? 'mariadb-install-db')} ${flags} --basedir=${shellWord(base)} ` +
      `--auth-root-authentication-method=normal --skip-test-db --force --extra-file=${scratchFolder}/root.sql`,
  };
}

const mysqlAt = (server: string, image: ImageSource = mysqlImageOf(server)): MysqlInstallation => ({
  product: 'mysql',
  image,
  server: shellWord(server),
  createData: (flags, scratchFolder) =>
    `echo ${shellWord(rootOfMysql)} > ${scratchFolder}/root.sql && ${shellWord(server)} ${flags} --initialize-insecure --init-file=${scratchFolder}/root.sql`,
});

function locate({ kind, programDir, image }: MysqlDatabase): MysqlInstallation {
  if (image !== undefined) return kind === 'mysql' ? mysqlAt('mysqld', { image }) : mariadbAt(undefined);
  const names = kind === 'mysql' ? ['mysqld', 'mariadbd'] : ['mariadbd'];
  const found =
    programDir === undefined
      ? ((kind === 'mysql' ? findServer() : undefined) ?? findMariadb())
      : serverIn(programDir, ...names);
  const server = found && realpathSync(found);
  return server === undefined || basename(server) === 'mariadbd' ? mariadbAt(server) : mysqlAt(server);
}

/** Finding an installation takes longer than a short simulated run. */
const installations = new Map<string, MysqlInstallation>();

/** The kind `mysql` falls back to MariaDB, which is the only one of the two in Debian. */
export function installationOf(database: MysqlDatabase): MysqlInstallation {
  const key = `${process.cwd()} ${database.kind} ${database.programDir} ${database.image}`;
  if (!installations.has(key)) installations.set(key, locate(database));
  return installations.get(key)!;
}
