/** `record`: starts an application with fresh databases, and saves the requests that it gets as a HAR file. */

import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { readOptions } from '../../engine/options/read-options.ts';
import type { GivenOptions, LibraryOptions } from '../../engine/options/table.ts';
import { type Controls, type Session, splitControls } from '../../engine/progress.ts';
import { perform } from '../../engine/runs/perform.ts';
import { checkWritable } from '../../engine/runs/writable.ts';
import type { PreparedTest } from '../../engine/spec/prepare-test.ts';
import { version } from '../../engine/version.ts';
import { BadInput } from '../../harness/diagnostics/bad-input.ts';
import { RuntimeFailed, TargetFailed } from '../../harness/diagnostics/failures.ts';
import { shellWord } from '../../harness/diagnostics/shell-word.ts';
import { defineScenario } from '../../harness/parts/scenario-workload.ts';
import { undigested } from '../../harness/run/memory-journal.ts';
import type { ScenarioContext } from '../../harness/scenarios/scenario.ts';
import { maskSecrets, registerCommand } from '../../harness/secrets/secrets.ts';
import type { ServerDefinition } from '../../harness/systems/server-definition.ts';
import { displayText } from '../../history/display.ts';
import { startHere } from '../../runtime/os/start-client.ts';
import { runTestCommand } from '../../runtime/user-tests/test-process.ts';
import { clientRolesOf, type TestUrls, variablesOf } from '../../runtime/user-tests/test-urls.ts';
import { formatHar } from '../model/har/write-har.ts';
import { harBytesMax } from '../trial/sources/har-file.ts';
import { prepareTrial } from './prepare-trial.ts';
import { racedTestOf, runsAsProcesses } from './raced-tests.ts';
import { RecordingProxy } from './recording-proxy.ts';

export interface RecordOptions extends LibraryOptions<'record'>, Controls {
  /** The name of a target in the config file, or the result of defineTarget. */
  readonly target: string | ServerDefinition;
  /** Gets the address of each role with clients, once the application is ready. */
  readonly onListening?: ((urls: TestUrls) => void) | undefined;
}

export interface RecordResults {
  /** Undefined if the application got no request. */
  readonly file: string | undefined;
  readonly requests: number;
  /** The requests with a method such as POST. */
  readonly writingRequests: number;
  /** A clause for each reason why the recording may be incomplete. */
  readonly problems: readonly string[];
  /** The command that searches the recording for races. */
  readonly search: string;
}

/** The recording is one op, and an op may last an hour. */
const recordingMsMax = 59 * 60_000;
const drainMsMax = 2000;
/** Leaves room for the fields around the entries. */
const entryBytesMax = harBytesMax - 1024;

/** A recording takes a person's time, so the default name never replaces one. */
function freeFileFor(target: string): string {
  let file = `${target}.har`;
  for (let number = 2; existsSync(file); number++) file = `${target}-${number}.har`;
  return file;
}

/** The file has passwords and cookies. An existing file would keep its permissions, so it is removed first. */
function writePrivately(file: string, content: string): void {
  try {
    rmSync(file, { force: true });
    writeFileSync(file, content, { mode: 0o600, flag: 'wx' });
  } catch (error) {
    throw BadInput.fileAccess(`cannot write ${file} (${(error as NodeJS.ErrnoException).code})`, error);
  }
}

const aborted = (signal: AbortSignal): Promise<undefined> =>
  new Promise((resolve) =>
    signal.aborted ? resolve(undefined) : signal.addEventListener('abort', () => resolve(undefined)),
  );

/** The usual message for a target that needs the simulator suggests `--runtime`, which `record` does not have. */
async function prepareProcesses(input: object): Promise<PreparedTest<'races'>> {
  try {
    return await prepareTrial({ ...input, runtime: 'process' });
  } catch (error) {
    const simulated = await prepareTrial({ ...input, runtime: 'sim' }).catch(() => undefined);
    if (simulated === undefined || runsAsProcesses(simulated)) throw error;
    const { name, standIns = {} } = simulated.test.system as ServerDefinition;
    const obstacle =
      Object.keys(standIns).length > 0
        ? 'it has stand-ins, and would call the real services'
        : 'its plan does not use the ports and the folder of each placement';
    throw BadInput.unsupported(
      `record cannot start ${name} as real processes, because ${obstacle}: record your development server in a browser, and give that file to races --har`,
      error,
    );
  }
}

class RecordSession {
  readonly #given: GivenOptions<'record'>;
  readonly #session: Session;
  readonly #onListening: RecordOptions['onListening'];
  #isListening = false;

