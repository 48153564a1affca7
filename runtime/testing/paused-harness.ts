/**
 * A harness that starts two puppets, pauses one, prints `paused`, and waits to be killed. Its arguments are the
 * puppets' program and the runtime's name.
 */
import { namespaceRuntime } from '../real/namespace/runtime.ts';
import { hostedBy, processRuntime } from '../real/process/runtime.ts';
import { inject, runScript, wait } from './script.ts';

const [program, name] = process.argv.slice(2) as [string, string];
const runtime = await (name === 'namespace' ? namespaceRuntime({ program }) : processRuntime(hostedBy(program)));
await runScript(runtime, 2, function* () {
  yield* inject({ f: 'pause', nodes: ['n1'] });
  process.stdout.write('paused\n');
  yield* wait(60_000);
});
