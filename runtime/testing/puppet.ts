/**
 * A puppet is the node that the contract suite uses. It performs the effects that clients request and reports what has
 * happened to it. It persists only the writes that it is asked to.
 */
import type { Body, Json } from '../../node-contract/message.ts';
import type { Durable, Effect, Event } from '../../node-contract/node.ts';
import type { Service, ServiceOp } from '../../node-contract/service.ts';
import type { NodeSystem } from '../../node-contract/system.ts';

/**
 * The value of a `perform` request: the effects to perform and when to reply. The reply can come before the effects,
 * after them, in a separate step that an immediate timer starts, or never.
 */
export interface Perform {
  readonly effects: readonly Effect[];
  readonly reply?: 'first' | 'last' | 'next-step' | 'never';
}

/** The value of a `become` request: the description to adopt. */
export interface Become {
  readonly role: string;
  readonly term: number;
  readonly primary: boolean;
}

/** The reply to `recall`: what has happened since the last `forget` or restart. */
export interface Memory {
  readonly incarnation: number;
  /** Whether the puppet runs with its only bug, `altered`. */
  readonly isAltered: boolean;
  /** The puppet's view of the membership. */
  readonly members: readonly string[];
  /** The wall clock at the time of the request. */
  readonly nowMs: number;
  /** The durable state that this incarnation found at startup. */
  readonly values: Readonly<Record<string, Json>>;
  readonly logs: Readonly<Record<string, { readonly first: number; readonly entries: readonly Json[] }>>;
  /** The messages from nodes, in order, as `<src> <tag>`. */
  readonly received: readonly string[];
  /** The timers that fired, in order, with their wall-clock times. */
  readonly fired: readonly { readonly name: string; readonly nowMs: number }[];
}

interface Config {
  readonly isAltered: boolean;
}

interface State extends Config {
  members: readonly string[];
  /** The prefix that identifies the current script. Empty for the first. */
  script: string;
  /** The names of all timers that the current script has set. */
  readonly timers: Set<string>;
  memory: Memory;
  /** The effects to perform when the `nextStep` timer fires. */
  next: readonly Effect[];
  description: Become;
}

/** A message from one puppet to another. */
export interface TagBody extends Body {
  readonly type: 'tag';
  readonly tag: string;
  readonly script?: string;
}

/** The operator's request to a puppet that claims to be primary. */
interface ChangeBody extends Body {
  readonly type: 'change';
  readonly add: boolean;
  readonly node: string;
}

export const tag = (to: string, name: string): Effect<TagBody> => ({
  type: 'send',
  to,
  body: { type: 'tag', tag: name },
});

const nothing: Durable = { values: new Map(), logs: new Map() };
const unaltered: Config = { isAltered: false };
const undescribed: Become = { role: 'puppet', term: 0, primary: false };

function remember(
  { isAltered, members }: Pick<State, 'isAltered' | 'members'>,
  incarnation: number,
  nowMs: number,
  durable: Durable,
  script: string,
): Memory {
  const ofScript = <Item, Kept>(items: ReadonlyMap<string, Item>, keep: (item: Item) => Kept): Record<string, Kept> =>
    Object.fromEntries(
      [...items]
        .filter(([name]) => name.startsWith(script))
        .map(([name, item]) => [name.slice(script.length), keep(item)]),
    );
  return {
    incarnation,
    isAltered,
    members,
    nowMs,
    values: ofScript(durable.values, (value) => value),
    logs: ofScript(durable.logs, ({ first, entries }) => ({ first, entries: [...entries] })),
    received: [],
    fired: [],
  };
}

/** Tags a script's writes and messages, so that later scripts do not see them. */
function inScript(script: string, effect: Effect): Effect {
  if (script === '') return effect;
  switch (effect.type) {
    case 'put':
      return { ...effect, key: script + effect.key };
    case 'append':
    case 'truncate':
    case 'compact':
      return { ...effect, log: script + effect.log };
    case 'send':
      return { ...effect, body: { ...effect.body, script } as Body };
    default:
      return effect;
  }
}

const nextStep = 'next step';
/** The durable key that holds the current script's prefix. */
const currentScript = 'script';

