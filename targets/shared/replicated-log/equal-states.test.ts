import { expect, test } from 'vitest';
import { mentioning } from '../../../dev/testing/error-with.ts';
import type { Description } from '../../../node-contract/node.ts';
import type { StateMachine } from '../machines/machine.ts';
import { registerMachine } from '../machines/register.ts';
import { equalStates } from './equal-states.ts';
import { type Command, Sessions } from './sessions.ts';

const machine = registerMachine as StateMachine;

const write = (client: string, id: number, value: number): Command => ({
  client,
  id,
  origin: 'n1',
  bornAt: 0,
  request: { type: 'write', key: 'x', value },
});

const commands = Array.from({ length: 40 }, (_, i) => write(`c${(i % 7) + 1}`, i + 1, i));

function applied(count: number, sessionsMax = 5): Sessions {
  const sessions = new Sessions(machine, sessionsMax);
  for (const [i, command] of commands.slice(0, count).entries()) sessions.apply(command, i + 1);
  return sessions;
}

test('equal logs have equal digests, including after a restore', () => {
  for (let count = 0; count < commands.length; count++) {
    const restored = new Sessions(machine, 5);
    restored.restore(applied(count).snapshot());
    expect(restored.digest).toBe(applied(count).digest);
    restored.apply(commands[count]!, count + 1);
    expect(restored.digest).toBe(applied(count + 1).digest);
  }
});

test('a missing session or command changes the digest', () => {
  const snapshot = applied(20).snapshot() as { readonly sessions: readonly unknown[] };
  const lacking = new Sessions(machine, 5);
  lacking.restore({ ...snapshot, sessions: snapshot.sessions.slice(1) } as never);
  expect(lacking.digest).not.toBe(applied(20).digest);
  expect(applied(20).digest).not.toBe(applied(19).digest);
});

test('detects different states at the same applied index', () => {
  const monitor = equalStates.monitor(['n1', 'n2', 'n3']);
  const at = (progress: number, digest: number): Description => ({
    role: 'any',
    primary: false,
    term: 1,
    progress,
    digest,
  });
  const steps: readonly [node: number, description: Description][] = [
    [0, at(3, 7)],
    [1, at(2, 5)],
    [1, at(3, 7)],
    [0, at(4, 9)],
  ];
  for (const [node, description] of steps) {
    const descriptions = [0, 1, 2].map((each) => (each === node ? description : undefined));
    expect(monitor.observe(node, descriptions)).toBeUndefined();
  }
  expect(monitor.observe(2, [undefined, undefined, at(3, 8)])).toEqual(mentioning('n1', 'n3', 'entry 3'));
  expect(monitor.observe(0, [at(3, 8), undefined, undefined])).toEqual(mentioning('n1', 'reapplied', 'entry 3'));
});
