/** A state machine that runs as a program. The first node holds all values, and the others forward requests to it. */
import { runNode } from 'ftest';

const send = (to, body) => ({ type: 'send', to, body });

const keeper = {
  name: 'keeper',
  summary: 'The first node holds all values, and the others forward requests to it.',
  sources: [],
  services: ['bank', 'register'],
  defaultWorkload: 'register',
  bugs: [],
  guarantees: [],
  invariants: [],
  coveragePoints: {},
  configure: (service) => ({ service }),
  create: ({ id, nodeIds, config }) => ({ id, keeper: nodeIds[0], service: config.service, values: new Map() }),
  describe: ({ id, keeper: first, service }) => ({ role: `keeper of ${service}`, primary: id === first, term: 0 }),
  step(node, event) {
    if (event.type === 'start') for (const [key, value] of event.durable.values) node.values.set(key, value);
    if (event.type !== 'message') return [];
    const { src, body } = event.message;
    if (body.type === 'ask')
      return this.serve(node, body.request, (words) => send(src, { type: 'told', to: body.client, words }));
    if (body.type === 'told') return [send(body.to, body.words)];
    if (node.id === node.keeper) return this.serve(node, body, (words) => send(src, words));
    return [send(node.keeper, { type: 'ask', client: src, request: body })];
  },
  serve(node, { type, key, value, from, to, msg_id }, answer) {
    const name = JSON.stringify(key);
    const held = node.values.get(name) ?? null;
    if (type === 'read') return [answer({ type: 'read_ok', value: held, in_reply_to: msg_id })];
    if (type === 'cas' && held !== from) return [answer({ type: 'error', code: 22, in_reply_to: msg_id })];
    const written = type === 'cas' ? to : value;
    node.values.set(name, written);
    return [
      { type: 'put', key: name, value: written },
      { type: 'sync' },
      answer({ type: `${type}_ok`, in_reply_to: msg_id }),
    ];
  },
};

runNode(keeper);
