/** Runs stand-ins for the images of real servers. */
import assert from 'node:assert/strict';
import { copyFileSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { isThorough, numRuns } from '../../../../dev/testing/cases.ts';
import { fromTwoUnpackings, imageCases, shopConfig } from '../../../../dev/testing/images/unpackings.ts';
import { casesIf } from '../../../../dev/testing/outside.ts';
import { expectValid } from '../../../../dev/testing/verdicts.ts';
import { defineScenario, defineTarget, races, replay, run } from '../../../../index.ts';
import { folderWith, untilFindings } from '../../../../targets/real/databases/testing/target.ts';
import { archivesOf, canSimulateImages, logOf, runStack, shellService } from './testing/stacks.ts';

const common = () => ({ runtime: 'sim', seed: 1, store: folderWith({}), report: false });
const allImages = Object.values(imageCases).flatMap(({ images }) => images);

describe.runIf(canSimulateImages('musl', 'glibc', ...allImages))('images of servers', () => {
  const others = casesIf(isThorough, 'other than etcd repeat their runs', () =>
    Object.keys(imageCases).filter((name) => name !== 'etcd'),
  );

  test.each(['etcd', ...others])('%s repeats its runs after another unpacking', async (name) => {
    const runs = Math.min(20, Math.ceil(numRuns / 60));
    const [first, second] = await fromTwoUnpackings(imageCases[name], runs);
    expect(new Set(first.digests).size).toBe(runs);
    expect(first.faults).toBeGreaterThan(0);
    expect(second).toMatchObject({ digests: first.digests, failures: [] });
  });

  test('a JVM serves a workload', async () => {
    const [image] = await archivesOf('zookeeper');
    expectValid(
      (await run({ target: 'zookeeper', image, nodes: 3, rate: 20, timeLimitMs: 2000, ...common() })).results,
    );
  });

  test('races explains a race between replicas behind a proxy', async () => {
    vi.stubEnv('BUG', '1');
    onTestFinished(vi.unstubAllEnvs);
    const imageArchive = await archivesOf(...imageCases.shop.images);
    const options = { ...common(), ...untilFindings(1), imageArchive, workers: 1 };
    const { findings, images } = await races({
      target: 'shop',
      config: shopConfig,
      workload: 'proxied-sale',
      ...options,
    });
    expect(findings).toMatchObject([{ places: ['tills.total'], cause: { isConfirmed: true } }]);
    expect(findings[0].steps.filter(({ kind, node }) => kind === 'statement' && node === 'proxy')).toEqual([]);
    expect(Object.keys(images)).toHaveLength(imageArchive.length);
  });

  test.each([
    ['database-images', ['postgres', 'redis']],
    ['mysql-shop', ['node', 'mariadb']],
  ])('holds and audits reach the database of %s', async (target, images) => {
    const audit = join(
      folderWith({ 'audit.sql': '-- always: the till is empty\nSELECT total FROM tills WHERE total > 0;' }),
      'audit.sql',
    );
    const workload = defineScenario('held-sale', async ({ hold, sql, url }) => {
      const update = await hold('UPDATE tills');
      const sale = fetch(url('app', '/sales'), { method: 'POST' });
      await update.reached;
      assert.deepEqual(await sql('db', 'SELECT total FROM tills'), [{ total: 0 }]);
      update.release();
      assert.equal((await sale).status, 200);
    });
    const imageArchive = await archivesOf(...images);
    const { results } = await run({ target, config: shopConfig, workload, audit, imageArchive, ...common() });
    expect(results).toMatchObject({ valid: false, checkers: { scenario: { valid: true } } });
    expect(results.headline.line).toContain('the till is empty');
  });

  test("a database's first start is reused until a file that it has read changes", async () => {
    const folder = folderWith({ 'first/.keep': '', password: 'p w\n' });
    symlinkSync('/sql/schema.sql', join(folder, 'first/linked.sql'));
    const db = {
      image: 'ftest-stand-in/postgres',
      environment: { POSTGRES_PASSWORD_FILE: '/run/secrets/password' },
      secrets: ['password'],
      volumes: ['./first:/docker-entrypoint-initdb.d', './sql:/sql'],
    };
    const project = { services: { app: shellService(), db }, secrets: { password: { file: './password' } } };
    const imageArchive = await archivesOf('musl', 'postgres');
    const preparesFor = async (n) => {
      const events = [];
      const steps = async ({ sql }) => assert.deepEqual(await sql('db', 'SELECT n FROM t'), [{ n }]);
      const { results } = await runStack(project, steps, {
        folder,
        imageArchive,
        onProgress: (event) => void events.push(event),
      });
      expectValid(results);
      expect(logOf(results, 'db')).not.toContain('SELECT 1');
      return events.some(({ message }) => message?.includes('initial data'));
    };
    folderWith({ 'sql/schema.sql': 'SELECT 1 AS n INTO t' }, folder);
    expect([await preparesFor(1), await preparesFor(1)]).toEqual([true, false]);
    folderWith({ 'sql/schema.sql': 'SELECT 20 AS n INTO t' }, folder);
    expect(await preparesFor(20)).toBe(true);
  });

  const script = 'ls /lib/ | grep -c musl >> /data/index.html; exec httpd -f -p 8000 -h /data';
  const target = defineTarget({
    name: 'library',
    clientPorts: [8000],
    plan: () => ({ entrypoint: ['/bin/sh', '-c', script], volumes: ['/data'] }),
  });
  const expecting = (pattern, fault) =>
    defineScenario('starts', async ({ eventually, inject, url }) => {
      if (fault) await inject(fault);
      await eventually(async () => assert.match(await (await fetch(url('app', '/'))).text(), pattern));
    });

  test('an upgrade replaces the image, and keeps the volume', async () => {
    const [image, next] = await archivesOf('glibc', 'musl');
    const options = { image, upgradeTo: `image=${next}`, nemesis: 'upgrade', nodes: 1, ...common() };
    expectValid(
      (await run({ target, workload: expecting(/^0\n[1-9]/, `upgrade n1 to image=${next}`), ...options })).results,
    );
  });

  test('a replay names an image that has changed', async () => {
    const [first, second] = await archivesOf('glibc', 'musl');
    const image = join(folderWith({}), 'image.tar');
    const parts = { target, workload: expecting(/\d/) };
    copyFileSync(first, image);
    const { results } = await run({ ...parts, image, nodes: 1, ...common() });
    expect(await replay({ ...parts, run: results.store })).toMatchObject({ changedImages: [] });
    copyFileSync(second, image);
    expect((await replay({ ...parts, run: results.store })).changedImages).toEqual(Object.keys(results.images));
  });
});
