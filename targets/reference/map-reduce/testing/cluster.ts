/** A MapReduce cluster that tests drive step by step. */
import { checkExactlyOnceResult } from '../../../../checkers/properties/exactly-once-result.ts';
import type { Random } from '../../../../harness/support/random.ts';
import type { Value } from '../../../../history/value.ts';
import type { Body, Json } from '../../../../node-contract/message.ts';
import { type JobState, jobs } from '../../../../node-contract/services/jobs.ts';
import type { Options } from '../../../../runtime/sim/any-order/stepped-cluster.ts';
import { historyOf, type RequestedOp } from '../../../shared/machines/testing/call-history.ts';
import { runSchedule } from '../../../shared/machines/testing/schedule.ts';
import { TickingCluster } from '../../../shared/machines/testing/ticking-cluster.ts';
import type { MapReduceConfig } from '../config.ts';
import { functionNames } from '../functions.ts';
import type { MapReduce, MapReduceDescription } from '../map-reduce.ts';
import type { MapReduceBody } from '../messages.ts';
import { mapReduce } from '../system.ts';

/** n1 is the master. */
export class Cluster extends TickingCluster<MapReduce, MapReduceConfig, MapReduceBody, MapReduceDescription> {
  constructor(options: Options<MapReduceConfig, MapReduceBody> = {}) {
    super(mapReduce, { service: 'jobs', ...options });
  }

  /** Turns a transcript's `submit JOB SPLITS` into a word-count job. */
  override request(client: string, id: string, body: Body, msgId?: number): number {
    const { value, ...fields } = body as Body & { readonly value?: Json };
    const request = value === undefined ? body : ({ ...fields, function: 'word-count', splits: value } as Body);
    return msgId === undefined ? super.request(client, id, request) : super.request(client, id, request, msgId);
  }

  /** Submits the job `x` to the master, without delivering the resulting messages. */
  submit(...splits: readonly (readonly string[])[]): number {
    return this.request('c1', 'n1', { type: 'submit', key: 'x', value: splits } as Body);
  }

  /** Queries the job `x`. Returns its output, such as `a=2 b=1`, or its state if it has no output. */
  result(): string {
    const id = this.request('c2', 'n1', { type: 'result', key: 'x' } as Body);
    this.pass('ask', 'answer');
    const { state, output } = this.reply('c2', id) as Body & JobState;
    if (output === undefined) return state;
    return output
      .map((pair) => (pair as readonly Json[]).join('='))
      .sort()
      .join(' ');
  }

  /** Completes the tasks that are running. Returns false if there were none. */
  work(): boolean {
    const busy = this.nodes.filter(({ timers }) => timers.has('work'));
    for (const { id } of busy) this.fire(id, 'work');
    return busy.length > 0;
  }

  /** Delivers messages and completes tasks until the cluster is idle. The nodes in `cut` are isolated. */
  finish(cut: readonly string[] = []): void {
    for (let rounds = 0; rounds < 100; rounds++) {
      this.settle(cut);
      if (!this.work()) return;
    }
    throw new Error('the workers are still busy after 100 rounds');
  }

  override elapse(ticks: number, cut: readonly string[] = []): void {
    for (let i = 0; i < ticks; i++) {
      for (const { id, state } of this.nodes) if (state !== undefined) this.wait(id, 1);
      this.finish(cut);
    }
  }

  /** Runs a random schedule of jobs, reads every result, and returns the violations. */
  run(seed: number, steps: number): readonly string[] {
    const drafts = new Map<Body, RequestedOp>();
    const noted = (op: RequestedOp): Body => {
      const request = jobs.request(op, 0);
      drafts.set(request, op);
      return request;
    };
    const calls = runSchedule(
      this,
      {
        fates: { completed: 'late', part: 'lost' },
        request: (random) => noted(randomOp(random)),
        end: (ask) => {
          this.elapse(20);
          for (const key of keys) {
            ask('n1', noted({ f: 'result', key, value: null }));
            this.settle();
          }
        },
      },
      seed,
      steps,
    );
    const seen = historyOf(jobs, new Map(calls.map((call) => [call, drafts.get(call.request)!])));
    const { valid, reason } = checkExactlyOnceResult(seen);
    const open = this.state('n1').unfinished;
    return [
      ...this.broken.values(),
      ...(valid === false ? [`${reason}`] : []),
      ...(open > 0 ? [`${open} jobs are still running`] : []),
    ];
  }
}

const keys = ['x', 'y', 'z', 'u', 'v', 'w'];

function randomOp(random: Random): RequestedOp {
  const key = random.pick(keys);
  if (random.chance(1, 2)) return { f: 'result', key, value: null };
  const split = (): Value => Array.from({ length: random.below(5) }, () => random.pick(['a', 'b', 'c']));
  const splits = Array.from({ length: 1 + random.below(3) }, split);
  return { f: 'submit', key, value: { function: random.pick(functionNames), splits } };
}
