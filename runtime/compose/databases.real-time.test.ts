import { expect, test } from 'vitest';
import { databaseOfPlan } from './databases.ts';

function recognize(command, environment = {}, files = {}) {
  const mounts = Object.entries(files).map(([target, text]) => ({ kind: 'text', target, text }));
  const container = { mounts, image: { config: { command: ['redis-server'] } } };
  return databaseOfPlan({ command, environment, container }, false);
}

const inShell = (password) => ['sh', '-c', `exec redis-server --requirepass ${password}`];
const braced = (text) => `$\{${text}}`;

test.each([
  [['redis-server', '--requirepass', 'sesame']],
  [['--requirepass sesame']],
  [['redis-server', '/redis.conf']],
  [inShell('"$PASSWORD"')],
  [inShell(braced('PASSWORD:-other'))],
  [inShell(braced('UNSET:-sesame'))],
  [inShell(braced('PASSWORD:?"unset"'))],
  [inShell('$(cat "/secret")')],
  [inShell('$(cat /secret)')],
  [inShell('"$(cat $FILE)"')],
])('finds the password in %j', (command) => {
  const files = { '/secret': 'sesame\n', '/redis.conf': '# requirepass no\r\nrequirepass "sesame"\r\n' };
  const database = recognize(command, { PASSWORD: 'sesame', FILE: '/secret' }, files);
  expect(new URL(database.urlAt('host:1')).password).toBe('sesame');
});

test.each([[['psql', 'postgres']], [['redis-server', '--replicaof', 'primary', '6379']]])(
  '%j is not a database',
  (command) => expect(recognize(command)).toBeUndefined(),
);

test("keeps the settings of MySQL's mounted files", () => {
  const database = recognize(
    ['mysqld'],
    {},
    { '/etc/mysql/conf.d/a.cnf': '[mysqld]\nperformance_schema = ON\nport=3307' },
  );
  expect(database.port).toBe(3307);
  expect(database.arguments.join()).not.toContain('performance');
  expect(recognize(['mysqld']).arguments.join()).toContain('performance');
});
