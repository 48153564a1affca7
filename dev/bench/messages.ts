/**
 * `npm run bench -- messages`: measures the throughput and latency of messages between Maelstrom programs. The nodes
 * form a ring, and each forwards every message immediately. They compete with the harness for CPU.
 */

import { createRegistry } from '../../engine/registry.ts';
import { unrecorded } from '../../harness/memory-journal.ts';
import type { Journal } from '../../harness/ports.ts';
import { resolveTest } from '../../harness/resolved-test.ts';
import { runTest } from '../../harness/run.ts';
import { programDefaults } from '../../harness/systems/program-system.ts';
import { markdownTable } from '../docs/markdown.ts';

/** A ring node. After every 10,000 messages it logs their median latency in microseconds. */
const program = `
let id, next, rest = '', took = [];
const now = () => Number(process.hrtime.bigint() / 1000n);
const say = (dest, body) => JSON.stringify({ src: id, dest, body }) + '\\n';
process.stdin.setEncoding('utf8').on('data', (chunk) => {
  const lines = (rest + chunk).split('\\n');
  rest = lines.pop();
  let out = '';
  for (const line of lines) {
    const { src, body } = JSON.parse(line);
    if (body.type === 'hop') {
      took.push(now() - body.at);
      out += say(next, { type: 'hop', at: now() });
    } else if (body.type === 'init') {
      id = body.node_id;
      next = body.node_ids[(body.node_ids.indexOf(id) + 1) % body.node_ids.length];
      out += say(src, { type: 'init_ok', in_reply_to: body.msg_id });
      for (let i = 0; i < Number(process.argv[1]); i++) out += say(next, { type: 'hop', at: now() });
    } else out += say(src, { type: 'echo_ok', echo: body.echo, in_reply_to: body.msg_id });
  }
  process.stdout.write(out);
  if (took.length < 10000) return;
  console.error(took.sort((a, b) => a - b)[took.length >> 1]);
  took = [];
});`;

interface Ring {
  readonly nodes: number;
  /** The number of messages that each node sends at the start. */
  readonly each: number;
}

const rings: readonly Ring[] = [
  { nodes: 2, each: 1 },
  { nodes: 5, each: 5 },
  { nodes: 5, each: 20 },
  { nodes: 5, each: 200 },
  { nodes: 100, each: 5 },
];
const seconds = 8;

export async function benchMessages(): Promise<void> {
  const rows = [['nodes', 'messages in flight', 'messages/s', 'message p50, ms', 'op p50, ms']];
  for (const ring of rings) rows.push(await measure(ring));
  console.log(markdownTable(rows, [0, 1, 2, 3, 4]));
}

async function measure({ nodes, each }: Ring): Promise<string[]> {
  const registry = createRegistry({ ofProgram: true });
  const defaults = programDefaults({ target: 'ring', workload: 'echo', seed: 1, nodes, options: {} });
  const args = ['-e', program, `${each}`];
  const spec = { ...defaults, program: { bin: process.execPath, args }, rate: 100, timeLimitMs: seconds * 1000 };
  const medians: number[] = [];
  const journal: Journal = { ...unrecorded, log: (_node, _time, text) => medians.push(Number(text)) };
  const runtime = await registry.runtimes.get('process')!();
  const { results } = await runTest(resolveTest(spec, registry), runtime, journal);
  const { count = 0 } = results.messages ?? {};
  const { latencyNs } = (results.checkers.stats as unknown as Stats).byF.echo;
  const middle = medians.sort((a, b) => a - b)[medians.length >> 1];
  return [
    `${nodes}`,
    `${nodes * each}`,
    Math.round(count / (results.simulatedMs / 1000)).toLocaleString('en'),
    middle === undefined ? '' : (middle / 1000).toFixed(2),
    (latencyNs.p50 / 1e6).toFixed(2),
  ];
}

interface Stats {
  readonly byF: { readonly echo: { readonly latencyNs: { readonly p50: number } } };
}
