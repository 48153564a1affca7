/** Replays a finding of `races`: records its test again, and tests only its pair of requests. */

import type { GivenOptions } from '../../engine/options/table.ts';
import type { Session } from '../../engine/progress.ts';
import type { ReplayedSchedule } from '../../engine/searches/replayed-file.ts';
import type { Parts } from '../../engine/spec/parts.ts';
import { SpecError } from '../../harness/diagnostics/bad-input.ts';
import { shellWord } from '../../harness/diagnostics/shell-word.ts';
import { registerCommand } from '../../harness/secrets/secrets.ts';
import { displayText } from '../../history/display.ts';
import { isJobName } from '../model/names.ts';
import { describeFailedReplays } from '../report/failed-replays.ts';
import { defaultAcceptedFile, readAccepted } from './accepted-file.ts';
import { replayCommandOf } from './conclude-search.ts';
import { readFindingFile } from './finding-file.ts';
import { recheckSettings, verdictOfRecheck } from './recheck.ts';
import { searchRaces } from './search.ts';

/** Throws a BadInput if the file or its test is invalid. */
export async function replayRace(
  file: string,
  { config, runtime, forMs, test: givenTest, harvest: givenHarvest }: GivenOptions<'replay'>,
  parts: Parts,
  session: Session,
): Promise<ReplayedSchedule> {
  const kept = readFindingFile(file);
  const { options } = kept;
  if (kept.race.requests.some(isJobName) && (runtime ?? 'sim') !== 'sim')
    throw SpecError.unsupported(`a finding with a job needs the simulator's virtual time: remove --runtime ${runtime}`);
  const test = commandFor('test', options.test, givenTest);
  const harvest = commandFor('harvest', options.harvest, givenHarvest);
  const { acceptedFile } = options;
  const accepted = readAccepted(acceptedFile ?? defaultAcceptedFile, kept.target, acceptedFile !== undefined);
  const input = {
    ...options,
    target: parts.target ?? kept.target,
    workload: options.workload && (parts.workload ?? options.workload),
    config: config ?? options.config,
    runtime: runtime ?? options.runtime,
    supervised: (runtime ?? 'sim') === 'sim' ? options.supervised : undefined,
    yieldAt: (runtime ?? 'sim') === 'sim' ? options.yieldAt : undefined,
    startTime: undefined,
    storedStartTime: options.startTime,
    imageArchive: (runtime ?? 'sim') === 'sim' ? options.imageArchive : undefined,
    test,
    harvest,
    forMs,
  };
  session.emit({ type: 'notice', message: displayText(`recording the test of ${file} again`) });
  const { tests } = kept.race;
  // A harvest may take minutes, and `replay` shows only notices.
  const emit: Session['emit'] = (event) =>
    session.emit(
      harvest !== undefined && event.type === 'runtime' ? { type: 'notice', message: event.message } : event,
    );
  const searchWith = (skipsOthers: boolean) =>
    searchRaces(
      input,
      { ...recheckSettings(kept, accepted), selection: tests && { tests, skipsOthers } },
      { ...session, emit },
    );
  let search = await searchWith(true);
  // Without the tests before it, a request may take another path, on which it passes without any fix.
  const mayTakeOtherPath = search.findings.length === 0 && !search.pairs.some(({ hasStoredHold }) => hasStoredHold);
  if (tests !== undefined && mayTakeOtherPath && !session.signal.aborted) search = await searchWith(false);
  for (const message of search.warnings) session.emit({ type: 'warning', message });
  for (const { text } of describeFailedReplays(search.failedReplays))
    session.emit({ type: 'warning', message: displayText(`Not replayed: ${text}`) });
  const recheck = verdictOfRecheck(kept, search);
  const { race } = recheck;
  if (race === undefined) session.signal.throwIfAborted();
  return {
    file,
    ...recheck,
    runs: search.counts.runs,
    violation:
      race === undefined ? null : { checker: 'races', kind: race.kind, reason: race.headline, isVisible: true },
    reproduce: replayCommandOf(file, { config, runtime, test, harvest }),
  };
}

/** The file may come from someone else, so its test command runs only if the caller gives it again. */
function commandFor(flag: string, stored: string | undefined, given: string | undefined): string | undefined {
  if (stored === undefined) return undefined;
  if (given === undefined) {
    throw SpecError.missingValue(
      `the finding has a test command, which runs only if you give it: add --${flag} ${shellWord(stored)}`,
    );
  }
  registerCommand(given);
  return given;
}
