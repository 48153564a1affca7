import { describe, expect, test } from 'vitest';
import { whyNoNamespaces } from '../../testing/namespaces.ts';
import { checkInstallation } from './installation.ts';

const planFrom = (from: string) => ({
  image: {
    programs: [{ name: 'bash', debianPackage: 'bash' }],
    installation: { server: 'bash', version: { command: ['bash', '-c', 'echo db v3.3.25'], from } },
  },
});

describe.skipIf(whyNoNamespaces !== undefined)('an installed server', () => {
  test('is accepted at the minimum supported version', async () => {
    await expect(checkInstallation('n1', planFrom('3.3.25'))).resolves.toBeUndefined();
  });

  test('is refused if it is older', async () => {
    await expect(checkInstallation('n1', planFrom('3.4'))).rejects.toThrow(/bash.*3\.3\.25.*3\.4/);
  });
});
