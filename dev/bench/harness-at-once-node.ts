/**
 * `node dist/dev/bench/harness-at-once-node.js PORT DIRECTORY`: a node that serves in-memory registers and replies
 * immediately. It uses the same TCP host and storage as raft does in a container, so it measures the overhead that
 * every built-in node has.
 */
import type { Body, Message } from '../../node-contract/message.ts';
import type { Effect, Event } from '../../node-contract/node.ts';
import type { NodeSystem } from '../../node-contract/system.ts';
import { hostNodeOnTcp } from '../../runtime/real/pods/tcp.ts';
import { inReplyTo, type Request } from '../../targets/shared/machines/machine.ts';
import { registerMachine } from '../../targets/shared/machines/register.ts';

type Registers = ReturnType<typeof registerMachine.init>;

const description = { role: 'server', primary: true, term: 1 };

function answer(registers: Registers, { src, body }: Message): readonly Effect[] {
  const kind = registerMachine.classify(body);
  const reply =
    typeof kind === 'object'
      ? kind
      : kind === 'query'
        ? registerMachine.query(registers, body as unknown as Request)
        : registerMachine.apply(registers, body as unknown as Request);
  return [{ type: 'send', to: src, body: inReplyTo(body.msg_id!, reply) as unknown as Body }];
}

const atOnce: NodeSystem<Registers, null> = {
  name: 'at-once',
  summary: 'In-memory registers on a single node.',
  sources: [],
  services: ['register'],
  defaultWorkload: 'register',
  configure: () => null,
  create: () => registerMachine.init(),
  step: (registers, event: Event) => (event.type === 'message' ? answer(registers, event.message) : []),
  describe: () => description,
  bugs: [],
  invariants: [],
  promises: [],
  marks: {},
};

const [port, directory] = process.argv.slice(2) as [string, string];
hostNodeOnTcp({ system: atOnce as NodeSystem, config: null, directory }, Number(port));
