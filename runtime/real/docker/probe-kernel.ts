/** Probes the features of Docker's kernel from a container without a network. */
import { type Kernel, kernelScript, readKernel } from '../pods/kernel.ts';
import type { Engine } from './engine.ts';
import { podProgramFolder } from './images.ts';
import { runOnce } from './run-once.ts';

/** @param image The pod image. */
export async function probeKernel({ docker }: Engine, image: string): Promise<Kernel> {
  const { lines } = await runOnce(docker, {
    Image: image,
    Cmd: [`${podProgramFolder}/bash`, '-c', kernelScript],
    Env: [`PATH=${podProgramFolder}`],
    HostConfig: { CapAdd: ['NET_ADMIN'] },
  });
  return readKernel(lines);
}