  constructor(given: GivenOptions<'record'>, session: Session, onListening: RecordOptions['onListening']) {
    this.#given = given;
    this.#session = session;
    this.#onListening = onListening;
  }

  async run(target: RecordOptions['target']): Promise<RecordResults> {
    const { config, targetOption } = this.#given;
    const { signal, emit } = this.#session;
    let recorded: Promise<RecordResults> | undefined;
    const workload = defineScenario('recording', (context) => {
      recorded = this.#record(context, prepared);
      return recorded.catch(() => {});
    });
    const prepared = await prepareProcesses({ target, workload, config, targetOption });
    const { trial: _, ...spec } = racedTestOf(prepared).spec;
    await emit({ type: 'start', spec });
    // Once the application is ready, the signal ends only the recording, and the run then ends as usual.
    const startUp = new AbortController();
    void aborted(signal).then(() => this.#isListening || startUp.abort(signal.reason));
    const run = await perform(spec, prepared.registry, undigested, startUp.signal).catch((error) => {
      const isOfTarget = error instanceof RuntimeFailed || error instanceof TargetFailed;
      throw isOfTarget && !this.#isListening ? BadInput.unavailable(error.message, error) : error;
    });
    const { checkers } = run.results;
    startUp.signal.throwIfAborted();
    const exit = checkers.nodes?.valid === false ? [String(checkers.nodes.reason)] : [];
    if (recorded === undefined) throw BadInput.unavailable(`${spec.target} did not start: ${exit}`);
    const results = await recorded;
    return { ...results, problems: [...results.problems, ...exit] };
  }

  /** Saves the file before the nodes stop, so that a second Ctrl-C does not lose it. */
  async #record({ url, signal }: ScenarioContext, { spec, test }: PreparedTest<'races'>): Promise<RecordResults> {
    const { port = 0, har } = this.#given;
    const proxy = new RecordingProxy(entryBytesMax, signal);
    const urls = new Map<string, string>();
    for (const role of clientRolesOf(spec))
      urls.set(role, await proxy.serve(role, url(role), urls.size === 0 ? port : 0));
    this.#isListening = true;
    this.#onListening?.(urls);
    const databases = Object.keys((test.system as ServerDefinition).databases ?? {});
    const allUrls = new Map([...urls, ...databases.map((name) => [name, url(name)] as const)]);
    const problem = await Promise.race([
      aborted(this.#session.signal),
      proxy.ended,
      sleep(recordingMsMax, 'the recording has reached its limit of 59 minutes', { signal }).catch(() => undefined),
      this.#runCommand(allUrls, signal),
    ]);
    await Promise.race([proxy.drain(), sleep(drainMsMax, undefined, { ref: false })]);
    const { entries, writingRequests } = proxy;
    const file = har ?? freeFileFor(spec.target);
    if (entries.length > 0) writePrivately(file, formatHar(entries, version));
    return {
      file: entries.length > 0 ? file : undefined,
      requests: entries.length,
      writingRequests,
      problems: problem === undefined ? [] : [problem],
      search: this.#searchCommandOf(spec.target, file),
    };
  }

  /** Resolves with a clause if the command fails, and never if there is none. */
  async #runCommand(urls: TestUrls, signal: AbortSignal): Promise<string | undefined> {
    const { test: command } = this.#given;
    if (command === undefined) return new Promise(() => {});
    const log = (line: string): void =>
      void this.#session.emit({ type: 'notice', message: displayText(maskSecrets(line)) });
    const { code, how } = await runTestCommand(command, variablesOf(urls), { startClient: startHere, signal, log });
    return code === 0 ? undefined : `the command ${how}`;
  }

  #searchCommandOf(target: string, har: string): string {
    const { config, targetOption } = this.#given;
    const options = Object.entries({ har, config, 'target-option': targetOption && maskSecrets(targetOption) });
    const flags = options.flatMap(([name, value]) => (value === undefined ? [] : `--${name} ${shellWord(value)}`));
    return ['ftest races', shellWord(target), ...flags].join(' ');
  }
}

/** Records until the signal aborts, or until the command of the option `test` ends. Throws a BadInput for invalid input. */
export function record(input: RecordOptions): Promise<RecordResults> {
  const [session, { target, onListening, ...fields }] = splitControls(input);
  const given = readOptions('record', fields, ['target']);
  checkWritable('--har', given.har ?? freeFileFor('recording'));
  if (given.test === '') throw BadInput.missingValue('--test needs a command');
  registerCommand(given.test ?? '');
  return new RecordSession(given, session, onListening).run(target);
}
