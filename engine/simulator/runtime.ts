/** The runtime `sim`, which passes each test to the simulator for its kind of target. */
import type { Runtime } from '../../harness/run/interfaces.ts';
import { programRefusalOf } from '../../runtime/refusals.ts';
import { withAnyOrder } from '../../runtime/sim/any-order/any-order.ts';
import { simRuntime } from '../../runtime/sim/timed/runtime.ts';

/** @param isLocal Whether some parts were passed by value. A worker cannot get them, so programs run on this thread. */
export function createSimRuntime(isLocal: boolean): Runtime {
  const stateMachineRuntime = withAnyOrder(simRuntime());
  return {
    name: 'sim',
    refuses: (fault, system) =>
      system === undefined || system.kind === 'state-machine'
        ? stateMachineRuntime.refuses(fault, system)
        : programRefusalOf(fault, system),
    async execute(session) {
      if (session.test.system.kind === 'state-machine') return stateMachineRuntime.execute(session);
      const { currentImageFolder, keepingImageFolders } = await import(
        '../../runtime/sim/linux/checkpoint/image-folder.ts'
      );
      return keepingImageFolders(async () => {
        if (!isLocal) return (await import('./in-worker.ts')).executeInWorker(session);
        const [{ executePrograms }, { withWatchdog: watched }] = await Promise.all([
          import('../../runtime/sim/hosting/execute.ts'),
          import('./step-watchdog.ts'),
        ]);
        return watched(() =>
          executePrograms(session, {
            imageFolder: currentImageFolder(),
            announce: (line) => void process.stderr.write(`${line}\n`),
          }),
        );
      });
    },
  };
}
