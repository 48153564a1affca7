/**
 * A register system whose nodes listen on the ports that their plan assigns. The first node stores the data, and the
 * others forward requests to it.
 */
import type { Endpoint, NodePlan, ServerDefinition } from '../../harness/systems/server-definition.ts';
import { completeTarget } from '../../harness/systems/validate-target.ts';

const [clientPort, peerPort] = [80, 81];

/** The server. It appends each change as one line in one call, so a kill never leaves a partial line. */
const program = `
const { createServer, request } = require('node:http');
const { appendFileSync, existsSync, readFileSync } = require('node:fs');
const { json } = require('node:stream/consumers');
const { FOLDER, KEEPER, PORTS } = process.env;
const file = FOLDER + '/values';
const lines = existsSync(file) ? readFileSync(file, 'utf8').trimEnd().split('\\n') : [];
const values = Object.fromEntries(lines.map((line) => JSON.parse(line)));
function answer({ f, key, value }) {
  const now = values[key] ?? null;
  if (f === 'read') return { type: 'ok', value: now };
  if (f === 'cas' && now !== value[0]) return { type: 'fail', error: 'precondition-failed' };
  values[key] = f === 'cas' ? value[1] : value;
  appendFileSync(file, JSON.stringify([key, values[key]]) + '\\n');
  return { type: 'ok' };
}
function serve(req, res) {
  if (!KEEPER) return json(req).then((op) => res.end(JSON.stringify(answer(op))), () => res.destroy());
  const onward = request(KEEPER, { method: 'POST', agent: false }, (reply) => reply.pipe(res));
  req.pipe(onward.on('error', () => res.destroy()));
}
for (const port of PORTS.split(',')) createServer(serve).listen(port, '127.0.0.1');
`;

const url = ({ host, ports }: Endpoint): string => `http://${host}:${ports[clientPort]}`;

/** @param before JavaScript that each node executes at startup. */
export const sharedNetworkRegister = (before = '', changes: Partial<NodePlan> = {}): ServerDefinition =>
  completeTarget({
    name: 'shared-network-register',
    defaultWorkload: 'register',
    sizes: [3],
    clientPorts: [clientPort],
    peerPorts: [peerPort],
    plan: ({ id, ports, folder, members: [keeper] }) => ({
      command: ['node', '-e', before + program],
      environment: {
        FOLDER: folder,
        PORTS: Object.values(ports).join(','),
        KEEPER: keeper?.id === id ? '' : `http://${keeper?.address}:${keeper?.ports[peerPort]}`,
      },
      volumes: [folder],
      ...changes,
    }),
    settled: () => Promise.resolve(true),
    clients: {
      register: ({ endpoint }) => ({
        async invoke(op, signal) {
          const response = await fetch(url(endpoint), { method: 'POST', body: JSON.stringify(op), signal });
          return (await response.json()) as { readonly type: 'ok' };
        },
        close() {},
      }),
    },
  });
