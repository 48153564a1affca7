/** Probes the features of Docker's kernel from a container without a network. */
import { type Kernel, kernelScript, readKernel } from '../pods/kernel.ts';
import type { Engine } from './engine.ts';
import { bashIn } from './images.ts';
import { runOnce } from './run-once.ts';

/** @param image The pod image. */
export async function probeKernel({ docker }: Engine, image: string): Promise<Kernel> {
  const { lines } = await runOnce(docker, {
    ...bashIn(image, '-c', kernelScript),
    HostConfig: { CapAdd: ['NET_ADMIN'] },
  });
  return readKernel(lines);
}
