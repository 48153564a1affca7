import type Docker from 'dockerode';
import { expect, test, vi } from 'vitest';
import { newRunLabels } from '../../os/labels.ts';
import { Containers } from './containers.ts';

test('the network disables IPv6 even if the daemon enables it by default', async () => {
  const createNetwork = vi.fn(async () => ({}));
  const docker = { createNetwork } as unknown as Docker;
  const options = { docker, labels: newRunLabels() } as unknown as ConstructorParameters<typeof Containers>[0];
  await new Containers(options).makeNetwork();
  expect(createNetwork).toHaveBeenCalledExactlyOnceWith(expect.objectContaining({ EnableIPv6: false }));
});
