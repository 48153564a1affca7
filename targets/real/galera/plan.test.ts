import { execa } from 'execa';
import { expect, test } from 'vitest';
import { plan } from './plan.ts';

const member = { id: 'n1', address: '10.0.0.1' };
const placement = { ...member, members: [member], options: {} };

test('only a simulated node gets a replacement for ss, which reports the listener of a state transfer', async () => {
  expect(plan(placement).environment).not.toHaveProperty('BASH_ENV');
  const { environment, files } = plan({ ...placement, isSimulated: true });
  const { stdout } = await execa('bash', ['-c', `${files[environment.BASH_ENV]} $(command -v ss) -nlp -t`]);
  expect(stdout).toMatch(/\susers:\(\("socat",pid=\d+\)/);
});
