/** The rules for rewriting a resolved Compose project. These tests need no Docker. */
import { mkdirSync, realpathSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { temporaryFolder } from '../../../cli/testing/ftest.ts';
import { bind, stackOf } from '../../compose/testing/projects.ts';
import { eachFile } from '../docker/tar.ts';
import { archiveOfRoots } from './bind-archive.ts';
import { buildProjectOf, podSettingsOf, runProjectOf } from './run-project.ts';

const folder = realpathSync(temporaryFolder());
const labels = { 'ftest.run': 'r1' };

const rewritten = (project) =>
  runProjectOf(stackOf(project), { labels, podOf: (id) => `pod-${id}`, copies: '/copies', outputVolume: 'out' });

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
});
