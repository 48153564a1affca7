import { HostRoot } from './files/host-root.ts';
import { nullTerminated } from './frames.ts';
import { setUpAdvice } from './launcher.ts';
import { Supervisor } from './supervisor.ts';

/** Runs a trivial program under the supervisor. Throws an error that says what to change if that does not work. */
export function probeSupervisor(): Pick<Supervisor, 'leak'> {
  const supervisor = Supervisor.acquire();
  const request = (...command: Parameters<Supervisor['send']>) => {
    supervisor.send(...command);
    supervisor.flush();
    return supervisor.receive();
  };
  try {
    supervisor.send('configure', [1, 1000, 10], Buffer.of(0, 1, 0));
    new HostRoot(supervisor.root, { request, send: (...command) => supervisor.send(...command) });
    supervisor.send('start', [1, 1, 1], nullTerminated('/', '/bin/true', 'true'));
    let frame = request('run', [0, 1e9]);
    while (frame.type !== 'exited' && frame.type !== 'idle' && frame.type !== 'call') frame = supervisor.receive();
    if (frame.type !== 'exited' || frame.values[1] !== 0) throw new Error(`it could not run /bin/true: ${setUpAdvice}`);
    while (frame.type !== 'idle') frame = supervisor.receive();
  } catch (error) {
    supervisor.discard();
    throw error;
  }
  supervisor.release();
  return { leak: supervisor.leak };
}
