// Shows, without ftest, that a pull consumer of NATS can report no messages although it has one. Run it in the folder of a release.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

const host = '127.0.0.1';
const attempts = 5;
const messages = 20;

async function freePort() {
  const server = createServer().listen(0, host);
  await once(server, 'listening');
  const { port } = server.address();
  await once(server.close(), 'close');
  return port;
}

/** Returns the first reply, and gives up the subscription with it. Acknowledges a delivered message. */
async function request(subject, payload = '') {
  const body = typeof payload === 'string' ? payload : JSON.stringify(payload);
  const inbox = `_INBOX.${Math.random().toString(36).slice(2)}`;
  const socket = connect(port, host).setEncoding('utf8');
  socket.write(`CONNECT {"headers":true,"verbose":false}\r\nSUB ${inbox} 1\r\nUNSUB 1 1\r\n`);
  socket.write(`PUB ${subject} ${inbox} ${body.length}\r\n${body}\r\n`);
  let received = '';
  for await (const text of socket) {
    received += text;
    const [, ackSubject, reply] = /MSG \S+ 1 (\$JS\.ACK\S+)?.*\r\n(.*)\r\n/.exec(received) ?? [];
    if (reply === undefined) continue;
    if (ackSubject !== undefined) await request(ackSubject, '+ACK');
    return reply;
  }
}

/** Returns whether the consumer has hidden a message. */
async function attempt(name) {
  const pull = (options) => request(`$JS.API.CONSUMER.MSG.NEXT.${name}.workers`, { batch: 1, ...options });
  await request(`$JS.API.STREAM.CREATE.${name}`, { name, subjects: [name] });
  const config = { durable_name: 'workers', ack_policy: 'explicit' };
  await request(`$JS.API.CONSUMER.DURABLE.CREATE.${name}.workers`, { stream_name: name, config });
  for (let i = 0; i < messages; i++) await request(name, `message ${i}`);

  // The subscriber leaves after the first message, so the server fails to deliver those that it has already queued.
  await pull({ batch: messages / 2 });
  await sleep(100);
  let count = 1;
  let reply = await pull({ no_wait: true });
  for (; reply.startsWith('message'); reply = await pull({ no_wait: true })) count++;

  await sleep(1000);
  const info = JSON.parse(await request(`$JS.API.CONSUMER.INFO.${name}.workers`));
  reply = await pull({ no_wait: true });
  const awaited = await pull({ expires: 2e8 });
  console.log(
    `After ${count} of ${messages} messages, num_pending is ${info.num_pending} and num_ack_pending is ${info.num_ack_pending}.`,
    `A pull with no_wait gets "${reply}", and one that waits gets "${awaited}".`,
  );
  return reply.includes('404') && awaited.startsWith('message');
}

const folder = mkdtempSync(join(tmpdir(), 'nats-'));
const port = await freePort();
const server = spawn('bin/nats-server', ['-js', '-a', host, '-p', port, '-sd', folder], { stdio: 'ignore' });
try {
  await sleep(1000);
  let count = 0;
  for (let i = 0; i < attempts; i++) if (await attempt(`test${i}`)) count++;
  console.log(`${count} of ${attempts} consumers hid a message.`);
  process.exitCode = count > 0 ? 1 : 0;
} finally {
  await (server.kill('SIGKILL') && once(server, 'exit'));
  rmSync(folder, { recursive: true });
}