function step(state: State, event: Event): readonly Effect[] {
  const { nowMs } = event;
  switch (event.type) {
    case 'start':
      state.script = (event.durable.values.get(currentScript) ?? '') as string;
      state.memory = remember(state, event.incarnation, nowMs, event.durable, state.script);
      return [];
    case 'timer':
      if (event.name === nextStep) return state.next;
      state.memory = { ...state.memory, fired: [...state.memory.fired, { name: event.name, nowMs }] };
      return [];
    case 'message': {
      const { src, body } = event.message;
      if (body.type === 'tag') {
        const { tag, script = '' } = body as TagBody;
        if (script !== state.script) return [];
        const received = [...state.memory.received, `${src} ${tag}`];
        state.memory = { ...state.memory, received };
        return [];
      }
      if (body.type === 'change') {
        const { add, node } = body as ChangeBody;
        const others = state.members.filter((each) => each !== node);
        state.members = add ? [...others, node] : others;
        return [];
      }
      return obey(state, src, body as Body & { readonly value: unknown }, nowMs);
    }
  }
}

function obey(
  state: State,
  client: string,
  request: Body & { readonly value: unknown },
  nowMs: number,
): readonly Effect[] {
  const reply = (value: unknown): Effect => ({
    type: 'send',
    to: client,
    body: { type: 'done', in_reply_to: request.msg_id as number, value } as Body,
  });
  switch (request.type) {
    case 'perform': {
      const { effects: asked, reply: when = 'last' } = request.value as Perform;
      const effects = asked.map((effect) => inScript(state.script, effect));
      for (const effect of effects) if (effect.type === 'set-timer') state.timers.add(effect.name);
      if (when === 'never') return effects;
      if (when === 'next-step') {
        state.next = [reply(null)];
        return [...effects, { type: 'set-timer', name: nextStep, minMs: 0, maxMs: 0 }];
      }
      return when === 'first' ? [reply(null), ...effects] : [...effects, reply(null)];
    }
    case 'become':
      state.description = request.value as Become;
      return [reply(null)];
    case 'recall':
      return [reply({ ...state.memory, members: state.members, nowMs })];
    case 'forget': {
      const cleared = [...state.timers].map((name): Effect => ({ type: 'clear-timer', name }));
      state.timers.clear();
      state.script = `${request.value}/`;
      state.memory = remember(state, state.memory.incarnation, nowMs, nothing, state.script);
      state.description = undescribed;
      return [...cleared, { type: 'put', key: currentScript, value: state.script }, { type: 'sync' }, reply(null)];
    }
    case 'crash':
      throw new Error('the puppet crashed on request');
    default:
      throw new Error(`a puppet cannot ${request.type}`);
  }
}

export const puppet: NodeSystem = {
  name: 'puppet',
  summary: 'Performs the effects that clients request.',
  sources: [],
  services: [],
  defaultWorkload: '',
  configure: () => unaltered,
  bugs: [{ name: 'altered', summary: 'The puppet reports isAltered.', source: '', config: { isAltered: true } }],
  invariants: [],
  guarantees: [],
  coveragePoints: {},
  membership: {
    request: (change, node): ChangeBody => ({ type: 'change', add: change === 'add', node }),
    membersOf: (description) => (description as State['description'] & Pick<State, 'members'>).members,
  },
  create: ({ config, nodeIds: members }): State => ({
    ...(config as Config),
    members,
    script: '',
    timers: new Set(),
    memory: remember({ ...(config as Config), members }, 0, 0, nothing, ''),
    next: [],
    description: undescribed,
  }),
  step: (state, event) => step(state as State, event),
  describe(state) {
    const { description, members } = state as State;
    return { ...description, members };
  },
};

/** The service through which clients control puppets. An op's `f` is the command. */
export const puppetService: Service = {
  name: 'echo',
  summary: 'Sends commands to puppets.',
  rpcs: [],
  isRead: (f) => f === 'recall',
  request: ({ f, value }: ServiceOp, msgId: number) => ({ type: f, value, msg_id: msgId }) as Body,
  outcome: (_op, reply) => ({ type: 'ok', value: (reply as Body & { readonly value: unknown }).value }),
};
