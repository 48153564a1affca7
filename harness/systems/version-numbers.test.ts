import { expect, test } from 'vitest';
import { isOlder, versionIn } from './version-numbers.ts';

test.for([
  ['etcd Version: 3.4.23\nGit SHA: Not provided', '3.4.23'],
  ['Consul v1.7.3\nProtocol 2 spoken by default', '1.7.3'],
  ['Redis server v=7.0.15 sha=00000000:0 malloc=jemalloc-5.3.0', '7.0.15'],
  ['/opt/mysql-5.7/bin/mysqld  Ver 8.4.2 for Linux on x86_64', '8.4.2'],
  ['postgres (PostgreSQL) 18beta1', '18'],
  ['Picked up JAVA_TOOL_OPTIONS: -Dhost=10.0.0.1\nopenjdk version "17.0.15" 2025-04-15', '17.0.15'],
  ['etcd: not found', undefined],
])('finds the version in %j', ([text, version]) => {
  expect(versionIn(text as string)).toBe(version);
});

test.for([
  ['8.2.1', '8.3.0', true],
  ['8.10.0', '8.3.0', false],
  ['8.3', '8.3.0', false],
  ['8', '8.0.30', true],
  ['9.0.0-beta.1', '8.3.0', false],
] as const)('%s is older than %s: %s', ([version, than, expected]) => {
  expect(isOlder(version, than)).toBe(expected);
});
