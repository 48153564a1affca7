import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { sized } from '../../dev/testing/cases.ts';
import { races } from '../../index.ts';
import { canSimulate, folderWith } from '../../targets/real/databases/testing/target.ts';

const config = fileURLToPath(new URL('../../examples/11-ten-bugs/races.config.ts', import.meta.url));

async function search(workers) {
  const options = { config, workers, seed: 1, stages: 1, store: folderWith({}), report: false };
  const { findings, pairs } = await races({ target: 'transfers', ...options });
  return { pairs, findings: findings.map((each) => ({ ...each, file: '', replay: '' })) };
}

test.skipIf(!canSimulate)('one worker and several have the same findings', async () => {
  const alone = await search(1);
  expect(alone.findings).not.toEqual([]);
  expect(await search(sized(2, 3))).toEqual(alone);
});
