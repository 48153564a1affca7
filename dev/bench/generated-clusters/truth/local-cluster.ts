/** A generated cluster as real processes on loopback, with kills, power failures, and partitions. */

import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, readFile, truncate, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { freePorts } from '../../../../runtime/real/loopback/free-ports.ts';
import { type Design, nodeNamesOf } from '../design.ts';
import { writeProject } from '../project.ts';
import type { Command, Outcome } from '../server/state-machine.ts';
import { send } from './client.ts';
import { Link } from './link.ts';

/** A module that a node loads first. It records the length of the log at each fsync. */
const syncRecorder = `const fs = require('node:fs');
const { fsyncSync } = fs;
fs.fsyncSync = (descriptor) => {
  fsyncSync(descriptor);
  const stats = fs.fstatSync(descriptor);
  if (stats.isFile()) fs.appendFileSync(process.env.SYNCED_LENGTHS, stats.size + '\\n');
};
`;

const waitMsMax = 30_000;

interface Incarnation {
  readonly process: ChildProcess;
  readonly closed: Promise<unknown>;
  output: string;
}

/** Repeats `attempt` until it returns a value. */
export async function waitFor<T>(subject: string, attempt: () => Promise<T | undefined> | T | undefined): Promise<T> {
  for (const deadline = Date.now() + waitMsMax; Date.now() < deadline; await sleep(100)) {
    const result = await attempt();
    if (result !== undefined) return result;
  }
  throw new Error(`waited ${waitMsMax / 1000} s for ${subject}`);
}

export class LocalCluster {
  readonly design: Design;
  readonly nodes: readonly string[];
  readonly #folder: string;
  readonly #incarnations = new Map<string, Incarnation>();
  #ports: readonly number[] = [];
  #links: readonly Link[] = [];

  constructor(design: Design, folder: string) {
    this.design = design;
    this.nodes = nodeNamesOf(design);
    this.#folder = folder;
  }

  /** Starts all nodes, and waits for the design's time to form. */
  async open(): Promise<void> {
    await writeProject(this.design, this.#folder);
    await writeFile(join(this.#folder, 'sync-recorder.cjs'), syncRecorder);
    this.#ports = await freePorts(2 * this.nodes.length);
    this.#links = this.nodes.flatMap((from) => this.others(from).map((to) => new Link(from, to, this.#peerPort(to))));
    for (const link of this.#links) await link.open();
    for (const node of this.nodes) await mkdir(join(this.#folder, node));
    await this.start(this.nodes);
    await this.leader();
    if (this.design.formationMs > 0) await sleep(this.design.formationMs + 2000);
  }

  async close(): Promise<void> {
    await this.kill([...this.#incarnations.keys()]);
    for (const link of this.#links) link.close();
  }

  others(node: string): readonly string[] {
    return this.nodes.filter((each) => each !== node);
  }

  /** Resolves when each node listens or has exited. */
  async start(nodes: readonly string[]): Promise<void> {
    for (const node of nodes) this.#incarnations.set(node, this.#spawn(node));
    const isSettled = (node: string) => this.hasExited(node) || this.#outputOf(node).includes('listens');
    await waitFor('the nodes to start', () => nodes.every(isSettled) || undefined);
  }

  async kill(nodes: readonly string[]): Promise<void> {
    const incarnations = nodes.map((node) => this.#incarnations.get(node)!);
    for (const { process } of incarnations) process.kill('SIGKILL');
    await Promise.all(incarnations.map(({ closed }) => closed));
  }

  /** Kills all nodes, and truncates each log to its length at the last fsync. */
  async failPower(): Promise<void> {
    await this.kill(this.nodes);
    for (const node of this.nodes) {
      const lengths = await readFile(join(this.#folder, `${node}.synced`), 'utf8').catch(() => '0');
      await truncate(join(this.#folder, node, 'log'), Number(lengths.trim().split('\n').at(-1)));
    }
  }

  isolate(node: string): void {
    for (const link of this.#linksOf(node)) link.block();
  }

  hasExchangedData(node: string): boolean {
    return this.#linksOf(node).some((link) => link.hasCarriedReply);
  }

  /** Whether the node has exited without being killed. */
  hasExited(node: string): boolean {
    return this.#incarnations.get(node)!.process.exitCode !== null;
  }

  /** Returns the node that has won the latest election among these nodes. Without elections, it returns the first. */
  async leader(among = this.nodes): Promise<string> {
    if (this.design.topology !== 'election') return among[0]!;
    const termOf = (node: string) => Number([...this.#outputOf(node).matchAll(/of term (\d+)/g)].at(-1)?.[1] ?? 0);
    return waitFor('a leader', () => among.filter(termOf).sort((a, b) => termOf(b) - termOf(a))[0]);
  }

  send(node: string, command: Command): Promise<Outcome> {
    return send(this.design, this.#clientPort(node), command);
  }

  #spawn(node: string): Incarnation {
    const portOf = (to: string) => this.#links.find((link) => link.from === node && link.to === to)?.port;
    const peers = this.nodes.map((to) => `${to}=127.0.0.1:${portOf(to) ?? this.#peerPort(node)}`).join(',');
    const flags = { id: node, host: '127.0.0.1', port: this.#clientPort(node), dir: node, peers };
    const child = spawn(
      process.execPath,
      [
        '-r',
        './sync-recorder.cjs',
        'server.cjs',
        ...Object.entries(flags).map(([name, value]) => `--${name}=${value}`),
      ],
      { cwd: this.#folder, env: { SYNCED_LENGTHS: `${node}.synced` }, stdio: ['ignore', 'pipe', 'ignore'] },
    );
    const incarnation: Incarnation = { process: child, closed: once(child, 'close'), output: '' };
    child.stdout.on('data', (chunk) => (incarnation.output += chunk));
    return incarnation;
  }

  #outputOf(node: string): string {
    return this.#incarnations.get(node)!.output;
  }

  #linksOf(node: string): readonly Link[] {
    return this.#links.filter(({ from, to }) => from === node || to === node);
  }

  #clientPort(node: string): number {
    return this.#ports[2 * this.nodes.indexOf(node)]!;
  }

  #peerPort(node: string): number {
    return this.#ports[2 * this.nodes.indexOf(node) + 1]!;
  }
}
