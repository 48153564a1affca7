/** A chunk-store cluster that tests drive step by step. */

import type { Random } from '../../../../harness/support/random.ts';
import type { Body, Json } from '../../../../node-contract/message.ts';
import type { Options } from '../../../../runtime/sim/any-order/stepped-cluster.ts';
import { type Call, runSchedule } from '../../../shared/machines/testing/schedule.ts';
import { TickingCluster } from '../../../shared/machines/testing/ticking-cluster.ts';
import type { ChunkStore, ChunkStoreDescription } from '../chunk-store.ts';
import type { ChunkStoreConfig } from '../config.ts';
import type { ChunkStoreBody } from '../messages.ts';
import { chunkStore } from '../system.ts';

const keys = ['x', 'y'];

export class Cluster extends TickingCluster<ChunkStore, ChunkStoreConfig, ChunkStoreBody, ChunkStoreDescription> {
  constructor(options: Options<ChunkStoreConfig, ChunkStoreBody> = {}) {
    super(chunkStore, { nodes: 4, service: 'file', ...options });
  }

  /** Sends a request without delivering the resulting messages. Returns its `msg_id`. */
  submit(node: string, type: 'read' | 'append', value?: Json): number {
    const client = `c${this.replies.length + this.network.length + 10}`;
    return this.request(client, node, { type, key: 'x', ...(type === 'read' ? {} : { value }) } as Body);
  }

  answerTo(id: number): Body | undefined {
    return this.replies.find(({ body }) => body.in_reply_to === id)?.body;
  }

  /** Advances all running nodes by `ticks`. The nodes in `cut` are isolated. */
  override elapse(ticks: number, cut: readonly string[] = []): void {
    for (let i = 0; i < ticks; i++) {
      for (const { id, state } of this.nodes) if (state !== undefined) this.wait(id, 1);
      this.settle(cut);
    }
  }

  /** Waits up to 40 ticks for the reply to request `id`. */
  #answer(id: number, cut: readonly string[]): Body | undefined {
    this.settle(cut);
    for (let tick = 0; tick < 40 && this.answerTo(id) === undefined; tick++) this.elapse(1, cut);
    return this.answerTo(id);
  }

  /** Appends the values to file x in order, and returns the reply types. */
  append(values: readonly Json[], cut: readonly string[] = []): readonly (string | undefined)[] {
    return values.map((value) => this.#answer(this.submit('n1', 'append', value), cut)?.type);
  }

  /** Returns the contents of file x, or undefined if the read fails. */
  read(cut: readonly string[] = []): readonly Json[] | undefined {
    return (this.#answer(this.submit('n1', 'read'), cut) as { readonly values?: readonly Json[] } | undefined)?.values;
  }

  /** Runs a random schedule of appends and reads, reads every file, and returns the violations. */
  run(seed: number, steps: number): readonly string[] {
    const calls = runSchedule(
      this,
      {
        fates: { ack: 'late', packet: 'late', sealed: 'lost' },
        request,
        end: (ask) => {
          this.elapse(60);
          for (const key of keys) {
            for (const node of this.nodeIds) ask(node, { type: 'read', key } as Body);
            // A restarted replica of an open block does not reply, so leave time to try the others.
            this.elapse(4 * this.config.retryTicks);
          }
        },
      },
      seed,
      steps,
    );
    return [...this.broken.values(), ...keys.flatMap((key) => findViolations(calls, key))];
  }
}

function request(random: Random, ordinal: number): Body {
  const key = random.pick(keys);
  return (random.chance(2, 3) ? { type: 'append', key, value: ordinal } : { type: 'read', key }) as Body;
}

/** Checks that each read is a prefix of the final file and includes every append acknowledged before it. */
function findViolations(calls: readonly Call[], key: string): readonly string[] {
  const wrong: string[] = [];
  const ofKey = calls.filter(({ request }) => (request as { readonly key?: Json }).key === key);
  const valuesOf = ({ reply }: Call): readonly number[] | undefined =>
    (reply as { readonly values?: readonly number[] } | undefined)?.values;
  const file = ofKey.map(valuesOf).at(-1);
  if (file === undefined) return [`the final read of ${key} failed`];
  if (new Set(file).size < file.length) wrong.push(`${key} has a duplicate record: ${file}`);
  for (const call of ofKey) {
    const values = valuesOf(call);
    const { value } = call.request as { readonly value?: number };
    if (values !== undefined && !values.every((each, place) => each === file[place])) {
      wrong.push(`${call.node} read ${values} from ${key}, which is not a prefix of ${file}`);
    }
    if (value === undefined || call.reply === undefined) continue;
    const place = file.indexOf(value);
    if (call.reply.type === 'error' && place >= 0) wrong.push(`appending ${value} to ${key} failed but took effect`);
    if (call.reply.type !== 'append_ok') continue;
    if (place < 0) wrong.push(`the acknowledged append of ${value} to ${key} was lost`);
    for (const later of ofKey) {
      if (later.invoked > call.completed && valuesOf(later)?.includes(value) === false) {
        wrong.push(`${later.node} did not read ${value} of ${key} after it was acknowledged`);
      }
    }
  }
  return wrong;
}
