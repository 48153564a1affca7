/** A client that knows the generated servers' replies, so that the experiments do not depend on ftest's clients. */

import { connect } from 'node:net';
import type { Design } from '../design.ts';
import { requests, splitHttpRequest } from '../requests.ts';
import { type Command, type Outcome, outcomeOfRead, unavailable } from '../server/state-machine.ts';

const timeoutMs = 3000;

/** Sends one command to a port on loopback. Refusals and network errors are both `unavailable`. */
export async function send({ protocol }: Design, port: number, command: Command): Promise<Outcome> {
  const request = requests[protocol][command.op].replace(
    /\{(key|value|expected)\}/g,
    (_, name: 'key' | 'value' | 'expected') => command[name],
  );
  const exchange = protocol.startsWith('http') ? exchangeHttp : protocol === 'resp' ? exchangeResp : exchangeLine;
  const reply = await exchange(port, request).catch(() => undefined);
  if (reply === undefined || /unavailable|not the leader|MOVED/.test(reply)) return unavailable;
  if (/mismatch|^:0/.test(reply)) return { kind: 'mismatch' };
  if (command.op !== 'read' && command.op !== 'dequeue') return { kind: 'ok' };
  return outcomeOfRead(valuePatterns[protocol].exec(reply)?.[1]);
}

const valuePatterns: Readonly<Record<Design['protocol'], RegExp>> = {
  'http-text': /^20[03] (\S+)/,
  'http-json': /"value":"(.*?)"/,
  resp: /^(?:\+|\$\d+\r\n)(\S+)/,
  line: /^VALUE (\S+)/,
};

async function exchangeHttp(port: number, request: string): Promise<string> {
  const { method, path, body } = splitHttpRequest(request);
  const signal = AbortSignal.timeout(timeoutMs);
  const reply = await fetch(`http://127.0.0.1:${port}${path}`, {
    method,
    body: body || null,
    redirect: 'manual',
    signal,
  });
  return `${reply.status} ${await reply.text()}`;
}

function exchangeResp(port: number, request: string): Promise<string> {
  const words = request.split(' ');
  return exchangeLine(port, [`*${words.length}`, ...words.flatMap((word) => [`$${word.length}`, word])].join('\r\n'));
}

/** The server writes each reply at once, so it arrives in one piece. */
async function exchangeLine(port: number, request: string): Promise<string> {
  const socket = connect({ host: '127.0.0.1', port }).setTimeout(timeoutMs, () => socket.destroy());
  socket.write(`${request}\r\n`);
  for await (const chunk of socket) return String(chunk);
  throw new Error('the server closed the connection');
}
