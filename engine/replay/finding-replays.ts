/** Hands each finding file of a replay to the kind of search that has written it. */

import { allFindingKinds } from '../search-kinds.ts';
import { kindOfFinding } from '../searches/finding-file.ts';
import type { FindingKind, ReplayFinding, ReplayRequest } from '../searches/search-kind.ts';

type Replays = ReadonlyMap<string, ReplayFinding>;

export interface KindToReplay {
  readonly kind: FindingKind;
  readonly request: ReplayRequest;
}

/** Loads the kinds that the files or the options need. Throws a BadInput if an option does not apply. */
export async function loadKinds(
  files: readonly string[],
  shared: Omit<ReplayRequest, 'files' | 'allFiles'>,
): Promise<readonly KindToReplay[]> {
  const kindsOfFiles = files.map(kindOfFinding);
  const loaded: KindToReplay[] = [];
  for (const registered of allFindingKinds) {
    const own = files.filter((_, index) => kindsOfFiles[index] === registered);
    if (own.length === 0 && shared.options[registered.replayOption] === undefined) continue;
    const kind = await registered.load();
    const request = { ...shared, files: own, allFiles: files.length };
    kind.checkReplay(request);
    loaded.push({ kind, request });
  }
  return loaded;
}

/** Gives `work` the function that replays each finding file, while all kinds are prepared. */
export function withReplays<Result>(
  [first, ...others]: readonly KindToReplay[],
  work: (replays: Replays) => Promise<Result>,
): Promise<Result> {
  if (first === undefined) return work(new Map());
  const { kind, request } = first;
  return kind.withReplays(request, (replay) =>
    withReplays(others, (replays) =>
      work(new Map([...replays, ...request.files.map((file) => [file, replay] as const)])),
    ),
  );
}
