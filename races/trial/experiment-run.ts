/**
 * Runs the user's test up to one request, and performs an experiment in its place. The test itself produces the earlier
 * requests, so they are right even if it computes signatures or reads tokens from the database.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import type { HttpRequest, Position } from '../../application/http/http-messages.ts';
import { Application } from '../../runtime/user-tests/application.ts';
import type { TestClient } from '../../runtime/user-tests/test-client.ts';
import { changedRowOf, readdressed } from '../model/lookups.ts';
import { hasName } from '../model/names.ts';
import type { Experiment, Observation, ProbeResult, TrialReport } from '../model/trial.ts';
import { afterSetUp, beforeRequest, checkpointsOf } from '../model/trial-checkpoints.ts';
import type { Change } from '../serial/outcome.ts';
import type { DataWatch } from './data/data-watch.ts';
import { type Exchange, Exchanges } from './exchanges.ts';
import { forward } from './forward.ts';
import { ActivityWatch } from './jobs/activity-watch.ts';
import { surveyMinutes } from './jobs/minute-survey.ts';
import { ScriptRunner } from './script-runner.ts';
import { Participants } from './scripts/participants.ts';
import { moveSequences } from './sequence-moves.ts';
import type { TrialSetting } from './setting.ts';
import { followUpMs } from './statement-watch.ts';
import { StartCheck } from './trial-start.ts';
import { UserTest } from './user-test.ts';

/** Covers the quiet period after the last work. */
const settlingMs = 500;

export class ExperimentRun {
  readonly #setting: TrialSetting;
  readonly #experiment: Experiment;
  readonly #data: DataWatch;
  readonly #application: Application;
  readonly #exchanges = new Exchanges();
  readonly #checkpoints: ReadonlySet<string>;
  readonly #start = new StartCheck();

  constructor(setting: TrialSetting, experiment: Experiment, data: DataWatch) {
    this.#setting = setting;
    this.#experiment = experiment;
    this.#data = data;
    this.#checkpoints = new Set(checkpointsOf(setting.trial).map(({ name }) => name));
    this.#application = new Application(setting.system, setting.nodes, setting.credentials);
  }

