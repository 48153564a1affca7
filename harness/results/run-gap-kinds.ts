/** The kinds of evidence that a run may set aside, and where each is shown. */

import { capitalize } from '../../history/display.ts';
import { describeEvidenceGap, type EvidenceGap } from './gaps.ts';

/** The rules under which a run sets evidence aside. Each reason is a clause, and each remedy a sentence. */
export const runGapKinds = {
  'unexpected-read': {
    reason: 'a read got a reply that is neither an error nor a known answer, and was counted as failed',
    remedy: 'If such a reply is a refusal, add "refusal: TEXT" to the cluster file, with text that only refusals have.',
  },
  'unexpected-change': {
    reason: 'a change got a reply that is neither an error nor a known acknowledgment, so its outcome is unknown',
    remedy:
      'If that reply promises that a write is stored, add "ok: TEXT" to the cluster file. If it is a refusal, add "refusal: TEXT".',
  },
  'presumed-refusal': {
    reason: 'a read got a reply without data, or reads and changes got the same reply, which was taken as a refusal',
    remedy: 'If such a reply means that the key is missing, add "missing: TEXT" to the cluster file.',
  },
  'declared-refusal': {
    reason: 'a reply matched "refusal" in the cluster file, so its op was taken to have had no effect',
    remedy: 'Check that the server never applies a request to which it gives this reply.',
  },
  'refused-final-read': {
    reason: 'a node that serves reads refused final reads that others answered, so its data was not checked',
    remedy:
      'If this reply means that the key is missing, add "missing: TEXT" to the cluster file. If the node may refuse, add "refusal: TEXT". Otherwise it is a bug.',
    caveat: 'some final reads were refused',
  },
  'excused-loss': {
    reason: 'acknowledged elements were never dequeued, but dequeues with an unknown outcome may have taken them',
    remedy: 'If this reply means that nothing was dequeued, add "refusal: TEXT" to the cluster file.',
    caveat: 'some acknowledged elements were never dequeued',
  },
  'isolated-node': {
    reason: 'a node exchanged no data with any other node during the run, and served no request',
    remedy:
      'Correct the address at which it joins. To wait until it has joined, add "setUp: REQUEST => TEXT" to the cluster file.',
    caveat: 'some nodes took no part',
  },
  'unconfirmed-node': {
    reason: 'a node served no request, and only the simulator shows whether it replicates',
    remedy: 'Run the test once with --runtime sim, or let the node answer reads.',
    caveat: 'some nodes were not seen to take part',
  },
  'unread-node': {
    reason: 'a node exchanged data with its peers, but served no request, so its own data was not read',
    remedy: 'That is usual for a follower that refuses clients. If it should serve, check that it has joined.',
  },
  'unreached-node': {
    reason: 'a node received no data at all, although the history has ops of it',
    remedy: 'Put {ip}:{port} where the request lines have an address.',
  },
  'retried-start': {
    reason: 'a node exited while it started, and ftest started it again, as a service manager would',
    remedy: 'Check that its log names a missing peer as the reason.',
  },
  'unexplained-start': {
    reason: 'a node exited while it started, before it had tried to reach any peer, and only a later start worked',
    remedy:
      'Fix the error in its log. If it needs a step before each start, such as removing a lock file, add that to its start line.',
  },
  'excused-exit': {
    reason: 'a node exited after a fault of its disk or of a system call, which excuses that',
    remedy: 'Check that its log names that fault as the reason.',
  },
  'replica-not-compared': {
    reason: 'the data of a replica was not compared with that of the others',
    remedy: 'Give the target digests, or let the node answer reads.',
  },
  'skipped-check': {
    reason: 'a check that the target declares could not be made',
    remedy: 'Run the test once in a way that allows this check.',
  },
  flood: {
    reason: 'the run ended early, because a node kept working without a pause, far beyond what its clients asked for',
    remedy: 'Look for a loop that sends or retries without a backoff. To let the run finish, use --flood-limit 0.',
  },
  'fault-not-fired': {
    reason: 'a scheduled fault had no effect, because its node was down or its trigger did not occur',
    remedy: 'The verdict does not cover it.',
  },
} as const;

export type RunGap = EvidenceGap<keyof typeof runGapKinds>;

/** The summary of a run has other lines for the remaining kinds, or the user has asked for them. */
const warnedKinds: readonly RunGap['code'][] = [
  'unexpected-read',
  'unexpected-change',
  'refused-final-read',
  'isolated-node',
  'unconfirmed-node',
];

/** Whether nearly every run with faults has this kind of gap, so that only reports list it. */
export const isRoutineGap = ({ code }: EvidenceGap): boolean =>
  ['unread-node', 'presumed-refusal', 'declared-refusal', 'fault-not-fired'].includes(code);

export const warningsOfGaps = (gaps: readonly RunGap[] = []): readonly string[] =>
  gaps
    .filter(({ code, preventsPass }) => !preventsPass && warnedKinds.includes(code))
    .map((gap) => capitalize(describeEvidenceGap(gap)));
