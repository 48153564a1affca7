/** A tiny register system for containers. The first node stores the data, and the others forward requests to it. */
import type { Endpoint, NodePlan, ServerDefinition, SystemClient } from '../../harness/systems/server-definition.ts';

const [clientPort, peerPort] = [8080, 8081];

/**
 * The server. It appends each change as one line in one call, so a kill never leaves a partial line. It has only one
 * file, so file damage always hits that one, and it refuses to start if a line is incomplete. Its role is `skewed` if
 * its clock has jumped since it started. It survives a request that is cut short because the sender was killed.
 */
const program = `
const { createServer, request } = require('node:http');
const { appendFileSync, existsSync, readFileSync, writeFileSync } = require('node:fs');
const { json } = require('node:stream/consumers');
const [id, primary, mode] = process.argv.slice(-3);
if (mode === 'broken') {
  console.error('cannot find my keys');
  process.exit(7);
}
const file = '/data/values';
if (!existsSync(file)) writeFileSync(file, '["",null]\\n', { flush: true });
const values = Object.fromEntries(readFileSync(file, 'utf8').trimEnd().split('\\n').map((line) => JSON.parse(line)));
if (process.env.LOG) appendFileSync(process.env.LOG, id + ' has ' + (Object.keys(values).length - 1) + ' keys\\n');
console.log('listening');
const began = [Date.now(), performance.now()];
const aheadMs = () => Date.now() - began[0] - (performance.now() - began[1]);
const status = () => ({ role: Math.abs(aheadMs()) > 5000 ? 'skewed' : 'right', term: 1, primary: id === primary });
let asked = 0;
function mayDie() {
  if (mode !== 'mortal' || id !== 'n2' || ++asked < 10 || existsSync('/data/died')) return;
  writeFileSync('/data/died', '');
  console.error('enough');
  process.exit(3);
}
function answer({ f, key, value }) {
  const now = values[key] ?? null;
  if (f === 'read') return { type: 'ok', value: now };
  if (f === 'cas' && now !== value[0]) return { type: 'fail', error: 'precondition-failed' };
  values[key] = f === 'cas' ? value[1] : value;
  const flush = mode !== 'unsynced';
  if (mode !== 'forgetful') appendFileSync(file, JSON.stringify([key, values[key]]) + '\\n', { flush });
  return { type: 'ok' };
}
function serve(req, res) {
  if (req.url === '/status') return res.end(JSON.stringify(status()));
  mayDie();
  if (id === primary) return json(req).then((op) => res.end(JSON.stringify(answer(op))), () => res.destroy());
  const onward = request({ host: primary, port: ${peerPort}, method: 'POST', agent: false }, (reply) => reply.pipe(res));
  req.pipe(onward.on('error', () => res.destroy()));
}
createServer(serve).listen(${clientPort});
createServer(serve).listen(${peerPort});
`;

/** An image that contains this machine's Node.js. */
export const machineNode = { programs: [{ name: 'node', debianPackage: 'nodejs' }] };

const url = ({ host, ports }: Endpoint): string => `http://${host}:${ports[clientPort]}`;

const client = (to: string): SystemClient => ({
  async invoke(op, signal) {
    const response = await fetch(to, { method: 'POST', body: JSON.stringify(op), signal });
    return (await response.json()) as Awaited<ReturnType<SystemClient['invoke']>>;
  },
  close() {},
});

/** Returns the server's source, with `before` prepended. */
export const programWith = (before: string): string => before + program;

export function tinyRegister(changes: Partial<ServerDefinition> = {}, plan: Partial<NodePlan> = {}): ServerDefinition {
  return {
    name: 'tiny-register',
    summary: 'A register that is stored on one node.',
    sources: [],
    services: ['register'],
    defaultWorkload: 'register',
    bugs: [],
    invariants: [],
    guarantees: [
      { property: 'linearizable', under: 'all' },
      { property: 'recovery', under: 'all' },
    ],
    options: [
      {
        name: 'mode',
        values: ['sound', 'forgetful', 'unsynced', 'mortal', 'broken'],
        summary: 'the defect to simulate',
      },
    ],
    clientPorts: [clientPort],
    peerPorts: [peerPort],
    plan: ({ id, members, options }) => ({
      image: machineNode,
      command: ['node', '-e', program, id, members[0]?.id as string, options.mode as string],
      volumes: ['/data'],
      ...plan,
    }),
    async status(endpoint, signal) {
      const response = await fetch(`${url(endpoint)}/status`, { signal });
      return (await response.json()) as { role: string; term: number; primary: boolean };
    },
    settled: () => Promise.resolve(true),
    clients: { register: ({ endpoint }) => client(url(endpoint)) },
    ...changes,
  };
}
