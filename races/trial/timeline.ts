/** The steps of an experiment, for its explanation. */

import { stackTag } from '../../application/causes/calling-frames.ts';
import { accessOf, callerOf, outcomeOf } from '../../application/causes/step-details.ts';
import { shownTextOf } from '../../application/statements/shown-text.ts';
import { groupBy } from '../../checkers/group-by.ts';
import type { ApplicationStep } from '../../harness/explanations/application-trace.ts';
import type { ProgramStep } from '../../harness/recording/program-steps.ts';
import type { SeenStatement } from './statement-watch.ts';

const stepsMax = 10_000;

interface Entry {
  readonly step: ApplicationStep;
  readonly seen?: SeenStatement | undefined;
}

export class Timeline {
  readonly #startMs = performance.now();
  readonly #entries: Entry[] = [];
  /** The request of each statement, in the order of their arrival. */
  readonly #owners = new Map<SeenStatement, number | undefined>();
  readonly #transactionOwners = new Map<number | undefined, number>();

  /** Notes the request that has sent a statement, if that is known. The rest of its transaction belongs to it too. */
  arrived(seen: SeenStatement, request: number | undefined): void {
    const { transaction } = seen.statement;
    this.#owners.set(seen, request);
    if (request !== undefined && transaction !== undefined && !this.#transactionOwners.has(transaction))
      this.#transactionOwners.set(transaction, request);
  }

  add(step: Omit<ApplicationStep, 'atMs'>, seen?: SeenStatement): void {
    const atMs = Math.round(1000 * (performance.now() - this.#startMs)) / 1000;
    if (this.#entries.length < stepsMax) this.#entries.push({ step: { ...step, atMs }, seen });
  }

  addStatement(kind: 'statement' | 'hold' | 'release', seen: SeenStatement): void {
    const { from, to, connection, text } = seen.gated;
    this.add(
      {
        kind,
        node: from,
        to,
        connection,
        text,
        ...accessOf(seen.statement),
        ...(seen.statement.isOfJob && { isOfJob: true }),
        ...(kind !== 'statement' && seen.isDelivered && { isResponse: true }),
      },
      seen,
    );
  }

  /** Returns the steps with the responses and the source lines of a trace. They need `shownStep` before any output. */
  stepsWith(trace: readonly ProgramStep[]): readonly ApplicationStep[] {
    const traced = this.recordedIn(trace);
    return this.#entries.map(({ step, seen }) => {
      const recorded = seen && traced.get(seen);
      const source = recorded ?? seen?.gated ?? step;
      const request = seen && this.#requestOf(seen, recorded);
      return {
        ...step,
        text: shownTextOf(source).replace(stackTag, ''),
        ...(source.decoded && { decoded: source.decoded }),
        ...(request !== undefined && { request }),
        ...(recorded && callerOf(recorded)),
        ...(recorded && step.kind === 'statement' && outcomeOf(recorded)),
      };
    });
  }

  /** Returns the step of a trace for each statement that has arrived, as far as that is certain. */
  recordedIn(trace: readonly ProgramStep[]): ReadonlyMap<SeenStatement, ProgramStep> {
    // A gate may spell binary parameters differently than the trace.
    return new Map([...this.#match(trace, (text) => text.split(' [', 1)[0]!), ...this.#match(trace, (text) => text)]);
  }

  /** Removes the steps so far. */
  clear(): void {
    this.#entries.length = 0;
  }

  #requestOf(seen: SeenStatement, recorded: ProgramStep | undefined): number | undefined {
    const followed =
      recorded?.isGuessed || seen.statement.isFromWorker || seen.statement.isOfJob ? undefined : recorded?.op;
    return followed ?? this.#owners.get(seen) ?? this.#transactionOwners.get(seen.statement.transaction);
  }

  /** Statements with the same text correspond in order, unless the trace has more or fewer of them. */
  #match(
    trace: readonly ProgramStep[],
    comparedPartOf: (text: string) => string,
  ): ReadonlyMap<SeenStatement, ProgramStep> {
    const keyOf = ({ from, to, text }: Pick<ProgramStep, 'from' | 'to' | 'text'>): string =>
      `${from} ${to} ${comparedPartOf(text)}`;
    const steps = groupBy(
      trace.filter(({ kind }) => kind === 'request'),
      keyOf,
    );
    const pairs = [...groupBy(this.#owners.keys(), ({ gated }) => keyOf(gated))].flatMap(([key, statements]) => {
      const same = steps.get(key) ?? [];
      return same.length === statements.length
        ? statements.map((seen, i) => [seen, same[i] as ProgramStep] as const)
        : [];
    });
    return new Map(pairs);
  }
}
