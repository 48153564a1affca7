/** A private network and private mounts. Node.js cannot enter namespaces, so a child process in them acts for ftest. */

import { type ChildProcess, spawn } from 'node:child_process';
import type { Socket as UdpSocket } from 'node:dgram';
import { once } from 'node:events';
import { readdirSync, readlinkSync } from 'node:fs';
import type { Server } from 'node:net';
import { orUndefined } from '../../../harness/support/or-undefined.ts';
import type { Reaper } from '../../os/reaper.ts';
import { isRoot } from '../../os/root.ts';
import type { GeneratedFile } from '../../servers/initial-data.ts';

export type Variables = Readonly<Record<string, string | undefined>>;

/** A command enters its folder by its path, because the agent's own working folder is the real project. */
const agent = `
const { execFile, spawn } = require('node:child_process');
const fs = require('node:fs');
const actions = {
  listen({ port, path }, send, fail) {
    const server = require('node:net').createServer().on('error', fail);
    // Closing a Unix socket removes the name that it was created with.
    server.listen(path ? path + '~' : port, () => {
      if (path) fs.renameSync(path + '~', path);
      send({}, server, () => server.close());
    });
  },
  bind(options, send, fail) {
    const socket = require('node:dgram').createSocket('udp4').on('error', fail);
    socket.bind(options, () => send({}, socket, () => socket.close()));
  },
  write({ path, bytes, mode }, send) {
    fs.mkdirSync(require('node:path').dirname(path), { recursive: true });
    fs.rmSync(path, { force: true, recursive: true });
    fs.writeFileSync(path, bytes, { mode });
    send({});
  },
  script(args, send, fail) {
    execFile('/bin/sh', args, { cwd: '/', maxBuffer: Infinity }, (error, result, stderr) =>
      error ? fail({ message: stderr.trim() || error.message }) : send({ result }));
  },
  run({ command, ...options }, send, fail) {
    const child = spawn('/bin/sh', ['-c', command], { ...options, detached: true, stdio: ['ignore', 'pipe', 'pipe'] });
    child.on('error', fail).on('spawn', () => send({ event: 'spawn', group: child.pid }));
    for (const event of ['stdout', 'stderr'])
      require('node:readline').createInterface({ input: child[event] }).on('line', (line) => send({ event, line }));
    child.on('exit', () => send({ event: 'exit' })).on('close', (result) => send({ result }));
  },
};
process.on('message', ({ id, action, input }) => {
  const send = (reply, ...rest) => process.send({ id, ...reply }, ...rest);
  const fail = ({ message }) => send({ error: message });
  try { actions[action](input, send, fail); } catch (error) { fail(error); }
});`;

type CommandEvent =
  | { readonly event: 'spawn'; readonly group: number }
  | { readonly event: 'stdout' | 'stderr'; readonly line: string }
  | { readonly event: 'exit' };

type Reply = CommandEvent | { readonly event?: undefined; readonly result?: unknown; readonly error?: string };

/** Identifies a process's network namespace. */
export const networkOf = (processId: number | string): string | undefined =>
  orUndefined(() => readlinkSync(`/proc/${processId}/ns/net`));

export class Namespaces {
  readonly #agent: ChildProcess;
  readonly #reaper: Reaper;
  readonly #pending = new Map<number, (reply: Reply, handle?: unknown) => void>();
  readonly #handles: (Server | UdpSocket)[] = [];
  /** Resolves with the agent's error output. */
  readonly #ended: Promise<string>;
  #network: string | undefined;
  #requestCount = 0;

