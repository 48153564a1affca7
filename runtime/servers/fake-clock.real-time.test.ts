import { expect, test } from 'vitest';
import { clockEnvironment } from './fake-clock.ts';

test('a program with a fake clock always gets a locale with a decimal point', () => {
  const environment = clockEnvironment('/lib/faketime.so', { LC_ALL: 'de_DE.UTF-8', LANG: 'de_DE.UTF-8', A: 'b' });
  expect(environment).toMatchObject({ A: 'b', LC_ALL: 'C.UTF-8', LD_PRELOAD: '/lib/faketime.so' });
});