  async run(): Promise<TrialReport> {
    const { position, script, background, jobs, repeated } = this.#experiment;
    const sent = await this.#runTest();
    if (typeof sent === 'string') return { failure: sent };
    const [first, last] = [sent[0]!, sent.at(-1)!];
    if (script.type === 'watch') {
      const watch = new ActivityWatch(this.#setting, background, this.#data);
      return { watched: await watch.run(() => this.#application.send(first), script.watchMs) };
    }
    if (script.type === 'survey') {
      await this.#application.send(first);
      return { surveyed: await surveyMinutes(this.#setting, script.roles) };
    }
    this.#exchanges.add(position, { request: first });
    const participants = new Participants(this.#setting, this.#experiment, this.#application);
    const runner = new ScriptRunner(participants, this.#data);
    if (jobs === undefined) await this.#setUp();
    if (this.#experiment.hasStackTags) this.#setting.scope.beginStackTags?.();
    await runner.prepare();
    const missingJob = jobs && (await this.#triggerJobs(participants, first));
    if (missingJob !== undefined) return { missingJob };
    const leading = repeated === undefined ? first : this.#exchanges.at(repeated)?.request;
    if (leading === undefined) return { failure: 'the test does not send the webhook in every run' };
    const observation = await this.#observe(runner, [leading, this.#secondOr(last)]);
    return { observation: { ...observation, probeResults: await this.#probe(first, observation.changes) } };
  }

  #secondOr(own: HttpRequest): HttpRequest {
    const { second } = this.#experiment;
    return second !== undefined && 'request' in second ? this.#exchanges.requestOf(second) : own;
  }

  async #setUp(): Promise<void> {
    for (const [index, replay] of this.#experiment.setUp.entries()) {
      // Some requests have been left out, but later ones have the ids of the recording.
      await this.#data.advanceSequences(replay.sequences);
      const request = this.#exchanges.requestOf(replay);
      await this.#note(replay.position, { request, response: await this.#application.send(request) });
      this.#reach(afterSetUp(this.#experiment, index + 1));
    }
  }

  /** Resolves with the index of a job that has not come. */
  async #triggerJobs(participants: Participants, trigger: HttpRequest): Promise<number | undefined> {
    const { position, setUp, jobs, sharesTrigger } = this.#experiment;
    if (jobs![0]!.precedesTrigger) return participants.sendBefore(trigger, async () => {}, [0]);
    const send = (request: HttpRequest, awaited: readonly number[], at?: Position): Promise<number | undefined> =>
      participants.sendBefore(
        request,
        async () => {
          const response = await this.#application.send(request);
          if (at !== undefined) this.#exchanges.add(at, { request, response });
        },
        awaited,
      );
    const missing = await send(trigger, sharesTrigger ? [0, 1] : [0], position);
    if (missing !== undefined || sharesTrigger) return missing;
    for (const replay of setUp) {
      await this.#data.advanceSequences(replay.sequences);
      await send(this.#exchanges.requestOf(replay), [], replay.position);
    }
    return jobs!.length === 1 ? undefined : send(this.#secondOr(trigger), [1]);
  }

  #reach(point: string): void {
    if (this.#checkpoints.has(point)) this.#setting.scope.checkpoint?.();
  }

  async #probe(first: HttpRequest, changes: readonly Change[]): Promise<readonly ProbeResult[]> {
    const results: ProbeResult[] = [];
    for (const { request: recorded = first, bindings, lookups } of this.#experiment.probes ?? []) {
      const addressed = readdressed(recorded, lookups, (lookup) => changedRowOf(lookup, changes).value);
      const request = this.#exchanges.requestOf({ request: addressed, bindings });
      const { kind, status } = this.#application.replyOf(request, await this.#application.send(request));
      const rows = lookups.map((lookup) => changedRowOf(lookup, changes));
      const address = JSON.stringify(rows.map(({ value, isNew }) => isNew || value));
      results.push({ reply: { kind, ...(status !== undefined && { status }) }, address });
      await sleep(followUpMs.quiet);
    }
    return results;
  }

  async #observe(runner: ScriptRunner, requests: readonly HttpRequest[]): Promise<Observation> {
    const { sequenceMove, background } = this.#experiment;
    const readIssued = await moveSequences(this.#data, sequenceMove, this.#setting.test.spec.seed);
    await this.#data.mark();
    const sentMs = Date.now();
    const observed = await runner.run(requests);
    const changes = await this.#data.changes();
    const endMs = sentMs + observed.workedMs + background.pollMs + settlingMs;
    const context = {
      startMs: this.#start.wallMs,
      sentMs,
      endMs,
      delayMs: observed.repliedMs,
      issued: await readIssued(),
    };
    return { ...observed, changes, context };
  }

  /** Resolves with the requests of the experiment that the test makes, without sending them, or with the reason why it did not. */
  #runTest(): Promise<readonly HttpRequest[] | string> {
    const { second } = this.#experiment;
    const awaited = second !== undefined && 'firstResponse' in second ? second : undefined;
    const wanted = awaited === undefined ? [this.#experiment] : [this.#experiment, awaited];
    const kept: HttpRequest[] = [];
    return new Promise((resolve, reject) => {
      const test = new UserTest(this.#setting, async (request, position, client) => {
        this.#reach(beforeRequest(position));
        if (String(position) !== String(wanted[kept.length]?.position)) return this.#pass(request, position, client);
        kept.push(request);
        if (kept.length < wanted.length) return client.respond(awaited?.firstResponse);
        test.stop();
        const areRight = kept.every((each, index) => hasName(each, wanted[index]!.name));
        resolve(areRight ? kept : 'the test does not always send its requests in the same order');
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

  async #pass(request: HttpRequest, position: Position, client: TestClient): Promise<void> {
    const response = await forward(request, client, this.#application);
    if (response === 'open') return;
    await this.#note(position, { request, response });
    client.respond(response);
  }

  async #note(position: Position, exchange: Exchange): Promise<void> {
    this.#exchanges.add(position, exchange);
    await this.#awaitFollowUps();
  }

  /** Work after a reply must precede the next checkpoint, or every run would repeat it. The gates cannot tell it from polls. */
  async #awaitFollowUps(): Promise<void> {
    const { holds } = this.#setting;
    const limitMs = this.#experiment.background.sites.length === 0 ? followUpMs.limit : followUpMs.quiet;
    for (let waitedMs = 0; waitedMs < limitMs; waitedMs += followUpMs.quiet) {
      const { statements } = holds;
      await sleep(followUpMs.quiet);
      if (holds.statements === statements) return;
    }
  }
}
