/** Servers and language runtimes with the interface of their official images. The entry scripts are in scripts/. */
import { existsSync, readdirSync, readFileSync, realpathSync } from 'node:fs';
import { basename, join } from 'node:path';
import { Layer } from './layer.ts';
import { addAccounts, baseLayer, baseNeeds, defaultPath, type Image, lines, outputOf, type Recipe } from './recipe.ts';

const setpriv = '/usr/bin/setpriv';
const locale = '/usr/lib/locale/C.utf8';
const needs = (...paths: readonly string[]): readonly string[] => [...baseNeeds, setpriv, locale, ...paths];
const Entrypoint = ['docker-entrypoint.sh'];
const PATH = `PATH=${defaultPath}`;

const setOf = (...keys: readonly string[]): Record<string, object> => Object.fromEntries(keys.map((key) => [key, {}]));
const script = (name: string): string => readFileSync(new URL(`scripts/${name}`, import.meta.url), 'utf8');

/** Returns the upstream version of an installed package. */
const versionOf = (name: string): string => /\t(?:\d+:)?([\d.]+)/.exec(outputOf('dpkg-query', '-W', name))?.[1] ?? '';

/** Returns the matching entry of a folder that has the highest version. */
function newestIn(folder: string, pattern: RegExp): string {
  const names = existsSync(folder) ? readdirSync(folder).filter((name) => pattern.test(name)) : [];
  return join(folder, names.sort((a, b) => b.localeCompare(a, 'en', { numeric: true }))[0] ?? 'VERSION');
}

const imageOf = (layer: Layer, config: Image['config']): Image => ({
  layers: [baseLayer('debian').programs(setpriv).tree(locale), layer],
  config,
});

/** Starts a layer with a server's entry script and user. */
const serverLayer = (name: string, user: string, id: number, home: string): Layer =>
  addAccounts(new Layer(), [`${user}:x:${id}:${id}::${home}:/bin/sh`], [`${user}:x:${id}:`])
    .folder(home, 0o755, id)
    .file('/usr/local/bin/docker-entrypoint.sh', script(`${name}.sh`), 0o755)
    .file('/usr/local/lib/entry.sh', script('entry.sh'));

const postgresHome = newestIn('/usr/lib/postgresql', /^\d+$/);
const postgresPrograms = ['postgres', 'initdb', 'pg_ctl', 'psql', 'pg_isready', 'pg_basebackup', 'createdb'].map(
  (name) => `${postgresHome}/bin/${name}`,
);

function postgres(): Image {
  const major = basename(postgresHome);
  const data = '/var/lib/postgresql/data';
  const sample = `/usr/share/postgresql/${major}/postgresql.conf.sample`;
  const layer = serverLayer('postgres', 'postgres', 999, '/var/lib/postgresql')
    .programs(...postgresPrograms)
    .tree(`${postgresHome}/lib`, /bitcode|llvmjit|pgxs/)
    .tree(`/usr/share/postgresql/${major}`, /\/man$/)
    .tree('/usr/share/zoneinfo', /\/(posix|right|localtime)$/)
    .file(sample, readFileSync(sample, 'utf8') + lines("listen_addresses = '*'"))
    .folder(data, 0o1777, 999)
    .folder('/run/postgresql', 0o3777, 999)
    .folder('/docker-entrypoint-initdb.d');
  return imageOf(layer, {
    Entrypoint,
    Cmd: ['postgres'],
    Env: [
      `${PATH}:${postgresHome}/bin`,
      'LANG=C.UTF-8',
      `PG_MAJOR=${major}`,
      `PG_VERSION=${versionOf(`postgresql-${major}`)}`,
      `PGDATA=${data}`,
    ],
    Volumes: setOf(data),
    ExposedPorts: setOf('5432/tcp'),
    StopSignal: 'SIGINT',
  });
}

const mariadbPrograms = [
  '/usr/sbin/mariadbd',
  ...['mariadb', 'mariadb-admin', 'mariadb-install-db', 'my_print_defaults'].map((name) => `/usr/bin/${name}`),
];

function mariadb(): Image {
  const layer = serverLayer('mariadb', 'mysql', 999, '/var/lib/mysql')
    .programs(...mariadbPrograms)
    .tree('/usr/share/mysql')
    .tree('/usr/share/mariadb')
    .symlink('/usr/sbin/mysqld', 'mariadbd')
    .symlink('/usr/bin/mysql', 'mariadb')
    .symlink('/usr/bin/mysqladmin', 'mariadb-admin')
    .file('/usr/local/bin/healthcheck.sh', lines('#!/bin/sh', 'exec mariadb-admin --host=127.0.0.1 ping'), 0o755)
    .file('/etc/mysql/my.cnf', script('my.cnf'))
    .folder('/etc/mysql/conf.d')
    .folder('/run/mysqld', 0o1777, 999)
    .folder('/docker-entrypoint-initdb.d');
  return imageOf(layer, {
    Entrypoint,
    Cmd: ['mariadbd'],
    Env: [PATH, 'LANG=C.UTF-8', `MARIADB_VERSION=1:${versionOf('mariadb-server')}`],
    Volumes: setOf('/var/lib/mysql'),
    ExposedPorts: setOf('3306/tcp'),
  });
}

/** Copies programs to /usr/local/bin, where official images install those that they build from source. */
function installLocally(layer: Layer, ...programs: readonly string[]): Layer {
  for (const path of programs) layer.copy(path, `/usr/local/bin/${basename(path)}`);
  return layer.librariesOf(...programs);
}

