/** `explore --continue`: loads the corpus of earlier searches, and stores it again with what this search adds. */

import { dirname } from 'node:path';
import { type FailedRun, isSameRun, keptRunsOf } from '../../../explore/continuation/failed-runs.ts';
import { fromTable, type ObjectTable, toTable } from '../../../explore/continuation/object-table.ts';
import type { SavedSearch } from '../../../explore/continuation/saved-search.ts';
import type { RealSpace } from '../../../explore/space/real-settings.ts';
import type { SearchSpace } from '../../../explore/space/settings.ts';
import type { RunInput } from '../../../harness/results/execution.ts';
import type { TestSpec } from '../../../harness/spec/spec.ts';
import { orUndefined } from '../../../harness/support/or-undefined.ts';
import { displayList, displayText, plural } from '../../../history/display.ts';
import { changedInputsOf } from '../../../runtime/sim/hosting/run-inputs.ts';
import { projectHash } from '../../../targets/real/databases/inputs.ts';
import { imageDigestsIn } from '../../inputs/test-images.ts';
import type { Session } from '../../progress.ts';
import { checkStore } from '../../runs/writable.ts';
import type { AddedOptions } from '../../simulator/restarts.ts';
import type { PreparedTest } from '../../spec/prepare-test.ts';
import type { CorpusSummary } from '../explore-results.ts';
import type { Search } from '../search.ts';
import { CorpusFile, corpusMiBMax } from './corpus-file.ts';
import {
  corpusNameOf,
  type Digests,
  derivedOptionsOf,
  differingParts,
  digestsOf,
  partsOfSpace,
  withDerivedOptions,
} from './corpus-identity.ts';
import { Placeholders } from './placeholders.ts';
import { ProgramInputs } from './program-inputs.ts';

interface Content {
  readonly space: Digests;
  /** The tested program, apart from its `inputs`. */
  readonly program: Digests;
  readonly inputs: readonly RunInput[];
  readonly addedOptions: AddedOptions;
  readonly search: ObjectTable;
}

export type StoredCorpus = CorpusFile<Content>;

const saveEveryMs = 60_000;
const changesNamedMax = 3;

export const storedCorpusOf = (prepared: PreparedTest<'explore'>): StoredCorpus =>
  new CorpusFile(prepared.options.store, corpusNameOf(prepared));

const withPaths = (inputs: readonly RunInput[], convert: (path: string) => string): readonly RunInput[] =>
  inputs.map((input) => ({ ...input, path: convert(input.path) }));

/** Returns the options that an earlier search of the same program turned out to need. Its runs repeat only with them. */
export function neededOptionsOf(file: StoredCorpus, prepared: PreparedTest<'explore'>): AddedOptions | undefined {
  const { content } = file.read();
  if (content === undefined || Object.keys(content.addedOptions).length === 0) return undefined;
  const placeholders = new Placeholders(prepared.spec);
  const { images } = digestsOf({ images: imageDigestsIn(prepared.test.system) }, placeholders);
  const isSame =
    images === content.program.images && changedInputsOf(withPaths(content.inputs, placeholders.fill)).length === 0;
  return isSame ? { ...content.addedOptions, ...addedOptionsOf(prepared) } : undefined;
}

const addedOptionsOf = ({ given: { supervised, yieldAt } }: PreparedTest<'explore'>): AddedOptions => ({
  ...(supervised && { supervised }),
  ...(yieldAt && { yieldAt }),
});

function partsOfProgram({ spec, test, isLocal }: PreparedTest<'explore'>, skippedWorkloads: readonly string[]): object {
  const isObserved = spec.simulator !== undefined;
  const isCustom = isLocal || (spec.config ?? spec.program) !== undefined;
  return {
    images: imageDigestsIn(test.system),
    'usable workloads': skippedWorkloads,
    ...Object.fromEntries(derivedOptionsOf(spec).map(([flag, value]) => [`--${flag}`, value])),
    ...(isObserved && { 'Node.js version': process.versions.node, processor: process.arch }),
    ...(!isObserved && isCustom && { "the project's source files": orUndefined(projectHash) }),
  };
}

/** Keeps the settings and the failed runs, which are worth trying on any version of a program. */
function forChangedProgram(saved: SavedSearch, base: TestSpec, skippedWorkloads: readonly string[]): SavedSearch {
  const usable = saved.settings.filter(({ workload }) => !skippedWorkloads.includes(workload));
  return {
    ...saved,
    settings: usable.map((spec) => withDerivedOptions(spec, base)),
    failedRuns: saved.failedRuns.map(({ spec, situation }) => ({ spec: withDerivedOptions(spec, base), situation })),
    ofProgram: undefined,
  };
}

export class Continuation {
  /** Undefined if the search starts afresh. */
  readonly earlier: SavedSearch | undefined;
  readonly inputs: ProgramInputs;
  readonly #file: StoredCorpus;
  readonly #session: Session;
  readonly #isQuiet: boolean;
  readonly #placeholders: Placeholders;
  readonly #identity: Pick<Content, 'space' | 'program' | 'addedOptions'>;
  #changes: readonly string[] = [];
  #whySetAside: string | undefined;
  /** The failed runs of searches that use the file at the same time. */
  #failedElsewhere: readonly FailedRun[] = [];
  #savedAtMs = performance.now();
  #isStored = false;

