// Shows, without ftest, that NATS can refuse a conditional update and still store it. Run it in the folder of a release.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';

const host = '127.0.0.1';
const names = ['n1', 'n2', 'n3'];
const attempts = 5;

async function freePort() {
  const server = createServer().listen(0, host);
  await once(server, 'listening');
  const { port } = server.address();
  await once(server.close(), 'close');
  return port;
}

async function startCluster(folder) {
  const ports = [];
  for (const name of names) ports.push({ name, client: await freePort(), route: await freePort() });
  const routes = ports.map(({ route }) => `nats://${host}:${route}`).join();
  return ports.map(({ name, client, route }) => {
    const flags = ['-js', '-n', name, '-a', host, '-p', client, '-sd', join(folder, name)];
    const cluster = ['--cluster_name', 'test', '--cluster', `nats://${host}:${route}`, '--routes', routes];
    return { name, port: client, process: spawn('bin/nats-server', [...flags, ...cluster], { stdio: 'ignore' }) };
  });
}

/** Returns the first reply, as a client library does, or undefined if there is none. */
async function request({ port }, subject, body, headers = '', timeoutMs = 1000) {
  const socket = connect(port, host).on('error', () => {});
  const head = `NATS/1.0\r\n${headers}\r\n`;
  const inbox = `_INBOX.${Math.random().toString(36).slice(2)}`;
  socket.write(`CONNECT {"headers":true,"verbose":false}\r\nSUB ${inbox} 1\r\n`);
  socket.write(`HPUB ${subject} ${inbox} ${head.length} ${head.length + body.length}\r\n${head}${body}\r\n`);
  const reply = new Promise((resolve) =>
    createInterface(socket)
      .on('error', () => {})
      .on('line', (line) => line.startsWith('{') && resolve(JSON.parse(line))),
  );
  return Promise.race([reply, sleep(timeoutMs)]).finally(() => socket.destroy());
}

async function untilServed(send) {
  for (let tries = 0; tries < 200; tries++) {
    const reply = await send();
    if (reply !== undefined && reply.error === undefined) return reply;
    await sleep(200);
  }
  throw new Error('the cluster did not serve a request');
}

/** Returns whether the update was refused and stored. */
async function attempt(servers, key) {
  const info = (server) => untilServed(() => request(server, '$JS.API.STREAM.INFO.test', ''));
  const leaderName = (await info(servers[0])).cluster.leader;
  const oldLeader = servers.find(({ name }) => name === leaderName);
  const others = servers.filter((server) => server !== oldLeader);

  oldLeader.process.kill('SIGSTOP');
  const { seq } = await untilServed(() => request(others[0], key, 'old'));
  const newName = (await info(others[0])).cluster.leader;
  const [newLeader, follower] = others.toSorted((a, b) => Number(b.name === newName) - Number(a.name === newName));

  // The old leader must answer before the new one has a quorum.
  follower.process.kill('SIGSTOP');
  const update = request(newLeader, key, 'new', `Nats-Expected-Last-Subject-Sequence: ${seq}\r\n`, 5000);
  await sleep(100);
  oldLeader.process.kill('SIGCONT');
  const reply = await update;
  follower.process.kill('SIGCONT');

  await sleep(3000);
  const get = () => request(newLeader, '$JS.API.STREAM.MSG.GET.test', JSON.stringify({ last_by_subj: key }));
  const stored = Buffer.from((await untilServed(get)).message.data, 'base64').toString();
  console.log(`The update got ${JSON.stringify(reply?.error ?? reply)}, and the key has the ${stored} value.`);
  return reply?.error?.description.startsWith('wrong last sequence') && stored === 'new';
}

const folder = mkdtempSync(join(tmpdir(), 'nats-'));
const servers = await startCluster(folder);
try {
  const stream = JSON.stringify({ name: 'test', subjects: ['key.*'], num_replicas: 3 });
  await untilServed(() => request(servers[0], '$JS.API.STREAM.CREATE.test', stream));
  let count = 0;
  for (let i = 0; i < attempts; i++) if (await attempt(servers, `key.${i}`)) count++;
  console.log(`${count} of ${attempts} updates were refused and stored.`);
  process.exitCode = count > 0 ? 1 : 0;
} finally {
  await Promise.all(servers.map((server) => server.process.kill('SIGKILL') && once(server.process, 'exit')));
  rmSync(folder, { recursive: true });
}
