/**
 * Named batch jobs that run across many machines, as in MapReduce. A name can be used only once, because it determines
 * where the output goes.
 */
import type { Body, Json } from '../message.ts';
import type { Outcome, RequestBody, Service, ServiceOp } from '../service.ts';
import { acknowledgement, failure } from './errors.ts';

/** A job's function and its input. Each split is a list of words. */
export type JobInput = { readonly function: string; readonly splits: readonly (readonly Json[])[] };

/** The state of a job, or `none` if it does not exist. Only a job that is `done` has output, as a list of pairs. */
export type JobState = {
  readonly state: 'none' | 'running' | 'done' | 'failed';
  readonly output?: readonly Json[];
};

const states: readonly unknown[] = ['none', 'running', 'done', 'failed'] satisfies readonly JobState['state'][];

function request({ f, key, value }: ServiceOp, msgId: number): RequestBody {
  const body = { type: f, key, msg_id: msgId };
  if (f === 'result') return body;
  if (f !== 'submit') throw new RangeError(`the jobs service supports submit and result, not ${f}`);
  return { ...body, ...(value as JobInput) };
}

function outcome(op: ServiceOp, reply: Body): Outcome {
  if (op.f !== 'result') return acknowledgement(op, reply, 'submit_ok');
  const { state, output } = reply as Partial<JobState> & Body;
  if (reply.type === 'result_ok' && states.includes(state) && Array.isArray(output) === (state === 'done')) {
    return { type: 'ok', value: state === 'done' ? { state, output } : { state } };
  }
  return failure(op, reply, true, 'result_ok with a state, and with the output of a job that is done, or an error');
}

export const jobs: Service = {
  name: 'jobs',
  summary: 'Uniquely named batch jobs that run across many machines, and their results.',
  rpcs: [
    {
      request: '{"type": "submit", "key": k, "function": "word-count", "splits": [["a", "b"], ["a"]]}',
      reply: '{"type": "submit_ok"}',
      summary: 'Starts a job under an unused name. The functions are word-count, inverted-index, and histogram.',
    },
    {
      request: '{"type": "result", "key": k}',
      reply: '{"type": "result_ok", "state": "done", "output": [["a", 2], ["b", 1]]}',
      summary:
        "Returns the job's state: none, running, failed, or done. A done job includes its output as pairs in any order.",
    },
  ],
  isRead: (f) => f === 'result',
  request,
  outcome,
};
