/** Serves clients in the protocol of a design. */

import { createServer as createHttpServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { createServer, type Server, type Socket } from 'node:net';
import type { Design } from '../design.ts';
import { onLines } from './lines.ts';
import type { ReplyFormatter } from './replies.ts';
import type { Router } from './router.ts';
import type { Command } from './state-machine.ts';

const ops: readonly string[] = ['read', 'write', 'delete', 'cas', 'enqueue', 'dequeue'];

const opOfVerb: Readonly<Record<string, Command['op']>> = {
  GET: 'read',
  SET: 'write',
  PUT: 'write',
  DEL: 'delete',
  DELETE: 'delete',
  CAS: 'cas',
  RPUSH: 'enqueue',
  PUSH: 'enqueue',
  LPOP: 'dequeue',
  POP: 'dequeue',
};

export function createClientServer({ protocol }: Design, router: Router, format: ReplyFormatter): Server {
  async function answerHttp(request: IncomingMessage, text: string, response: ServerResponse): Promise<void> {
    const url = new URL(request.url!, 'http://server');
    const isJson = protocol === 'http-json';
    const command = isJson ? parseJsonRequest(url, text) : parseTextRequest(request.method!, url, text);
    if (!command) return void response.writeHead(400).end('bad request\n');
    const answer = await router.answer(command);
    const { status, body, redirect } = isJson ? format.httpJson(answer, command) : format.httpText(answer);
    response.statusCode = status;
    response.setHeader('Content-Type', isJson ? 'application/json' : 'text/plain');
    if (redirect) response.setHeader('Location', `http://${redirect}${request.url}`);
    response.end(body);
  }

  async function answerWords([verb = '', key, value, expected]: readonly string[]): Promise<string> {
    const command = commandOf(opOfVerb[verb.toUpperCase()], { key, value, expected });
    if (!command) return protocol === 'resp' ? '-ERR unknown command\r\n' : 'ERR unknown command\n';
    const answer = await router.answer(command);
    return protocol === 'resp' ? `${format.resp(answer, command)}\r\n` : `${format.line(answer)}\n`;
  }

  function serveConnection(socket: Socket): void {
    let previous: Promise<unknown> = Promise.resolve();
    function answerInOrder(words: readonly string[]): void {
      previous = previous.then(async () => socket.write(await answerWords(words)));
    }
    onLines(socket, protocol === 'resp' ? respParser(answerInOrder) : (line) => answerInOrder(line.split(' ')));
  }

  if (protocol === 'resp' || protocol === 'line') return createServer(serveConnection);
  return createHttpServer((request, response) => {
    let text = '';
    request.on('data', (chunk) => (text += chunk)).on('end', () => void answerHttp(request, text, response));
  });
}

function commandOf(op: string | undefined, fields: Record<string, string | undefined>): Command | undefined {
  const { key = '', value = '', expected = '' } = fields;
  return op && ops.includes(op) ? { op: op as Command['op'], key, value, expected } : undefined;
}

function parseTextRequest(method: string, url: URL, value: string): Command | undefined {
  const [, resource, key] = url.pathname.split('/');
  if (resource !== 'kv') return commandOf(resource, { value });
  const expected = url.searchParams.get('previous') ?? undefined;
  return commandOf(expected === undefined ? opOfVerb[method] : 'cas', { key, value, expected });
}

function parseJsonRequest(url: URL, text: string): Command | undefined {
  try {
    return commandOf(url.pathname.split('/')[2], text ? JSON.parse(text) : Object.fromEntries(url.searchParams));
  } catch {
    return undefined;
  }
}

/** Returns a function that takes the lines of RESP arrays, whose strings must not contain line breaks. */
function respParser(receive: (words: readonly string[]) => void): (line: string) => void {
  const lines: string[] = [];
  return (line) => {
    if (lines.push(line) < 1 + 2 * Number(lines[0]!.slice(1))) return;
    receive(lines.splice(0).filter((_, index) => index > 0 && index % 2 === 0));
  };
}
