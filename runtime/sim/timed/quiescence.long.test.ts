import { describe, expect, test } from 'vitest';
import { mentioning } from '../../../dev/testing/error-with.ts';
import { createRegistry } from '../../../engine/registry.ts';
import { resolveTest } from '../../../harness/run/resolved-test.ts';
import { runTest } from '../../../harness/run/run.ts';
import { defaultSpec } from '../../../harness/spec/spec.ts';
import { indexTargets } from '../../../harness/systems/target-kind.ts';
import type { Body } from '../../../node-contract/message.ts';
import type { Description, Event } from '../../../node-contract/node.ts';
import type { NodeSystem } from '../../../node-contract/system.ts';
import { echo } from '../../../targets/reference/echo/echo.ts';
import { withAnyOrder } from '../any-order/any-order.ts';
import { simRuntime } from './runtime.ts';

const echoing = echo as NodeSystem;
const journal = { record() {}, log() {}, flush() {} };

interface State {
  readonly id: string;
  readonly echo: unknown;
  isLate: boolean;
}

/** Returns an echo system with extra behavior. n2 lags from its start until a timer fires after `lateForMs`. */
function nodes(changes: {
  readonly lateForMs?: number;
  describe?(isLate: boolean): Partial<Description>;
  answer?(id: string, event: Event): string | undefined;
}): NodeSystem {
  const { lateForMs = 0, describe: more = () => ({}), answer = () => undefined } = changes;
  return {
    ...echoing,
    create: (boot): State => ({ id: boot.id, echo: echoing.create(boot), isLate: boot.id === 'n2' }),
    step(state, event) {
      const node = state as State;
      if (event.type === 'timer') {
        node.isLate = false;
        return [];
      }
      const to = answer(node.id, event);
      const sends = to === undefined ? [] : [{ type: 'send', to, body: { type: 'chat' } } as const];
      if (event.type === 'start') {
        return [...sends, { type: 'set-timer', name: 'late', minMs: lateForMs, maxMs: lateForMs }];
      }
      return (event.message.body as Body).type === 'chat' ? sends : echoing.step(node.echo, event);
    },
    describe: (state) => ({ role: 'echo', primary: false, term: 0, ...more((state as State).isLate) }),
  };
}

async function runWith(system: NodeSystem, settings = {}) {
  const registry = { ...createRegistry(), targets: indexTargets([system]) };
  const spec = {
    ...defaultSpec(system.name, 'echo', 1),
    timeLimitMs: 2000,
    opTimeoutMs: 500,
    nemesis: ['pause'],
    ...settings,
  };
  const { results, history } = await runTest(resolveTest(spec, registry), withAnyOrder(simRuntime()), journal);
  const settling = history.nemesisLines().filter((line) => history.f(line) === 'settle').length;
  return { recovery: results.checkers.recovery!, settling };
}

describe.each(['pause', 'any-order'])('a backlog of timed-out requests, under %s', (nemesis) => {
  /** Each node answers its oldest request after each 400 messages, which is too late for the client. */
  const backlogged = (isEndless) => ({
    ...echoing,
    create: () => ({ requests: [] }),
    step(state, { type, message }) {
      if (type !== 'message') return [];
      const chat = (to, hops) => ({ type: 'send', to, body: { type: 'chat', hops } });
      const { src, dest, body } = message;
      if (body.type === 'echo') {
        const peer = dest === 'n1' ? 'n2' : 'n1';
        return state.requests.push(message) === 1 ? [chat(peer, 1)] : [];
      }
      if (body.hops < 400) return [chat(src, body.hops + 1)];
      const request = isEndless ? state.requests[0] : state.requests.shift();
      if (request === undefined) return [];
      const reply = { type: 'echo_ok', in_reply_to: request.body.msg_id, echo: request.body.echo };
      return [{ type: 'send', to: request.src, body: reply }, ...(state.requests.length > 0 ? [chat(src, 1)] : [])];
    },
    describe: () => ({ role: 'echo', primary: false, term: 0 }),
  });
  const settings = { nemesis: [nemesis], nodes: 2, concurrency: 12, timeLimitMs: 300, opTimeoutMs: 50 };

  test('is not endless traffic', async () => {
    expect((await runWith(backlogged(false), settings)).recovery.reason ?? '').not.toContain('did not settle');
  });

  test('does not excuse repeated replies', async () => {
    expect((await runWith(backlogged(true), settings)).recovery.reason).toContain('indefinitely');
  });
});

