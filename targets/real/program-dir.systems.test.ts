import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { errorWith } from '../../dev/testing/error-with.ts';
import { defaultSpec } from '../../harness/spec/spec.ts';
import { checkProgramDir, withoutInheritedFolders, withProgramDir } from '../../harness/systems/program-dir.ts';
import { defaultNodeCountOf } from '../../harness/systems/server-definition.ts';
import { withKind } from '../../harness/systems/target-kind.ts';
import { plansOf, runtimesFor } from '../../harness/systems/validate-target.ts';
import { realSystems } from './index.ts';

function installation(...files) {
  const root = mkdtempSync(join(tmpdir(), 'ftest-release-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  for (const file of files) {
    mkdirSync(dirname(join(root, file)), { recursive: true });
    writeFileSync(join(root, file), '');
  }
  return root;
}

const specOf = (system, programDir, options = {}) => ({
  ...defaultSpec(system.name, system.defaultWorkload, 1, defaultNodeCountOf(withKind(system))),
  options: { 'program-dir': programDir, ...options },
});

const filesOf = {
  antietcd: ['node_modules/antietcd/antietcd-app.js'],
  cassandra: ['lib/apache-cassandra-5.0.1.jar'],
  cockroachdb: ['cockroach'],
  consul: ['bin/consul'],
  etcd: ['bin/etcd'],
  galera: ['usr/sbin/mariadbd'],
  hdfs: ['hadoop-hdfs-3.4.1.jar'],
  kafka: ['libs/kafka_2.13-4.0.0.jar'],
  mongodb: ['bin/mongod'],
  mysql: ['bin/mysqld'],
  nats: ['usr/sbin/nats-server'],
  patroni: ['bin/patroni'],
  postgres: ['bin/postgres'],
  rabbitmq: ['sbin/rabbitmq-server'],
  redis: ['bin/redis-server'],
  redpanda: ['bin/redpanda'],
  spark: ['jars/spark-core_2.13-4.0.0.jar'],
  tidb: ['pd-server', 'tikv-server', 'tidb-server'],
  yugabyte: ['bin/yb-tserver'],
  zookeeper: ['lib/zookeeper-3.9.3.jar'],
};

test.for([...realSystems.keys()])('%s runs the selected installation, and refuses a folder without it', (name) => {
  const system = withKind(realSystems.get(name));
  const root = installation(...filesOf[name], 'bin/other');
  for (const programDir of [root, join(root, 'bin')]) {
    const spec = specOf(system, programDir);
    if (dirname(filesOf[name][0]) === '.' && programDir !== root) continue;
    expect(runtimesFor(system, spec.options)).toEqual(expect.arrayContaining(['docker', 'namespace']));
    for (const [, plan] of plansOf(system, spec)) {
      const { image, environment } = withProgramDir(plan, programDir);
      expect(image.installation.server).toContain(root);
      expect(image.official).toBeUndefined();
      expect(environment.PATH.startsWith(root)).toBe(true);
    }
  }
  const empty = installation();
  expect(() => checkProgramDir(system, specOf(system, empty))).toThrow(errorWith('file-access', empty));
});

test('a custom plan takes its server from the installation, and tools from the machine', () => {
  const root = installation('bin/my-db', 'bin/my-admin');
  const programs = ['bash', 'my-db', 'my-admin', 'sed'].map((name) => ({ name, debianPackage: name }));
  const { image } = withProgramDir({ image: { programs }, command: ['bash', '-c', 'my-db'] }, root);
  expect(image.files).toEqual([join(root, 'bin/my-db'), join(root, 'bin/my-admin')]);
  expect(image.programs.map(({ name }) => name)).toEqual(['sh', 'bash', 'sed']);
  expect(withProgramDir({ command: ['my-db'] }, root).environment.PATH).toContain(join(root, 'bin'));
  expect(() => withProgramDir({ command: ['other-db'] }, root)).toThrow(errorWith('file-access', 'other-db', root));
});

test.for([
  { command: ['/usr/bin/my-db'] },
  { command: ['sh', '-c', 'my-db'] },
  { image: { image: 'my-db:1' } },
  { image: { programs: [], installation: { server: 'my-db' } }, command: ['/usr/bin/my-db'] },
])('refuses a plan that might run another release: %j', (plan) => {
  expect(() => withProgramDir(plan, installation('bin/my-db'))).toThrow(errorWith('unsupported', '--program-dir'));
});

test("the simulator can leave the user's own folders out of the PATH", () => {
  const root = installation('bin/my-db');
  const { PATH } = withProgramDir({ command: ['my-db'] }, root).environment;
  const folders = withoutInheritedFolders(PATH, '/fixed').split(':');
  expect(folders.filter((folder) => !folder.startsWith(root))).toEqual(['/fixed']);
});

test('--program-dir conflicts with --image', () => {
  const etcd = withKind(realSystems.get('etcd'));
  const spec = specOf(etcd, installation('etcd'), { image: 'etcd:3.5' });
  expect(() => checkProgramDir(etcd, spec)).toThrow(errorWith('conflict', '--image'));
});

test('a missing folder is named as such', () => {
  const etcd = withKind(realSystems.get('etcd'));
  const missing = join(installation(), 'missing');
  expect(() => checkProgramDir(etcd, specOf(etcd, missing))).toThrow(errorWith('file-access', missing, 'not exist'));
});

/** Returns the first plan of a release whose executable has this text. */
function planWith(name, executable, options = {}) {
  const system = withKind(realSystems.get(name));
  const root = installation();
  writeFileSync(join(root, name), executable);
  const [[, plan]] = plansOf(system, specOf(system, root, options));
  return plan;
}

test.each([
  ['snapshot-count experimental-compaction-batch-limit', 'ETCD_EXPERIMENTAL_COMPACTION_BATCH_LIMIT'],
  ['snapshot-count compaction-batch-limit', 'ETCD_COMPACTION_BATCH_LIMIT'],
  ['#!/bin/sh', 'ETCD_EXPERIMENTAL_COMPACTION_BATCH_LIMIT'],
])('an etcd that contains "%s" gets only %s', (executable, variable) => {
  const { environment } = planWith('etcd', executable, { 'target-option': 'compaction-batch-limit=8' });
  expect(environment).toEqual({ [variable]: '8' });
});

test('PostgreSQL gets the setting jit only if it knows it', () => {
  expect(String(planWith('postgres', 'max_connections jit_above_cost').entrypoint)).toContain('-c jit=');
  expect(String(planWith('postgres', 'max_connections').entrypoint)).not.toContain('-c jit=');
});
