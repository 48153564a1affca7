/** Each suite passes only if the adapter skips its test that ftest has not asked for. */
import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { expect, test } from 'vitest';
import { folderWith } from '../../../targets/real/databases/testing/target.ts';
import { recordingVariables } from '../../harvest/adapter-files.ts';

const python = process.env.FTEST_PYTHON;
const hasMinitest = spawnSync('ruby', ['-rminitest', '-e', '']).status === 0;

const files = {
  'test_orders.py': `import unittest
class Orders(unittest.TestCase):
    def test_other(self): self.fail()
    def test_wanted(self): print("ran the wanted test")`,
  'orders.rb': `require 'json'
require 'minitest/autorun'
class Orders < Minitest::Test
  def test_other = flunk
  def test_wanted = puts('ran the wanted test')
end`,
};

async function outputOf([program, ...args], wanted) {
  const adapters = fileURLToPath(new URL('../../harvest/adapters', import.meta.url));
  const env = { ...recordingVariables(adapters, folderWith({}), {}), FTEST_HARVEST_TESTS: JSON.stringify([wanted]) };
  return (await execa(program, args, { cwd: folderWith(files), env: { ...env, MT_NO_PLUGINS: '1' } })).stdout;
}

test.skipIf(!python).each([
  ['unittest', 'test_orders.Orders.test_wanted'],
  ['pytest -s', 'test_orders.py::Orders::test_wanted'],
])('%s runs only the wanted test', async (runner, wanted) => {
  expect(await outputOf([python, '-B', '-m', ...runner.split(' ')], wanted)).toContain('ran the wanted test');
});

test.skipIf(!hasMinitest)('Minitest runs only the wanted test', async () => {
  expect(await outputOf(['ruby', 'orders.rb'], 'Orders#test_wanted')).toContain('ran the wanted test');
});
