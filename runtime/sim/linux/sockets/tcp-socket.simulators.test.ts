/** The behaviour of TCP sockets under faults, which probes on loopback cannot show. The expected times follow tcp(7). */
import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect, test } from 'vitest';
import { linksOf } from '../../machine/network/links.ts';
import { hasPython, onMachines } from '../testing/machines.ts';

const server = `import _socket, time
server = _socket.socket(); server.bind(('', 80)); server.listen()
time.sleep(1000)`;

const client = (statements) => `import errno, time
from _socket import *
connection = socket(); connection.connect((b'10.0.0.2', 80)); connection.settimeout(100)
def tcp(option, value): connection.setsockopt(IPPROTO_TCP, option, value)
def keep_alive(value): connection.setsockopt(SOL_SOCKET, SO_KEEPALIVE, value)
start = time.time(); print('connected')
${statements}
try: connection.recv(1)
except OSError as error: print(f'{errno.errorcode[error.errno]} at {round(time.time() - start)}' if error.errno else 'open')`;

/** Partitions the nodes from half a second after the handshake until `healAtS`. */
async function outcomeOf(statements, healAtS) {
  const { result } = await onMachines(1, async (add, world) => {
    const [n1, n2] = [add('n1'), add('n2')];
    n2.python(server);
    await sleep(5000);
    const running = n1.python(client(statements));
    await new Promise((resolve) => {
      running.onOutput = resolve;
    });
    await sleep(500);
    await world.stateOf(linksOf).partition([{ from: 'n1', to: 'n2' }]);
    await sleep(1000 * healAtS - 500);
    await world.stateOf(linksOf).partition([]);
    return running.ended;
  });
  return result.output.replace('connected\n', '');
}

describe.runIf(hasPython)('a partitioned connection', () => {
  const settings = 'tcp(TCP_KEEPIDLE, 5); tcp(TCP_KEEPINTVL, 2); tcp(TCP_KEEPCNT, 3)';
  const probes = `keep_alive(1); ${settings}`;
  const write = "tcp(TCP_USER_TIMEOUT, 4000); time.sleep(1); connection.send(b'x')";

  test.each([
    ['fails after its keep-alive probes', probes, 200, 'ETIMEDOUT at 11'],
    ['uses settings that precede SO_KEEPALIVE', `${settings}; keep_alive(1)`, 200, 'ETIMEDOUT at 11'],
    ['survives if its last probe is answered', probes, 8, 'open'],
    ['survives if keep-alive is turned off again', `${probes}; keep_alive(0)`, 200, 'open'],
    [
      'has only one timer if keep-alive is turned on again',
      `${probes}; keep_alive(0); keep_alive(1)`,
      200,
      'ETIMEDOUT at 11',
    ],
    ['is probed until its user timeout', `${probes}; tcp(TCP_USER_TIMEOUT, 20000)`, 200, 'ETIMEDOUT at 21'],
    ['retransmits until its user timeout', write, 200, 'ETIMEDOUT at 5'],
    ['survives if it heals before its user timeout', write, 3, 'open'],
  ])('%s', async (_, statements, healAtS, outcome) => {
    expect(await outcomeOf(statements, healAtS)).toBe(outcome);
  });
});

test.runIf(hasPython).each([
  ['a reset if it has unread data', "connection.send(b'x')", /^connected\nECONNRESET at \d+$/],
  ['a FIN otherwise', '', /^connected$/],
])('a killed program ends its connection with %s', async (_, statements, outcome) => {
  const { result } = await onMachines(1, async (add) => {
    const [n1, n2] = [add('n1'), add('n2')];
    const { program } = n2.python(server.replace('time.sleep', 'server._accept(); time.sleep'));
    await sleep(5000);
    const running = n1.python(client(statements));
    await sleep(5000);
    program.signal('SIGKILL');
    return running.ended;
  });
  expect(result.output).toMatch(outcome);
});

test.runIf(hasPython)('data within one machine does not end a step', async () => {
  const messages = 1000;
  const code = `import _socket
server = _socket.socket(); server.bind(('', 80)); server.listen()
near = _socket.socket(); near.connect((b'127.0.0.1', 80))
far = _socket.socket(fileno=server._accept()[0])
print(sum(near.send(b'x') and len(far.recv(1)) for _ in range(${messages})))`;
  const { result, transcript } = await onMachines(1, (add) => add('n1').python(code).ended);
  expect(result.output).toBe(`${messages}`);
  expect(transcript.steps.length).toBeLessThan(messages / 4);
});
