/** The steps of a cause, while its sentences are being written. */

import { getOrInsert, groupBy } from '../../checkers/group-by.ts';
import {
  type ApplicationStep,
  type Cause,
  type CauseStep,
  letterOf,
} from '../../harness/explanations/application-trace.ts';
import { maskCredentials, maskOutput } from '../../harness/secrets/secrets.ts';
import { displayList, truncate } from '../../history/display.ts';
import { shortRequest } from '../sql/short-sql.ts';
import { notableFrames } from './calling-frames.ts';
import { describeResult, type ResultChange } from './result-change.ts';
import { effectOf, hasEffect, isCommit, isWrite, type Statements } from './statements.ts';

type Step = ApplicationStep;

const stepsMax = 8;
const titleLength = 50;
const textLength = 72;

export interface DraftOptions {
  /** The names of the requests, by their index. Default: `request 1`, and so on. */
  readonly names?: readonly string[] | undefined;
  /** Selects the columns that results show. */
  readonly change?: ResultChange | undefined;
  /** The column that statements keep if they are shortened. */
  readonly column?: string | undefined;
  /** The places that differ, such as `order.total`. A statement without `column` keeps one of these. */
  readonly places?: readonly string[];
  /** The step that is followed by those which only another run has. */
  readonly interruption?: Step;
}

type Sentences = Pick<Cause, 'isConfirmed' | 'pattern' | 'summary' | 'evidence'>;

export class CauseDraft {
  readonly #run: Statements;
  readonly #options: DraftOptions;
  readonly #steps: readonly Step[];

  /** @param wanted The most important first, because the rest may be left out. */
  constructor(run: Statements, wanted: readonly (Step | undefined | false)[], options: DraftOptions = {}) {
    const { steps } = run;
    const { interruption } = options;
    const placeOf = (step: Step): number => {
      const [own, crash] = [steps.indexOf(step), steps.indexOf(interruption as Step)];
      if (own < 0) return crash + 0.5;
      // A server may execute a statement after its sender has been killed.
      return interruption && step.sentMs !== undefined && step.sentMs <= interruption.atMs
        ? Math.min(own, crash - 0.5)
        : own;
    };
    this.#run = run;
    this.#options = options;
    this.#steps = [...new Set(wanted.flatMap((step) => step || []))]
      .slice(0, stepsMax)
      .sort((a, b) => placeOf(a) - placeOf(b));
  }

  /** Returns a reference such as `(a, c)`. */
  refer(...steps: readonly (Step | undefined)[]): string {
    return `(${this.#steps.flatMap((step, position) => (steps.includes(step) ? letterOf(position) : [])).join(', ')})`;
  }

  /** Names a request if it is known. Otherwise it names the node, with its connection if the steps have several. */
  senderOf({ request, node, to, connection }: Step): string {
    if (request !== undefined) return this.#options.names?.[request] ?? `request ${request + 1}`;
    const isAmbiguous = this.#steps.some(
      (other) => !other.isOfJob && other.node === node && other.to === to && other.connection !== connection,
    );
    return isAmbiguous ? `${node} #${connection}` : node;
  }

  finish(sentences: Sentences, conflicts: readonly (readonly [Step, Step])[] = []): Cause {
    const { steps, all } = this.#run;
    const transactions = new Map<number, number>();
    return {
      ...sentences,
      summary: [maskOutput(sentences.summary), ...this.#describeRequests()].join(' '),
      steps: this.#steps.map((step) => this.#describe(step, transactions)),
      conflicts: conflicts.map(([from, to]) => ({ from: steps.indexOf(from), to: steps.indexOf(to) })),
      foldedStatements: all.filter((step) => !this.#steps.includes(step)).length,
      ...(sentences.pattern && { fixes: `docs/guides/fixes.md#${sentences.pattern}` }),
    };
  }

  /** Says what the numbered requests are, unless the run has only one kind. */
  #describeRequests(): readonly string[] {
    const titleOf = ({ text }: Step): string => truncate(maskCredentials(text.split(' ', 2).join(' ')), titleLength);
    const all = this.#run.steps.filter(({ kind }) => kind === 'request');
    if (this.#options.names !== undefined || new Set(all.map(titleOf)).size < 2) return [];
    const shown = all.filter(
      ({ request }) => request !== undefined && this.#steps.some((step) => step.request === request),
    );
    return [...groupBy(shown, titleOf)].map(([title, requests]) => {
      const numbers = displayList(requests.map(({ request }) => String(request! + 1)));
      return requests.length === 1 ? `Request ${numbers} is ${title}.` : `Requests ${numbers} are ${title}.`;
    });
  }

  #describe(step: Step, transactions: Map<number, number>): CauseStep {
    const { kind, transaction, frames = [] } = step;
    const index = this.#run.steps.indexOf(step);
    const hasTransaction = transaction !== undefined && index >= 0;
    const suffix = hasTransaction ? `, T${getOrInsert(transactions, transaction, () => transactions.size + 1)}` : '';
    const result = index < 0 ? 'never sent' : this.#resultOf(step);
    const stackOf = (each: Step): string => JSON.stringify(each.frames);
    const statements = this.#steps.filter((each) => !isCommit(each));
    const otherStacks = statements.flatMap((each) =>
      stackOf(each) === stackOf(step) || !each.frames ? [] : [each.frames],
    );
    const isFirstWithStack = statements.find((each) => stackOf(each) === stackOf(step)) === step;
    const prefix = { reply: 'reply ', log: 'log: ' }[kind as string] ?? '';
    return {
      ...(index >= 0 && { index }),
      actor: kind === 'crash' || kind === 'fault' ? '' : this.senderOf(step) + suffix,
      text: prefix + shortRequest(step.text, textLength, this.#keptColumnsOf(step)),
      ...(result && { result }),
      frames: isFirstWithStack ? notableFrames(frames, otherStacks) : [],
    };
  }

  #keptColumnsOf({ writes = [] }: Step): readonly string[] {
    const { column, places = [] } = this.#options;
    const differing = writes.flatMap((table) =>
      places.flatMap((place) => (place.startsWith(`${table}.`) ? place.slice(table.length + 1) : [])),
    );
    return column === undefined ? differing : [column, ...differing];
  }

  #resultOf(step: Step): string {
    const { kind, waitedForLock, note } = step;
    if (kind === 'hold') return this.#options.interruption ? 'never arrives' : 'delayed';
    const isRoutine = isWrite(step) && hasEffect(step) && (effectOf(step)?.verb ?? 'select') !== 'select';
    const isUnanswered = kind === 'statement' && step.response === undefined && step.sentMs !== undefined;
    const result = isUnanswered ? 'no response' : !isRoutine && describeResult(step, this.#options.change);
    return [waitedForLock && 'waits for a lock', result, note].filter(Boolean).join('; ');
  }
}

/** Returns a cause as plain sentences and lines. */
export const sentencesOfCause = ({ summary, steps, evidence }: Cause): readonly string[] =>
  [
    summary,
    ...steps.map(({ actor, text, result, frames: [frame] }, position) =>
      [
        `(${letterOf(position)})`,
        actor && `${actor}:`,
        text,
        result && `→ ${result}`,
        frame && `(${frame.location ?? frame.name})`,
      ]
        .filter(Boolean)
        .join(' '),
    ),
    evidence,
  ].filter(Boolean);