  /** @param space It includes the skipped workloads. */
  constructor(
    file: StoredCorpus,
    prepared: PreparedTest<'explore'>,
    space: SearchSpace | RealSpace,
    skippedWorkloads: readonly string[],
    session: Session,
  ) {
    const { spec, options } = prepared;
    const placeholders = new Placeholders(spec);
    checkStore(dirname(file.path));
    file.removePartialFiles();
    this.#file = file;
    this.#session = session;
    this.#isQuiet = options.quiet === true;
    this.#placeholders = placeholders;
    this.#identity = {
      space: digestsOf(partsOfSpace(space), placeholders),
      program: digestsOf(partsOfProgram(prepared, skippedWorkloads), placeholders),
      addedOptions: addedOptionsOf(prepared),
    };
    const content = this.#readOrSetAside();
    const inputs = withPaths(content?.inputs ?? [], placeholders.fill);
    if (content !== undefined) {
      const paths = changedInputsOf(inputs).map(({ path }) => path);
      this.#noteChanges([...paths, ...differingParts(content.program, this.#identity.program)]);
      const saved = fromTable<SavedSearch>(content.search, placeholders.fill);
      this.earlier = this.#changes.length === 0 ? saved : forChangedProgram(saved, spec, skippedWorkloads);
    }
    this.inputs = new ProgramInputs({ spec, system: prepared.test.system }, this.#changes.length === 0 ? inputs : []);
  }

  afterRound(search: Search): void {
    if (this.#changes.length === 0 && search.exploration.repetitions.showChange)
      this.#noteChanges(['a violation does not recur']);
    if (performance.now() - this.#savedAtMs >= saveEveryMs) this.save(search);
  }

  /** A failure to write only causes a warning, because the search's result still holds. */
  save({ exploration, failedRuns }: Search): void {
    this.#adoptFailedRuns();
    const saved = exploration.save([...failedRuns, ...this.#failedElsewhere]);
    try {
      this.#isStored = this.#write(saved);
      if (!this.#isStored) {
        this.#warn(`the corpus exceeds ${corpusMiBMax} MiB, so the next search gets only its settings and failed runs`);
        this.#isStored = this.#write({ ...saved, ofProgram: undefined });
      }
    } catch (error) {
      const { code } = error as NodeJS.ErrnoException;
      if (code === undefined) throw error;
      this.#isStored = false;
      this.#warn(`cannot write ${this.#file.path} (${code}), so the next search cannot continue from this one`);
    }
    this.#savedAtMs = performance.now();
  }

  summaryOf({ exploration: { repetitions } }: Search): CorpusSummary {
    return {
      file: this.#file.path,
      isStored: this.#isStored,
      earlierSearches: this.earlier?.searches ?? 0,
      earlierRuns: this.earlier?.runs ?? 0,
      earlierFailures: this.earlier?.failedRuns.length ?? 0,
      passingFailures: repetitions.runsThat('passed').length,
      ...(this.#changes.length > 0 && { programChanges: this.#changes }),
      ...(this.#whySetAside && { whySetAside: this.#whySetAside }),
    };
  }

  #readOrSetAside(): Content | undefined {
    const { content, problem } = this.#file.read();
    const parts = content === undefined ? [] : differingParts(content.space, this.#identity.space);
    if (problem === undefined && parts.length === 0) return content;
    this.#whySetAside = `${this.#file.path} ${problem ?? `is outdated (the search now has other ${displayList(parts)})`}`;
    const newPath = this.#file.setAside();
    this.#notify(
      `${this.#whySetAside}, so this search starts afresh${newPath ? `; the file was set aside as ${newPath}` : ''}`,
    );
    return undefined;
  }

  #noteChanges(changes: readonly string[]): void {
    if (changes.length === 0) return;
    this.#changes = changes;
    const others = changes.length - changesNamedMax;
    const names = [...changes.slice(0, changesNamedMax), ...(others > 0 ? [plural(others, 'other change')] : [])];
    this.#notify(
      `the tested program has changed (${displayList(names)}), so this search keeps only the settings and failed runs of its corpus`,
    );
  }

  /** The last search to write replaces the progress of the others, but must not lose their findings. */
  #adoptFailedRuns(): void {
    const { content } = this.#file.isReplaced ? this.#file.read() : {};
    if (content === undefined || differingParts(content.space, this.#identity.space).length > 0) return;
    const { failedRuns } = fromTable<SavedSearch>(content.search, this.#placeholders.fill);
    const added = failedRuns.filter((run) => !this.earlier?.failedRuns.some((known) => isSameRun(run, known)));
    this.#failedElsewhere = keptRunsOf([...this.#failedElsewhere, ...added]);
  }

  #write(saved: SavedSearch): boolean {
    const { insert } = this.#placeholders;
    return this.#file.write({
      ...this.#identity,
      inputs: withPaths(this.inputs.all, insert),
      search: toTable(saved, insert),
    });
  }

  #notify(message: string): void {
    if (!this.#isQuiet) this.#session.emit({ type: 'notice', message: displayText(message) });
  }

  #warn(message: string): void {
    this.#session.emit({ type: 'warning', message });
  }
}
