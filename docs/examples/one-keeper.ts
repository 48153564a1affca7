// A key-value store in which one node keeps all values. The bug no-sync acknowledges writes before they are durable.
import { type Body, type Description, defineConfig, defineStateMachine, errorBody, type Json, Outbox } from 'ftest';

/** Client requests and replies. Between nodes, `forward` and `reply` carry them in `content`. */
interface Message extends Body {
  readonly key?: Json;
  readonly value?: Json;
  readonly from?: Json;
  readonly to?: Json;
  readonly client?: string;
  readonly content?: Message;
}

interface Config {
  readonly syncs: boolean;
}

interface Node extends Config {
  readonly id: string;
  readonly keeper: string;
  readonly values: Map<string, Json>;
  readonly out: Outbox<Message>;
}

function serve({ values, out, syncs }: Node, request: Message): Message {
  const { type, msg_id = 0, from = null, to = null } = request;
  const key = String(request.key);
  const current = values.get(key) ?? null;
  if (type === 'read') return { type: 'read_ok', in_reply_to: msg_id, value: current };
  if (type === 'cas' && current !== from) return errorBody(msg_id, 'preconditionFailed', 'the value differs');
  const value = type === 'cas' ? to : (request.value ?? null);
  values.set(key, value);
  // The reply waits for `write`, but not for `writeLazily`.
  if (syncs) out.write({ type: 'put', key, value });
  else out.writeLazily({ type: 'put', key, value });
  return { type: `${type}_ok`, in_reply_to: msg_id };
}

const oneKeeper = defineStateMachine<Node, Message, Description, Config>({
  name: 'one-keeper',
  summary: 'The first node holds all values, and the others forward requests to it.',
  services: ['register'],
  defaultWorkload: 'register',
  guarantees: [{ property: 'linearizable', under: ['partition', 'kill', 'pause'] }],
  configure: () => ({ syncs: true }),
  bugs: [
    { name: 'no-sync', summary: 'Acknowledges writes before they are durable.', source: '', config: { syncs: false } },
  ],
  create: ({ id, nodeIds, config }) => ({ ...config, id, keeper: nodeIds[0]!, values: new Map(), out: new Outbox() }),
  describe: ({ id, keeper }) => ({ role: id === keeper ? 'keeper' : 'relay', primary: id === keeper, term: 0 }),
  step(node, event) {
    const { id, keeper, values, out } = node;
    if (event.type === 'start') for (const [key, value] of event.durable.values) values.set(key, value);
    if (event.type === 'message') {
      const { src, body } = event.message;
      const { type, client = src, content = body } = body;
      if (type === 'reply') out.send(client, content);
      else if (type === 'forward') out.send(src, { type: 'reply', client, content: serve(node, content) });
      else if (id === keeper) out.send(client, serve(node, content));
      else out.send(keeper, { type: 'forward', client, content });
    }
    return out.take();
  },
});

export default defineConfig({ targets: [oneKeeper] });
