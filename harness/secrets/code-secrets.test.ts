import { expect, test } from 'vitest';
import { maskCode } from './code-secrets.ts';

test.for([
  `{'USER': 'shop', 'PASSWORD': 'sword fish'}`,
  `apiToken := "sword fish"`,
  `const apiToken: string = 'sword fish';`,
  `['password' => 'sword fish']`,
  `config['SECRET_KEY'] = 'sword fish'`,
  `os.environ.get('DB_PASSWORD', 'sword fish')`,
  'connect(process.env.DB_PASSWORD ?? `sword fish`)',
])('masks %s', (line) => {
  expect(maskCode(line)).not.toMatch(/fish/);
});

test('keeps other code', () => {
  const line = `order = Order.objects.get(state='paid', **{'owner': "Ada"})`;
  expect(maskCode(line)).toBe(line);
});
