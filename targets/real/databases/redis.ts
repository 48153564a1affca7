/** Redis as one of a target's `databases`. */
import { once } from 'node:events';
import { connect } from 'node:net';
import { databasePorts, type RedisDatabase } from '../../../harness/systems/databases.ts';
import { defaultDataFolder, installationOnPath } from '../../../harness/systems/server-definition.ts';
import { serverIn } from './installations.ts';
import type { DatabaseKind } from './with-databases.ts';

const defaults = { appendonly: 'yes', appendfsync: 'always', save: '', 'protected-mode': 'no' };

const wordsOf = (value: string | number | boolean): readonly string[] =>
  typeof value === 'boolean' ? [value ? 'yes' : 'no'] : String(value).split(' ');

const serverOf = (programDir: string | undefined): string =>
  programDir ? serverIn(programDir, 'valkey-server', 'redis-server') : 'redis-server';

export const redisKind: DatabaseKind<RedisDatabase> = {
  fields: {},
  refusalOf(setting, value) {
    if (setting === 'io-threads' && Number(value) > 1)
      return 'its I/O threads wait in a loop that the simulator cannot interrupt';
    return ['port', 'dir', 'bind', 'daemonize', 'requirepass'].includes(setting)
      ? 'ftest manages that setting'
      : undefined;
  },
  plan({ settings, programDir }, { ports, folder }) {
    const server = serverOf(programDir);
    // On the machine's own network, a server without a password must not be reachable from outside.
    const bind = folder === defaultDataFolder ? '0.0.0.0' : '127.0.0.1';
    const all = { ...defaults, ...settings, bind, port: ports[databasePorts.redis] as number };
    const flags = Object.entries(all).flatMap(([name, value]) => [`--${name}`, ...wordsOf(value)]);
    return {
      image: programDir
        ? {
            programs: [{ name: 'sh', debianPackage: 'dash' }],
            files: [server],
            installation: { server, isSelected: true },
          }
        : {
            programs: [
              { name: server, toHaveIt: 'apt-get install redis-server, brew install redis, or set programDir' },
            ],
            official: 'redis:7.4',
            installation: installationOnPath(server, '6.2'),
          },
      entrypoint: [server, ...flags, '--dir', folder],
      volumes: [folder],
    };
  },
  scratchServer: ({ programDir }, port) => ({
    // Redis would load a dump.rdb from the project's folder.
    command: [
      serverOf(programDir),
      '--bind',
      '127.0.0.1',
      '--port',
      String(port),
      '--save',
      '',
      '--dbfilename',
      'ftest-unused.rdb',
    ],
    port,
    readyLine: /ready to accept/i,
  }),
  async version({ host, ports }, signal) {
    const socket = connect({ host, port: ports[databasePorts.redis] as number });
    try {
      // PING fails while the server loads its data.
      socket.write('PING\r\nINFO server\r\n');
      let reply = '';
      while (!/^-|\nos:.*\r/.test(reply)) reply += (await once(socket, 'data', { signal }))[0];
      if (reply.startsWith('-')) throw new Error(reply.split('\r')[0]);
      // Valkey also reports the fixed version of Redis that it is compatible with. Both precede the field `os`.
      const valkey = /valkey_version:(.*)\r/.exec(reply)?.[1];
      return valkey === undefined ? `Redis ${/redis_version:(.*)\r/.exec(reply)?.[1]}` : `Valkey ${valkey}`;
    } finally {
      socket.on('error', () => {}).destroy();
    }
  },
};
