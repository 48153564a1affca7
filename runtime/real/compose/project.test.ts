/** The rules for refusing, expanding, and rewriting a resolved Compose project. These tests need no Docker. */
import { mkdirSync, realpathSync, symlinkSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { temporaryFolder } from '../../../cli/testing/ftest.ts';
import { errorWith, mentioning } from '../../../dev/testing/error-with.ts';
import { archiveOfRoots, obstaclesToCopying, rootsToCopy } from '../../compose/bind-mounts.ts';
import { hazardsOf } from '../../compose/hazards.ts';
import { restartsAfter } from '../../compose/project.ts';
import { containersOf, hostNamesOf, withImagePorts, withResolvedStack } from '../../compose/stack.ts';
import { eachFile } from '../docker/tar.ts';
import { buildProjectOf, podSettingsOf, runProjectOf } from './run-project.ts';

const folder = realpathSync(temporaryFolder());
const labels = { 'ftest.run': 'r1' };
const bind = (source, target, more = {}) => ({ type: 'bind', source, target, ...more });

function stackOf(project, called = []) {
  const problems = [];
  const containers = containersOf(project, called, undefined, problems);
  expect(problems).toEqual([]);
  return { project: { name: 'shop', ...project }, containers, copied: rootsToCopy(project) };
}

const rewritten = (project) =>
  runProjectOf(stackOf(project), { labels, podOf: (id) => `pod-${id}`, copies: '/copies', outputVolume: 'out' });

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
    expect(hostNamesOf(stackOf({ services }), 'db')).toEqual(['shop-db-1', 'shop_db', 'pg', 'database']);
    expect(hostNamesOf(stackOf({ services }), 'app-2')).toEqual(['app', 'shop-app-2']);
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

describe("a run's project", () => {
  const project = {
    services: {
      app: {
        image: 'shop/app',
        build: { context: '/src', tags: ['shop/app:live'] },
        container_name: 'shop_app',
        hostname: 'web',
        labels: { 'traefik.enable': 'true' },
        ports: [{ target: 80, published: '18080' }],
        sysctls: { 'net.core.somaxconn': '9', 'kernel.shmmax': '7' },
        extra_hosts: ['old=10.0.0.1'],
        scale: 2,
      },
      worker: {
        image: 'shop/app:latest',
        pull_policy: 'always',
        depends_on: { app: { condition: 'service_healthy' } },
      },
    },
    volumes: { data: { name: 'shop_data' } },
    networks: { default: { name: 'shop_default' } },
  };

  test("shares no name, tag, label, or port with the user's stack", () => {
    const text = JSON.stringify([rewritten(project), buildProjectOf(project, labels)]);
    expect(text).not.toMatch(/shop|traefik|18080|always/);
    expect(rewritten(project).services.worker.image).toBe(buildProjectOf(project, labels).services.app.image);
  });

  test("runs pre_start hooks once for all replicas, with the run's images", () => {
    const pre_start = [{ image: 'shop/app' }, {}, { image: 'other' }];
    const { services } = rewritten({ services: { app: { ...project.services.app, pre_start } } });
    const { image } = services['app-1'];
    expect(services['app-1'].pre_start).toEqual([{ image }, { image }, { image: 'other' }]);
    expect(services['app-2']).not.toHaveProperty('pre_start');
    expect(Object.keys(services['app-2'].depends_on)).toEqual(['app-1']);
  });

  test('has one service for each replica, in its own pod', () => {
    const { services } = rewritten(project);
    expect(services['app-2']).toMatchObject({ network_mode: 'container:pod-app-2', sysctls: { 'kernel.shmmax': '7' } });
    expect(Object.keys(services.worker.depends_on)).toEqual(['app-1', 'app-2']);
    expect(podSettingsOf(project.services.app)).toMatchObject({
      Hostname: 'web',
      HostConfig: { ExtraHosts: ['old:10.0.0.1'], Sysctls: { 'net.core.somaxconn': '9' } },
    });
  });
});

describe('bind mounts', () => {
  const [data, logs, conf] = ['data', 'data/logs', 'conf'].map((name) => join(folder, name));
  for (const path of [logs, conf]) mkdirSync(path, { recursive: true });
  writeFileSync(join(logs, 'a'), 'text', { mode: 0o640 });
  symlinkSync(conf, join(data, 'link'));
  const sourcesOf = (...volumes) =>
    rewritten({ services: { app: { image: 'x', volumes } } })
      .services.app.volumes.slice(0, -1)
      .map(({ source }) => source);

  test('a writable mount is copied, and a read-only one only if it overlaps a writable one', () => {
    const readOnly = { read_only: true };
    expect(sourcesOf(bind(logs, '/w'), bind(data, '/r', readOnly), bind(conf, '/c', readOnly))).toEqual([
      '/copies/0/logs',
      '/copies/0',
      conf,
    ]);
  });

  test("Docker never gets to create a source or a mount point among the user's files", () => {
    expect(sourcesOf(bind(join(folder, 'missing'), '/m', { read_only: true }))).toEqual(['/copies/0']);
    const inside = { type: 'volume', source: 'modules', target: '/c/modules' };
    expect(sourcesOf(bind(conf, '/c', { read_only: true }), inside)).toEqual(['/copies/0', 'modules']);
  });

  test('the copy keeps modes and does not follow links', async () => {
    expect(await eachFile(archiveOfRoots([data]))).toMatchObject([
      { name: '0', type: 'directory' },
      { name: '0/link', type: 'symlink', linkname: conf },
      { name: '0/logs', type: 'directory' },
      { name: '0/logs/a', mode: 0o640, size: 4 },
    ]);
  });

  test.skipIf(process.getuid?.() === 0)('an unreadable file is refused by name', () => {
    const root = join(folder, 'database');
    mkdirSync(root);
    writeFileSync(join(root, 'table'), 'rows', { mode: 0 });
    expect(obstaclesToCopying([root])).toEqual([mentioning(join(root, 'table'))]);
  });

  test('more than 1 GB is refused', () => {
    const large = join(folder, 'large');
    writeFileSync(large, '');
    truncateSync(large, 1e9);
    expect(obstaclesToCopying([large])).toEqual([]);
    expect(obstaclesToCopying([data, large])).toEqual([mentioning('1 GB', large)]);
  });
});
