/**
 * Runs the register workload against one node that replies immediately. Apart from the container, it uses the same code
 * as `--runtime docker`, and writes each op to history.jsonl before sending it. The requested rate is unreachable, so
 * the number of clients limits throughput.
 *
 * Runs in its own process. Takes an `AtOnceCase` as a JSON argument and prints the rounds as JSON.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createRegistry } from '../../engine/registry.ts';
import type { Execution, Runtime, Session } from '../../harness/ports.ts';
import { driveRealTime } from '../../harness/real-time-driver.ts';
import { resolveTest } from '../../harness/resolved-test.ts';
import { runTest } from '../../harness/run.ts';
import { defaultSpec, type TestSpec } from '../../harness/spec.ts';
import { createRun } from '../../reports/store/store.ts';
import { initClientId, parseMessage } from '../../runtime/host/wire.ts';
import { greet } from '../../runtime/real/pods/line-socket.ts';
import { Clients } from '../../runtime/real/real-time/clients.ts';
import { machineNs, Observer } from '../../runtime/real/real-time/observer.ts';
import { cpuSecondsOf, harnessCpuSeconds, type Load, LoadMeter } from './harness-load.ts';

export interface AtOnceCase {
  readonly concurrency: number;
  /** The number of measured rounds. One warm-up round precedes them. */
  readonly rounds: number;
  /** The duration of each round. */
  readonly timeLimitMs: number;
}

/** `cpu` has the keys `harness` and `node`. */
export interface AtOnceRound extends Load {
  readonly valid: boolean | 'unknown';
}

const nodeId = 'n1';

async function freePort(): Promise<number> {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as { port: number };
  server.close();
  return port;
}

/** Returns a runtime that talks to one node on `port`, using the Docker runtime's protocol. */
function atOnceRuntime(port: number): Runtime {
  const execute = async ({ test, journal, begin }: Session): Promise<Execution> => {
    const clients = new Clients(test.service);
    const observer = new Observer(journal);
    const init = { type: 'init', msg_id: 1, node_id: nodeId, node_ids: [nodeId], addresses: {} };
    const greeting = JSON.stringify({ src: initClientId, dest: nodeId, body: init });
    const hear = (line: string, answered: () => void): void => {
      const message = parseMessage(line)!;
      if (message.dest === initClientId) answered();
      else clients.reply(message);
    };
    const link = (await greet('127.0.0.1', port, greeting, hear, new Promise(() => {})))!;
    observer.begin();
    const duration = await driveRealTime({
      decider: begin({ nodeIds: [nodeId], stateOf: () => 'running', primaries: () => [nodeId] }),
      journal,
      clock: machineNs,
      invoke: async (op) => clients.ask(op, nodeId, (message) => link.write(JSON.stringify(message))),
    });
    link.close();
    return { duration, ...observer.observed() };
  };
  return { name: 'docker', refuses: () => undefined, execute };
}

async function round(seed: number, { concurrency, timeLimitMs }: AtOnceCase, folder: string): Promise<AtOnceRound> {
  const spec: TestSpec = {
    ...defaultSpec('raft', 'register', seed, 1),
    runtime: 'docker',
    concurrency,
    rate: 1_000_000,
    timeLimitMs,
  };
  const port = await freePort();
  const program = join(import.meta.dirname, 'harness-at-once-node.js');
  const node = spawn(process.execPath, [program, `${port}`, join(folder, 'node')], {
    stdio: ['pipe', 'inherit', 'inherit'],
  });
  const run = createRun(join(folder, 'store'), {
    spec,
    versions: { ftest: '', node: process.versions.node },
    commandLine: '',
    startedAt: new Date().toISOString(),
  });
  const meter = new LoadMeter(run, () => ({ harness: harnessCpuSeconds(), node: cpuSecondsOf([node.pid!]) }));
  const { results } = await runTest(resolveTest(spec, createRegistry()), atOnceRuntime(port), meter);
  node.stdin.end();
  await once(node, 'exit');
  run.close();
  return { ...meter.load, valid: results.valid };
}

const one = JSON.parse(process.argv[2]!) as AtOnceCase;
const rounds: AtOnceRound[] = [];
for (let seed = 0; seed <= one.rounds; seed++) {
  const folder = await mkdtemp(join(tmpdir(), 'ftest-bench-'));
  try {
    rounds.push(await round(seed, one, folder));
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}
console.log(JSON.stringify(rounds.slice(1)));