  /** All methods reject if the machine does not allow namespaces. */
  constructor(reaper: Reaper) {
    const flags = [...(isRoot() ? [] : ['--user', '--map-root-user']), '--net', '--mount'];
    this.#reaper = reaper;
    this.#agent = spawn('unshare', [...flags, process.execPath, '--eval', agent], {
      detached: true,
      env: { ...process.env, PATH: `${process.env.PATH}:/usr/sbin:/sbin` },
      serialization: 'advanced',
      stdio: ['ignore', 'ignore', 'pipe', 'ipc'],
    });
    if (this.#agent.pid !== undefined) reaper.watch(this.#agent.pid);
    let errors = '';
    this.#agent.stderr!.on('data', (text) => (errors += text));
    this.#agent.on('message', (reply: Reply & { readonly id: number }, handle) => {
      this.#network ??= networkOf(this.processId);
      this.#pending.get(reply.id)?.(reply, handle);
    });
    this.#ended = once(this.#agent, 'close').then(
      () => errors.trim() || "the process that holds the suite's namespaces was killed",
      (error: Error) => error.message,
    );
  }

  /** A process in the namespaces. */
  get processId(): number {
    return this.#agent.pid!;
  }

  /** Returns a listener on all addresses of the private network, whose connections arrive in ftest's process. */
  async listen(options: { readonly port: number } | { readonly path: string }): Promise<Server> {
    const server = await this.#request<Server>('listen', options);
    this.#handles.push(server);
    return server;
  }

  async bindUdp(address: string, port: number): Promise<UdpSocket> {
    const socket = await this.#request<UdpSocket>('bind', { address, port });
    this.#handles.push(socket);
    return socket;
  }

  write(file: GeneratedFile): Promise<void> {
    return this.#request('write', file);
  }

  /** Runs a shell script of ftest's own. Resolves with its output, or rejects with its errors. */
  script(text: string, ...args: readonly string[]): Promise<string> {
    return this.#request('script', ['-ec', text, 'sh', ...args]);
  }

  /** Runs one of the user's commands, and then kills the processes that it has left. Resolves with null if a signal has ended it. */
  async run(
    command: string,
    env: Variables,
    stopped: AbortSignal,
    onLine: (line: string, isError: boolean) => void,
  ): Promise<number | null> {
    let group: number | undefined;
    const kill = (): void => this.#killCommand(group);
    stopped.addEventListener('abort', kill);
    try {
      return await this.#request('run', { command, env, cwd: process.cwd() }, (reply) => {
        if (reply.event === 'spawn') {
          group = reply.group;
          this.#reaper.watch(group);
          if (stopped.aborted) kill();
        } else if (reply.event === 'exit') kill();
        else onLine(reply.line, reply.event === 'stderr');
      });
    } finally {
      stopped.removeEventListener('abort', kill);
      kill();
      if (group !== undefined) this.#reaper.forget(group);
    }
  }

  async close(): Promise<void> {
    for (const handle of this.#handles) handle.close();
    if (this.#agent.pid !== undefined) this.#agent.kill('SIGKILL');
    await this.#ended;
  }

  /** A daemon leaves the process group, but not the network. */
  #killCommand(group: number | undefined): void {
    const isSeparate = this.#network !== undefined && this.#network !== networkOf('self');
    const inNetwork = (isSeparate ? readdirSync('/proc') : [])
      .map(Number)
      .filter((id) => id > 0 && id !== this.processId && networkOf(id) === this.#network);
    for (const id of [...(group === undefined ? [] : [-group]), ...inNetwork])
      orUndefined(() => process.kill(id, 'SIGKILL'));
  }

  #request<Result>(action: string, input: unknown, onEvent?: (event: CommandEvent) => void): Promise<Result> {
    const id = ++this.#requestCount;
    return new Promise<Result>((resolve, reject) => {
      this.#pending.set(id, (reply, handle) => {
        if (reply.event !== undefined) onEvent?.(reply);
        else if (reply.error !== undefined) reject(new Error(reply.error));
        else resolve((handle ?? reply.result) as Result);
      });
      void this.#ended.then((errors) => reject(new Error(errors)));
      this.#agent.send({ id, action, input }, () => {});
    }).finally(() => this.#pending.delete(id));
  }
}
