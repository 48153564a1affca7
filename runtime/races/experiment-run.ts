/**
 * Runs the user's test up to one request, and performs an experiment in its place. The test itself produces the earlier
 * requests, so they are right even if it computes signatures or reads tokens from the database.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { sequenceRange } from '../../checkers/serial/generated-values.ts';
import type { HttpRequest, HttpResponse } from '../../harness/races/http-messages.ts';
import { hasName } from '../../harness/races/names.ts';
import {
  checkpointsOf,
  type Experiment,
  type Position,
  type Replay,
  type TrialReport,
} from '../../harness/races/trial.ts';
import { valuesOf, withValues } from '../../harness/races/values.ts';
import { Application, decompressed } from '../user-tests/application.ts';
import type { DataWatch } from './data/data-watch.ts';
import { ScriptRunner } from './script-runner.ts';
import type { TrialSetting } from './setting.ts';
import { followUpMs } from './statement-watch.ts';
import { UserTest } from './user-test.ts';

interface Exchange {
  readonly request: HttpRequest;
  readonly response?: HttpResponse | undefined;
}

export class ExperimentRun {
  readonly #setting: TrialSetting;
  readonly #experiment: Experiment;
  readonly #data: DataWatch;
  readonly #application: Application;
  readonly #exchanges = new Map<string, Exchange>();

  constructor(setting: TrialSetting, experiment: Experiment, data: DataWatch) {
    this.#setting = setting;
    this.#experiment = experiment;
    this.#data = data;
    this.#application = new Application(setting.system, setting.nodes);
  }

  async run(): Promise<TrialReport> {
    const { position, setUp, second } = this.#experiment;
    const first = await this.#runTestUpTo(position);
    if (typeof first === 'string') return { failure: first };
    this.#exchanges.set(String(position), { request: first });
    for (const replay of setUp) {
      // Some requests have been left out, but later ones have the ids of the recording.
      await this.#data.advanceSequences(replay.sequences);
      await this.#send(this.#requestOf(replay), replay.position);
    }
    const runner = new ScriptRunner(this.#setting, this.#experiment, this.#application, this.#data);
    await runner.prepare();
    // Another seed gives other ids, so that values that are derived from them show up as generated.
    await this.#data.moveSequences((this.#setting.test.spec.seed * 1237) % (sequenceRange.perSequence / 2));
    await this.#data.mark();
    const observed = await runner.run([first, second === undefined ? first : this.#requestOf(second)]);
    return { observation: { ...observed, changes: await this.#data.changes() } };
  }

  /** Resolves with the request at the position, which never gets a reply, or with the reason why there was none. */
  #runTestUpTo(end: Position): Promise<HttpRequest | string> {
    const checkpoints = new Set(checkpointsOf(this.#setting.trial).map(String));
    return new Promise((resolve, reject) => {
      const test = new UserTest(this.#setting, async (request, position, respond) => {
        if (checkpoints.has(String(position))) this.#setting.scope.checkpoint?.();
        if (String(position) !== String(end)) return respond(await this.#send(request, position));
        test.stop();
        resolve(
          hasName(request, this.#experiment.name)
            ? request
            : 'the test does not always send its requests in the same order',
        );
        return new Promise(() => {});
      });
      test
        .run()
        .then(
          (failure) =>
            resolve(
              `the test ${failure ? `failed in another run: ${failure}` : 'does not send the request in every run'}`,
            ),
          reject,
        );
    });
  }

  async #send(request: HttpRequest, position: Position): Promise<HttpResponse | undefined> {
    const response = await this.#application.send(request);
    this.#exchanges.set(String(position), { request, response });
    await sleep(followUpMs.quiet);
    return response;
  }

  #requestOf({ request, bindings }: Replay): HttpRequest {
    const replacements = bindings.map(({ value, sources }) => {
      const [current = value] = sources.flatMap(({ position, path }) => {
        const exchange = this.#exchanges.get(String(position));
        return (
          (exchange && valuesOf(exchange.request, exchange.response && decompressed(exchange.response))[path]) ?? []
        );
      });
      return [value, current] as const;
    });
    return withValues(request, new Map(replacements));
  }
}
