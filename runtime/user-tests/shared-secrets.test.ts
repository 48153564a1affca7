import { expect, test } from 'vitest';
import { withSharedSecrets } from './shared-secrets.ts';

test('adds only the secrets that the command does not inherit', () => {
  const secrets = { SECRET_KEY: 'a', APP_KEY: 'b', jwt_secret: 'c', ADMIN_PASSWORD: 'd' };
  const application = { ...secrets, API_TOKEN: 'e', PORT: '80', NODE_ENV: 'production', KEYCLOAK_HOST: 'f' };
  const start = withSharedSecrets((_command, _events, variables) => variables, application, { API_TOKEN: 'mine' });
  expect(start(['test'], {}, { FTEST_URL: 'g' })).toEqual({ ...secrets, FTEST_URL: 'g' });
});