const redisPrograms = ['/usr/bin/redis-server', '/usr/bin/redis-cli'];

const redis = (): Image =>
  imageOf(installLocally(serverLayer('redis', 'redis', 999, '/data'), ...redisPrograms), {
    Entrypoint,
    Cmd: ['redis-server'],
    Env: [PATH, `REDIS_VERSION=${versionOf('redis-server')}`],
    WorkingDir: '/data',
    Volumes: setOf('/data'),
    ExposedPorts: setOf('6379/tcp'),
  });

function nginx(): Image {
  const layer = serverLayer('nginx', 'nginx', 101, '/var/cache/nginx')
    .programs('/usr/sbin/nginx')
    .symlink('/docker-entrypoint.sh', '/usr/local/bin/docker-entrypoint.sh')
    .copy('/etc/nginx/mime.types')
    .file('/etc/nginx/nginx.conf', script('nginx.conf'))
    .file('/etc/nginx/conf.d/default.conf', lines('server {', '  listen 80;', '  root /usr/share/nginx/html;', '}'))
    .file('/usr/share/nginx/html/index.html', lines('<h1>nginx is running</h1>'))
    .symlink('/var/log/nginx/access.log', '/dev/stdout')
    .symlink('/var/log/nginx/error.log', '/dev/stderr')
    .folder('/var/lib/nginx')
    .folder('/docker-entrypoint.d');
  return imageOf(layer, {
    Entrypoint: ['/docker-entrypoint.sh'],
    Cmd: ['nginx', '-g', 'daemon off;'],
    Env: [PATH, `NGINX_VERSION=${versionOf('nginx')}`],
    ExposedPorts: setOf('80/tcp'),
    StopSignal: 'SIGQUIT',
  });
}

/** Like the official image, this one has no entry script and runs as root. It has etcdctl if this machine does. */
function etcd(): Image {
  const programs = ['/usr/bin/etcd', '/usr/bin/etcdctl'].filter((path) => existsSync(path));
  return imageOf(installLocally(new Layer().folder('/var/lib/etcd'), ...programs), {
    Cmd: ['/usr/local/bin/etcd'],
    Env: [PATH],
    ExposedPorts: setOf('2379/tcp', '2380/tcp'),
  });
}

const node = (): Image =>
  imageOf(installLocally(serverLayer('node', 'node', 1000, '/home/node'), process.execPath), {
    Entrypoint,
    Cmd: ['node'],
    Env: [PATH, `NODE_VERSION=${process.versions.node}`],
  });

function python(): Image {
  const program = realpathSync('/usr/bin/python3');
  const name = basename(program);
  const layer = new Layer()
    .programs(program)
    .tree(`/usr/lib/${name}`, /\/(config-3|test$|lib2to3|pydoc_data|_?tkinter|sitecustomize)/);
  for (const path of ['/usr/bin/python3', '/usr/local/bin/python3', '/usr/local/bin/python'])
    layer.symlink(path, program);
  return imageOf(layer, { Cmd: ['python3'], Env: [PATH, 'LANG=C.UTF-8', `PYTHON_VERSION=${versionOf(name)}`] });
}

const javaHome = newestIn('/usr/lib/jvm', /^java-\d+-openjdk-/);
const zookeeperJars = [
  'zookeeper',
  'zookeeper-jute',
  'commons-cli',
  'commons-io',
  'metrics-core',
  'slf4j-api',
  'slf4j-simple',
  'snappy-java',
].map((name) => `/usr/share/java/${name}.jar`);

function zookeeper(): Image {
  const volumes = ['/data', '/datalog', '/logs'];
  const layer = serverLayer('zookeeper', 'zookeeper', 1000, '/conf')
    .programs(`${javaHome}/bin/java`)
    .tree(`${javaHome}/conf`)
    .tree(`${javaHome}/lib`, /awt|atk|font|jpeg|lcms|mlib|sound|splash|nocoops|ct\.sym|src\.zip|cacerts/)
    .file('/usr/local/bin/zkServer.sh', script('zkServer.sh'), 0o755);
  for (const jar of zookeeperJars) layer.copy(jar);
  for (const volume of volumes) layer.folder(volume, 0o755, 1000);
  return imageOf(layer, {
    Entrypoint,
    Cmd: ['zkServer.sh', 'start-foreground'],
    Env: [
      `PATH=${javaHome}/bin:${defaultPath}`,
      `JAVA_HOME=${javaHome}`,
      'LANG=C.UTF-8',
      'ZOO_CONF_DIR=/conf',
      'ZOO_DATA_DIR=/data',
      'ZOO_DATA_LOG_DIR=/datalog',
    ],
    Volumes: setOf(...volumes),
    ExposedPorts: setOf('2181/tcp', '2888/tcp', '3888/tcp', '8080/tcp'),
  });
}

export const serverImages = {
  postgres: { needs: needs(...postgresPrograms), describe: postgres },
  mariadb: { needs: needs(...mariadbPrograms), describe: mariadb },
  redis: { needs: needs(...redisPrograms), describe: redis },
  nginx: { needs: needs('/usr/sbin/nginx', '/etc/nginx/mime.types'), describe: nginx },
  etcd: { needs: needs('/usr/bin/etcd'), describe: etcd },
  node: { needs: needs(), describe: node },
  python: { needs: needs('/usr/bin/python3'), describe: python },
  zookeeper: { needs: needs(`${javaHome}/bin/java`, ...zookeeperJars), describe: zookeeper },
} satisfies Record<string, Recipe>;