describe('final reads', () => {
  const behind = (isLate: boolean): Partial<Description> => ({ progress: isLate ? 3 : 5 });

  test('wait for a node that catches up after the heal', async () => {
    const { recovery, settling } = await runWith(nodes({ lateForMs: 6000, describe: behind }));
    expect(recovery).toMatchObject({ valid: true, restedAfterMs: 0 });
    expect(recovery.convergedAfterMs).toBeGreaterThan(3000);
    expect(settling).toBe(2);
  });

  test('need no settle op if all nodes have already converged', async () => {
    const { recovery, settling } = await runWith(nodes({ lateForMs: 1, describe: behind }));
    expect(recovery).toMatchObject({ valid: true });
    expect(settling).toBe(0);
  });

  test('happen after a timeout, and a system that never converges fails recovery', async () => {
    const { recovery } = await runWith(nodes({ lateForMs: 1e6, describe: behind }));
    expect(recovery).toMatchObject({ valid: false });
    expect(recovery.reason).toEqual(mentioning('converge', 'n2', '3 of 5'));
  });
});

describe('quiescence after the last reply', () => {
  test('waits for unfinished work, up to a limit', async () => {
    const unfinished = (isLate: boolean): Partial<Description> => ({ unfinished: isLate ? 2 : 0 });
    const { recovery } = await runWith(nodes({ lateForMs: 6000, describe: unfinished }));
    expect(recovery.valid).toBe(true);
    expect(recovery.restedAfterMs).toBeGreaterThan(3000);
    const never = await runWith(nodes({ lateForMs: 1e6, describe: unfinished }));
    expect(never.recovery).toMatchObject({ valid: false });
    expect(never.recovery.reason).toEqual(mentioning('n2', '2 unfinished'));
  });

  test('fails if every message causes another', async () => {
    const other: Readonly<Record<string, string>> = { n1: 'n3', n3: 'n1' };
    const { recovery } = await runWith(nodes({ answer: (id) => other[id] }));
    expect(recovery).toMatchObject({ valid: false });
    expect(recovery.reason).toContain('indefinitely');
  });

  test('allows for messages that are still in flight on a slow link', async () => {
    const system = nodes({});
    const step = (state, event) => [
      ...system.step(state, event),
      ...(state.id === 'n1' && event.type === 'message' ? [{ type: 'send', to: 'n3', body: { type: 'chat' } }] : []),
    ];
    const schedule = { file: '', options: [], faults: ['at 0 s delay n1>n3 by 3000 ms'] };
    const { recovery } = await runWith({ ...system, step }, { nemesis: [], schedule, rate: 2000 });
    expect(recovery.valid).toBe(true);
  });

  test('fails early if the nodes flood each other', async () => {
    // Each message causes two more.
    const flooding = nodes({});
    const { recovery } = await runWith({
      ...flooding,
      step(state, event) {
        const { id } = state as State;
        const effects = flooding.step(state, event);
        const isChat = event.type === 'message' && (event.message.body as Body).type === 'chat';
        if (event.type !== 'start' && !isChat) return event.type === 'timer' ? effects : [];
        const to = id === 'n1' ? 'n2' : 'n1';
        const chat = { type: 'send', to, body: { type: 'chat' } } as const;
        return [...effects, chat, chat];
      },
    });
    // The verdict is unknown because no op ever succeeded.
    expect(recovery.valid).toBe('unknown');
    expect(recovery.reason).toMatch(/1,\d{3},\d{3} messages in \d\.\d s/);
  });
});
