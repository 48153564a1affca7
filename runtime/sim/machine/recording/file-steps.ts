import { type Disk, type DiskObserver, FileError } from '../../../disk/disk.ts';
import type { OpenStep } from '../../../protocols/conversation.ts';
import type { Incarnation } from '../incarnation.ts';
import type { FileCallText } from './file-names.ts';
import type { StepRecorder } from './step-recorder.ts';

/** The steps since the last power failure that changed a disk. */
class Changes implements DiskObserver {
  /** The changes of the call that is running. */
  readonly latest: (() => boolean)[] = [];
  readonly recorded: { readonly step: OpenStep; readonly tests: readonly (() => boolean)[] }[] = [];

  static of(disk: Disk): Changes {
    disk.observer ??= new Changes();
    return disk.observer as Changes;
  }

  changed(isDurable: () => boolean): void {
    this.latest.push(isDurable);
  }

  beforePowerFailure(): void {
    for (const { step, tests } of this.recorded.splice(0)) step.isLost = !tests.every((isDurable) => isDurable());
  }
}

interface FileStep extends FileCallText {
  /** The text of the written bytes. */
  readonly data?: string | undefined;
  readonly outcome?: string;
}

/** Performs a call, and records it unless `describe` returns undefined. */
export function recordFileStep<Result>(
  recorder: StepRecorder,
  program: Incarnation,
  disk: Disk,
  perform: () => Result,
  describe: (result: Result | undefined, hasChanged: boolean) => FileStep | undefined,
): Result {
  const changes = Changes.of(disk);
  const add = (result: Result | undefined, error?: string): void => {
    const tests = changes.latest.splice(0);
    const described = describe(result, tests.length > 0);
    if (described === undefined) return;
    const { spellings, data, outcome = error } = described;
    const text = data === undefined ? described.text : `${described.text}: ${data}`;
    const response = outcome === undefined ? undefined : { text: outcome, sentNs: recorder.timeOf(program) };
    changes.recorded.push({
      step: recorder.add(program, {
        kind: 'file',
        text,
        ...(spellings.length > 0 && { spellings }),
        ...(response && { response }),
      }),
      tests,
    });
  };
  try {
    const result = perform();
    add(result);
    return result;
  } catch (error) {
    if (error instanceof FileError) add(undefined, error.code);
    throw error;
  }
}
