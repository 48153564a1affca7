import { expect, test } from 'vitest';
import { maskOutput } from '../../../harness/secrets/secrets.ts';
import { registerRequestSecrets } from './request-secrets.ts';

let count = 0;

function shown(line) {
  registerRequestSecrets({ write: line });
  return maskOutput(line);
}

test.for([
  "curl h/k -H 'Authorization: Token SECRET'",
  "curl h/k -H 'authorization:ApiKey SECRET'",
  "curl h/k -H 'Authorization: SECRET' -d {value}",
  `curl h/k -H 'Authorization: Token token="SECRET", user="ann"'`,
  'curl h/k -sHX-API-Key:SECRET',
  "curl h/k --header 'X-Session-Id:SECRET'",
  "curl h/k -H 'Cookie: a=SECRET; b=SECRET-2'",
  "curl h/k -H 'X-Token: SECRET{id}'",
  "curl h/k -H 'X-Token:SECRET",
  'curl h/k -su ann:SECRET',
  'curl h/k -uann:SECRET',
  'curl h/k -u SECRET:',
  'curl http://ann:SECRET@h/k',
  'curl ann:SECRET@{ip}:80/k',
  'curl h/k?api_key=SECRET',
  'POST /login {"user": "ann", "password": "SECRET"}',
  '$ env curl --retry 1 -b sid=SECRET {ip}:{port}/k',
  '$ /usr/bin/curl --oauth2-bearer SECRET {ip}:{port}/k',
  `$ sh -c 'curl -H "Authorization: Splunk SECRET" {ip}'`,
  "$ wget --header='X-Auth:SECRET' {ip}",
  "$ grpcurl -H 'authorization: token SECRET' {ip}:{port} kv.Get",
  '$ http -a ann:SECRET {ip}/k',
  '$ redis-cli -h {ip} -a SECRET SET {key} {value}',
  '$ mysql -uann -pSECRET -h {ip}',
  '$ consul kv put -token SECRET {key} {value}',
  '$ etcdctl --user=ann:SECRET get {key}',
  'AUTH SECRET',
  'auth ann SECRET',
  'CONFIG SET masterauth SECRET',
  'ACL SETUSER ann on >SECRET',
  "CREATE USER ann IDENTIFIED BY 'SECRET'",
  "CREATE USER ann PASSWORD 'SECRET'",
])('masks the credential in %s', (line) => {
  const secret = `w${count++}-invented`;
  expect(shown(line.replaceAll('SECRET', secret))).not.toContain(secret);
});

test('masks only the credential', () => {
  expect(shown("curl h/k -H 'Authorization: Negotiate only-this-1' -su operator:only-this-2")).toBe(
    "curl h/k -H 'Authorization: Negotiate ***' -su operator:***",
  );
});

test('masks a short password and a plain cookie together with their names', () => {
  expect(shown("curl h/k -u carla:x1 -H 'Cookie: reads=quorum'")).toBe("curl h/k -u *** -H 'Cookie: ***'");
  expect(maskOutput('a quorum')).toBe('a quorum');
});

test.for([
  "curl h/k -H 'X-Api-Key:{value}' -H 'Authorization: Token client-{unique}' -u {id}:{value:base64}",
  "curl h/k -H 'Content-Type: application/json' -H 'Idempotency-Key: request-one' -H 'Cookie: k={value}'",
  '$ redis-cli --no-auth-warning DBSIZE -a $REDIS_PASSWORD',
  '$ mysql -p inventory',
  'PUT /auth {"key": "{key}", "token": "{value}"}',
  'GET session:current',
])('leaves %s', (line) => {
  expect(shown(line)).toBe(line);
});
