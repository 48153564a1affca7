/** The smallest possible target. Each node echoes requests and stores its incarnation number on disk. */
import type { Body, Json } from '../../../node-contract/message.ts';
import type { Boot, Description, Effect, Event } from '../../../node-contract/node.ts';
import type { NodeSystem } from '../../../node-contract/system.ts';

/** The echo target has no settings. */
export type EchoConfig = Readonly<Record<string, never>>;

interface EchoBody extends Body {
  readonly echo?: Json;
}

interface EchoState {
  readonly description: Description;
}

export const echo: NodeSystem<EchoState, EchoConfig, EchoBody> = {
  name: 'echo',
  summary: 'Independent nodes that echo each request back to the client.',
  sources: ['Maelstrom, doc/02-echo'],
  services: ['echo'],
  defaultWorkload: 'echo',
  configure: () => ({}),
  create: (_boot: Boot<EchoConfig>) => ({ description: { role: 'server', primary: false, term: 0 } }),
  step(_state, event: Event<EchoBody>): readonly Effect<EchoBody>[] {
    if (event.type === 'start') return [{ type: 'put', key: 'lives', value: event.incarnation }, { type: 'sync' }];
    if (event.type === 'timer') return [];
    const { src, body } = event.message;
    if (body.type !== 'echo' || body.msg_id === undefined) return [];
    return [{ type: 'send', to: src, body: { type: 'echo_ok', in_reply_to: body.msg_id, echo: body.echo ?? null } }];
  },
  describe: (state) => state.description,
  bugs: [],
  invariants: [],
  guarantees: ['echo', 'recovery'].map((property) => ({ property, under: 'all' })),
  coveragePoints: {},
};
