/** Tests a node's restarts and the race between a kill and a crash. */
import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { localPlatform } from '../real/process/local-platform.ts';
import { type ClusterCallbacks, PipeNode } from './node.ts';

/** A program that answers `init` and exits on the next input. */
const mortal = `
let lines = 0;
process.stdin.on('data', () => {
  if (++lines > 1) process.exit(7);
  console.log(JSON.stringify({ src: 'n1', dest: 'c0', body: { type: 'init_ok', in_reply_to: 1 } }));
});`;

async function mortalNode(script = mortal, options = {}, said: ClusterCallbacks['onMessage'] = () => {}) {
  const failures: string[] = [];
  let group = 0;
  const surroundings: ClusterCallbacks = {
    onMessage: said,
    greeted() {},
    nextMessageId: () => 0,
    log() {},
    changed() {},
    died() {},
    violatedProtocol: ({ id }, deed) => failures.push(`${id} ${deed}`),
    failure: new Promise<never>(() => {}),
  };
  const reaper = {
    watch(watched: number) {
      group = watched;
    },
    forget() {},
  };
  const machineOf = (node) => localPlatform('', reaper, false).machineOf(node, {});
  const command = [process.execPath, '-e', script] as const;
  const node = new PipeNode(
    { id: 'n1', nodeIds: ['n1'], machineOf, command, isProgram: false, ...options },
    surroundings,
  );
  expect(await node.start()).toBe(true);
  return { node, failures, group };
}

/** Answers topology late, and reports whether it had done so when each other message arrived. */
const slowGreeter = `
let isGreeted = false;
const send = (dest, body) => console.log(JSON.stringify({ src: 'n1', dest, body }));
require('readline').createInterface({ input: process.stdin }).on('line', (line) => {
  const { body } = JSON.parse(line);
  const answer = () => send('c0', { type: body.type + '_ok', in_reply_to: body.msg_id });
  if (body.type === 'init') answer();
  else if (body.type === 'topology') setTimeout(() => { isGreeted = true; answer(); }, 20);
  else send('n2', { type: isGreeted ? 'after' : 'before' });
});`;

test('after a restart, messages and stale replies from peers wait for topology_ok', async () => {
  const heard: string[] = [];
  const { node } = await mortalNode(slowGreeter, { greeting: { type: 'topology' } }, (_, __, { body }) =>
    heard.push(body.type),
  );
  await node.greet();
  await node.kill();
  const started = node.start();
  for (const isReply of [false, true]) node.receive('{"body":{"type":"gossip"}}', isReply);
  await started;
  await expect.poll(() => heard, { timeout: 20_000 }).toHaveLength(2);
  await node.kill();
  expect(heard).toEqual(['after', 'after']);
});

const isZombie = (pid: number): boolean => / Z /.test(readFileSync(`/proc/${pid}/stat`, 'utf8'));

describe.skipIf(process.platform !== 'linux')('a kill', () => {
  test('ends the incarnation without reporting a failure', async () => {
    const { node, failures } = await mortalNode();
    expect(await node.kill()).toBe(true);
    expect([node.role, failures]).toEqual(['down', []]);
  });

  test('returns false and reports a failure if the node had just exited', async () => {
    const { node, failures, group } = await mortalNode();
    node.deliver('go');
    // Writes are flushed at the end of the turn.
    await new Promise((resolve) => process.nextTick(resolve));
    // Busy-wait, so that the harness cannot process the exit yet.
    while (!isZombie(group));
    expect(await node.kill()).toBe(false);
    expect([node.role, failures]).toEqual(['down', [expect.stringMatching(/^n1 .*code 7/)]]);
  });
});
