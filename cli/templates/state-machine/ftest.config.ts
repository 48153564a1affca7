// A key-value store in which the first node holds all data. Replace the parts marked "Edit" with your protocol. See
// docs/tutorial.md and docs/reference/node-contract.md in the ftest package.
import { type Body, defineConfig, defineStateMachine, errorBody, type Json, Outbox } from 'ftest';

/** Edit: the fields of all messages, including client requests and replies. */
interface Message extends Body {
  readonly key?: Json;
  readonly value?: Json;
  readonly from?: Json;
  readonly to?: Json;
  /** In `forward` and `reply`: the client, and its request or the reply to it. */
  readonly client?: string;
  readonly content?: Message;
}

/** Edit: the in-memory state of a node. A kill loses it, and the `start` event returns what was written to disk. */
interface Node {
  readonly id: string;
  readonly primary: string;
  readonly values: Map<string, Json>;
  readonly out: Outbox<Message>;
}

/** Edit: executes a client's request and returns the reply. */
function serve({ values, out }: Node, { type, msg_id = 0, ...request }: Message): Message {
  const key = String(request.key);
  const current = values.get(key) ?? null;
  if (type === 'read') return { type: 'read_ok', in_reply_to: msg_id, value: current };
  if (type === 'cas' && current !== request.from) return errorBody(msg_id, 'preconditionFailed', 'the value differs');
  const value = (type === 'cas' ? request.to : request.value) ?? null;
  values.set(key, value);
  // Messages that are sent after this write wait until it is durable.
  out.write({ type: 'put', key, value });
  return { type: `${type}_ok`, in_reply_to: msg_id };
}

export const myProtocol = defineStateMachine<Node, Message>({
  name: 'my-protocol',
  summary: 'The first node holds all values, and the others forward requests to it.',
  services: ['register'],
  defaultWorkload: 'register',
  // Edit: the guarantees. A violation under other faults is reported as a known limitation.
  guarantees: [{ property: 'linearizable', under: 'all' }],
  create: ({ id, nodeIds }) => ({ id, primary: nodeIds[0]!, values: new Map(), out: new Outbox() }),
  describe: ({ id, primary }) => ({ role: id === primary ? 'primary' : 'relay', primary: id === primary, term: 0 }),
  /** Edit: the event handler, which is called when the node starts, a message arrives, or a timer fires. */
  step(node, event) {
    const { id, primary, values, out } = node;
    if (event.type === 'start') for (const [key, value] of event.durable.values) values.set(key, value);
    if (event.type === 'message') {
      const { src, body } = event.message;
      const { type, client = src, content = body } = body;
      if (type === 'reply') out.send(client, content);
      else if (type === 'forward') out.send(src, { type: 'reply', client, content: serve(node, content) });
      else if (id === primary) out.send(client, serve(node, content));
      else out.send(primary, { type: 'forward', client, content });
    }
    return out.take();
  },
});

export default defineConfig({ targets: [myProtocol] });
