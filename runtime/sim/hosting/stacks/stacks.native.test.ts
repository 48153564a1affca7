import assert from 'node:assert/strict';
import { chmodSync, readdirSync, readFileSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { expectValid } from '../../../../dev/testing/verdicts.ts';
import { folderWith } from '../../../../targets/real/databases/testing/target.ts';
import { canSimulateImages, runStack, shell, shellService } from './testing/stacks.ts';

const passes = async (...args) => expectValid((await runStack(...args)).results);
const noSteps = async () => {};
const after = (name, condition) => ({ depends_on: { [name]: { condition } } });

describe.runIf(canSimulateImages('musl'))('a simulated container', () => {
  test('sees no file of the host except its mounts, and changes none', async () => {
    const folder = folderWith({ 'mounted/a': 'original', 'mounted/b': '', single: 'original', hidden: 'hidden' });
    symlinkSync(join(folder, 'hidden'), join(folder, 'mounted/absolute'));
    symlinkSync('../hidden', join(folder, 'mounted/relative'));
    chmodSync(join(folder, 'mounted/a'), 0o444);
    const services = { app: shellService({ volumes: ['./mounted:/mounted', './single:/single'] }) };
    const steps = async ({ sh }) => {
      const roots = ['', '/..', '/proc/self/root', '/proc/1/root'].map((root) => `${root}${folder}/hidden`);
      for (const path of [...roots, '/mounted/absolute', '/mounted/relative', '/mounted/../hidden'])
        assert.match(await sh('app', `cat ${path}`), /can't open/);
      await sh('app', 'cd /mounted; echo new | tee a c /single; rm b');
      assert.equal(await sh('app', 'cat /mounted/a /mounted/c /single'), 'new\nnew\nnew');
    };
    await passes({ services }, steps, { folder });
    expect(readdirSync(join(folder, 'mounted'))).toEqual(['a', 'absolute', 'b', 'relative']);
    for (const name of ['mounted/a', 'single']) expect(readFileSync(join(folder, name), 'utf8')).toBe('original');
  });

  test('keeps its files and their owners after a kill, apart from those of a tmpfs', () =>
    passes({ services: { app: shellService({ tmpfs: ['/scratch'] }) } }, async ({ sh, inject, eventually }) => {
      await sh('app', 'touch /kept /scratch/lost; chown 7:8 /kept; chmod 640 /kept');
      await inject('kill app');
      assert.equal(await eventually(() => sh('app', 'stat -c "%u:%g %a" /kept; ls /scratch')), '7:8 640');
    }));

  test('loses the writes to its volume that were not synced', () =>
    passes(
      { services: { app: shellService({ volumes: ['/data'] }) } },
      async ({ sh, inject, eventually }) => {
        await sh('app', 'echo synced > /data/file; chown 7:8 /data/file; sync; echo lost >> /data/file');
        await inject('lose-unfsynced app');
        assert.equal(await eventually(() => sh('app', 'cat /data/file; stat -c %u:%g /data/file')), 'synced\n7:8');
      },
      { nemesis: 'lose-unfsynced', nemesisIntervalMs: 10_000 },
    ));

  test('ends at a signal to process 1, and restarts by its policy', () =>
    passes(
      { services: { app: shellService({ restart: 'always' }, 'echo >> /starts') } },
      async ({ sh, attempt, eventually }) => {
        await attempt(() => sh('app', 'kill 1'));
        await eventually(async () => assert.equal(await sh('app', 'wc -l < /starts'), '2'));
      },
    ));

  test('may change its root to the one that it has', () =>
    passes({ services: { app: shellService() } }, async ({ sh }) =>
      assert.equal(await sh('app', 'chroot / pwd'), '/'),
    ));

  test('reaches a stand-in', () =>
    passes(
      { services: { app: shellService() } },
      async ({ sh, calls }) => {
        await sh('app', 'wget -qO- --post-data=amount=5 http://api.payments.example/charges');
        assert.equal(calls('api.payments.example').length, 1);
      },
      { definition: { standIns: { 'api.payments.example': () => Response.json({ id: 1 }) } } },
    ));
});

describe.runIf(canSimulateImages('musl'))('a simulated stack', () => {
  const sharing = { volumes: ['files:/files'] };
  const volumes = { files: {} };

  test('has the addresses and names of its networks, and partitions apply to them', () => {
    const services = {
      app: shellService({ networks: { right: { ipv4_address: '10.0.0.3' } } }),
      peer: shellService({
        networks: { left: { ipv4_address: '172.28.0.11' }, right: { ipv4_address: '10.0.0.4', aliases: ['api'] } },
      }),
      stranger: shellService({ networks: { default: { aliases: ['api'] } } }),
    };
    const networkOf = (name, subnet) => ({ name, ipam: { config: [{ subnet }] } });
    const networks = { left: networkOf('outer', '172.28.0.0/16'), right: networkOf('inner', '10.0.0.0/24') };
    return passes({ services, networks }, async ({ sh, inject }) => {
      const call = (from, host) =>
        sh(from, `timeout 1 wget -qO- --post-data='hostname; echo $REMOTE_ADDR' http://${host}:8000/cgi-bin/sh`);
      for (const host of ['10.0.0.4', 'peer.inner', 'api.inner', 'api', 'api', 'api'])
        assert.match(await call('app', host), /^peer\n.*10\.0\.0\.3/);
      assert.match(await call('peer', '10.0.0.3'), /^app\n.*10\.0\.0\.4/);
      await inject('cut app from peer');
      assert.doesNotMatch(await call('app', '10.0.0.4'), /peer/);
    });
  });

  test('starts a service after its job has finished and its dependency is healthy', () => {
    const healthcheck = { test: 'test -f /files/ready', interval: '1s', retries: 60 };
    const services = {
      slow: shell('sleep 20; touch /files/ready; sleep 1d', { ...sharing, healthcheck }),
      job: shell('ls /files > /tmp/list; sleep 9; cp /tmp/list /files', {
        ...sharing,
        ...after('slow', 'service_healthy'),
      }),
      app: shellService({ ...sharing, ...after('job', 'service_completed_successfully') }, 'cp /files/list /seen'),
    };
    return passes({ services, volumes }, async ({ sh }) => assert.equal(await sh('app', 'cat /seen'), 'ready'));
  });

  test.each([
    ['service_completed_successfully', shell('echo no such table; exit 3'), /first exited with code 3.*no such table/s],
    [
      'service_healthy',
      shell('sleep 1d', { healthcheck: { test: 'echo busy; false', interval: '1s' } }),
      /unhealthy.*busy/,
    ],
    [
      'service_completed_successfully',
      shell('echo >> /n; exit $(wc -l < /n)', { restart: 'on-failure:2' }),
      /code 3\./,
    ],
    ['service_healthy', shell('sleep 1d'), /first has no health check/],
  ])('names the dependency that fails %s', async (condition, first, message) => {
    const services = { first, app: shellService(after('first', condition)) };
    await expect(runStack({ services }, noSteps)).rejects.toThrow(message);
  });

  test.each([{}, { bootSeed: 1 }])('shows each change of a shared volume to the other service, with %o', (options) => {
    const changes = [
      'echo one > a',
      'echo two >> a',
      'printf X | dd of=a bs=1 seek=1 conv=notrunc',
      'echo other > b; mv b a',
      'mkdir -p d/e; cp a d/e/f; ln -s e d/link',
      'mv d moved',
      'ln a hard; echo three >> hard',
      'chown 5:6 a; chmod 600 a',
      'truncate -s 2 a',
      'mv early late',
      'rm -r moved hard',
    ];
    const list = 'cd /files; find . | sort | xargs stat -c "%N %F %u:%g %a"; find . -type f | sort | xargs cat';
    const services = {
      app: shellService(sharing, 'mkdir /files/early; date > /files/early/a'),
      other: shellService(sharing),
    };
    const steps = async ({ sh }) => {
      for (const [i, change] of changes.entries()) {
        const [writer, reader] = i % 2 ? ['app', 'other'] : ['other', 'app'];
        const before = await sh(reader, list);
        await sh(writer, `cd /files; ${change}`);
        assert.notEqual(await sh(reader, list), before, change);
        assert.equal(await sh(reader, list), await sh(writer, list));
      }
    };
    return passes({ services, volumes }, steps, options);
  });

  test('warns about settings and disk faults that have no effect', async () => {
    const services = { app: shellService(sharing), backup: shell('sleep 1d', { ...sharing, mem_limit: '1g' }) };
    const steps = ({ prepare, sh }) => prepare(() => sh('app', 'date > /files/a'));
    const { results } = await runStack({ services, volumes }, steps, { nemesis: 'lose-unfsynced' });
    expect(results.unmodelled).toMatchObject([{ node: 'app', feature: 'a disk fault in the shared mount /files' }]);
    expect(results.warnings).toContain('The simulator ignores these settings: mem_limit of backup.');
  });

  test('names all settings that only Docker supports in one message', async () => {
    const services = {
      app: shellService(),
      sidecar: shell('sleep 1d', { network_mode: 'service:app' }),
      backup: shell('sleep 1d', { volumes_from: ['app'] }),
    };
    await expect(runStack({ services }, noSteps)).rejects.toThrow(/backup has volumes_from.*sidecar has network_mode/s);
  });
});
