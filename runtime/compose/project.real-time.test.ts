/** The rules for refusing and expanding a resolved Compose project. */
import { mkdirSync, realpathSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { temporaryFolder } from '../../cli/testing/ftest.ts';
import { errorWith, mentioning } from '../../dev/testing/error-with.ts';
import { obstaclesToCopying } from './bind-mounts.ts';
import { hazardsOf } from './hazards.ts';
import { ambiguousNamesOf, attachmentsOf, hostNamesOf } from './networks.ts';
import { restartsAfter } from './project.ts';
import { containersOf, withImagePorts, withResolvedStack } from './stack.ts';
import { bind, stackOf } from './testing/projects.ts';

const folder = realpathSync(temporaryFolder());

describe('hazards', () => {
  test.each([
    [{ privileged: true }, 'privileged'],
    [{ post_start: [{ privileged: true }] }, 'privileged'],
    [{ pre_start: [{ image: 'x', privileged: true }] }, 'pre_start'],
    [{ cap_add: ['NET_ADMIN', 'SYS_TIME'] }, 'SYS_TIME'],
    [{ network_mode: 'host' }, 'network_mode'],
    [{ network_mode: 'container:other' }, 'container:other'],
    [{ pid: 'host' }, 'pid'],
    [{ devices: [{ source: '/dev/sda' }] }, 'devices'],
    [{ deploy: { resources: { reservations: { devices: [{}] } } } }, 'devices'],
    [{ use_api_socket: true }, 'Docker socket'],
    [{ volumes: [bind('/home/me/.docker/docker.sock', '/s', { read_only: true })] }, 'Docker socket'],
    [{ volumes: [bind('/var/run', '/s', { read_only: true })] }, '/var/run'],
    [{ volumes_from: ['container:other'] }, 'container:other'],
  ])('a service with %j is refused', (service, word) => {
    expect(hazardsOf({ services: { app: service } })).toEqual([mentioning('app', word)]);
  });

  test('all hazards are reported at once, and harmless settings are not', () => {
    const hazards = hazardsOf({
      services: { app: { privileged: false, pid: 'service:db', volumes: [bind('/dev/null', '/log')] } },
      volumes: {
        kept: { external: true },
        bound: { driver_opts: { type: 'none', o: 'bind', device: '/srv/data' } },
        memory: { driver_opts: { type: 'tmpfs', device: 'tmpfs' } },
      },
      networks: { default: {}, shared: { external: true } },
    });
    expect(hazards).toEqual([mentioning('kept'), mentioning('bound', '/srv/data'), mentioning('shared')]);
  });
});

describe('nodes', () => {
  const services = {
    app: {
      deploy: { replicas: 2 },
      ports: [{ target: 53, protocol: 'udp' }, { target: 8080 }],
      environment: { DB: 'postgres://db:5432/shop', CDN: 'elsewhere:443' },
      depends_on: { migrate: { condition: 'service_completed_successfully' } },
      links: ['db:database'],
    },
    db: { container_name: 'shop_db', networks: { back: { aliases: ['pg'] } } },
    migrate: {},
    sidecar: { network_mode: 'service:app' },
  };

  test('each service that keeps running is a role, and only the listed ones have clients', () => {
    const system = withResolvedStack({}, stackOf({ services }, ['app:9000']));
    expect(system.roles).toMatchObject({
      app: { names: ['app-1', 'app-2'], clients: true },
      db: { names: ['db'], clients: false },
    });
    expect(Object.keys(system.roles)).toEqual(['app', 'db']);
    expect(system.clientPortsOf('app-2')).toEqual([9000, 8080]);
    expect(system.peerPorts).toEqual([8080, 5432]);
  });

  test('a container keeps every name that Compose would give it', () => {
    expect(hostNamesOf(stackOf({ services }), 'db')).toEqual([
      'shop-db-1',
      'shop_db',
      'pg',
      ...['db', 'shop-db-1', 'shop_db', 'pg'].map((name) => `${name}.shop_back`),
      'database',
    ]);
    expect(hostNamesOf(stackOf({ services }), 'app-2')).toEqual([
      'app',
      'shop-app-2',
      'app.shop_default',
      'shop-app-2.shop_default',
    ]);
  });

  test('only one replica gets a fixed address, and the other containers get free ones', () => {
    const attachments = attachmentsOf(
      stackOf({
        services: {
          a: { networks: { back: { aliases: ['api'] } } },
          b: { scale: 2, networks: { back: { ipv4_address: '172.28.0.2' } } },
          c: { networks: { front: { aliases: ['api'] } } },
        },
        networks: { back: { ipam: { config: [{ subnet: 'fd00::/64' }, { subnet: '172.28.0.0/24' }] } } },
      }),
    );
    const addresses = [...attachments.values()].map(([{ subnet }]) => subnet?.address);
    expect(addresses).toEqual(['172.28.0.3', '172.28.0.2', '172.28.0.4', undefined]);
    expect(ambiguousNamesOf(attachments)).toEqual(['api']);
  });

  test("a service that declares no port is called on its image's", () => {
    const stack = stackOf({ services }, ['db', 'app']);
    const exposed = new Map(Object.entries({ db: [5432], app: [1] }));
    const system = withResolvedStack({}, withImagePorts(stack, exposed));
    expect(['db', 'app-1'].map(system.clientPortsOf)).toEqual([[5432], [8080]]);
    expect(() => withImagePorts(stack, new Map())).toThrow(errorWith('invalid-value', 'db:8080'));
  });

  test('every wrong --service is reported', () => {
    const problems = [];
    containersOf({ services }, ['apq', 'migrate', 'app:0'], undefined, problems);
    expect(problems).toEqual([mentioning('apq', 'app'), mentioning('migrate'), mentioning('app:0')]);
  });

  test.each([
    [{}, [false, false]],
    [{ restart: 'unless-stopped' }, [true, true]],
    [{ restart: 'on-failure:3' }, [false, true]],
    [{ restart: 'always', deploy: { restart_policy: { condition: 'none' } } }, [false, false]],
  ])('%j restarts after exit codes 0 and 1: %j', (service, expected) => {
    expect([0, 1].map((code) => restartsAfter(service, code))).toEqual(expected);
  });
});

describe('bind mounts', () => {
  test.skipIf(process.getuid?.() === 0)('an unreadable file is refused by name', () => {
    const root = join(folder, 'database');
    mkdirSync(root);
    writeFileSync(join(root, 'table'), 'rows', { mode: 0 });
    expect(obstaclesToCopying([root])).toEqual([mentioning(join(root, 'table'))]);
  });

  test('more than 1 GB is refused', () => {
    const [data, large] = ['data', 'large'].map((name) => join(folder, name));
    mkdirSync(join(data, 'logs'), { recursive: true });
    writeFileSync(join(data, 'logs/a'), 'text');
    writeFileSync(large, '');
    truncateSync(large, 1e9);
    expect(obstaclesToCopying([large])).toEqual([]);
    expect(obstaclesToCopying([data, large])).toEqual([mentioning('1 GB', large)]);
  });
});
