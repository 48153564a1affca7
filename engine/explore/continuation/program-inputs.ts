/** Collects the files that the tested program uses, so that the next search can see whether it has changed. */

import { readdirSync } from 'node:fs';
import { join, resolve } from 'node:path';
import type { Job, JobReport } from '../../../explore/runs/job.ts';
import { specOptions } from '../../../harness/options/spec-options.ts';
import type { Test } from '../../../harness/parts/test.ts';
import type { RunInput } from '../../../harness/results/execution.ts';
import { hasFaults } from '../../../harness/spec/spec.ts';
import { orUndefined } from '../../../harness/support/or-undefined.ts';
import { InputRecorder } from '../../../runtime/sim/hosting/run-inputs.ts';

type Subject = Pick<Test, 'spec' | 'system'>;

const inputsMax = 50_000;

/** It changes with every library that is installed, and those that the program loads are inputs themselves. */
const libraryIndex = '/etc/ld.so.cache';

/** Only simulated programs are observed, so the files that the command or the target names count too. */
function namedFilesOf({ spec, system }: Subject): readonly string[] {
  const { programDir, compose, audit } = specOptions(spec);
  const programs = programDir && orUndefined(() => readdirSync(programDir).map((name) => join(programDir, name)));
  const ofTarget = system.kind === 'server' ? [system.inputFiles, system.stack?.compose] : [];
  return [spec.config, spec.program?.bin, compose, audit, programs, ...ofTarget].flatMap((paths) => paths || []);
}

export class ProgramInputs {
  /** By their absolute paths. */
  readonly #inputs: Map<string, RunInput>;
  readonly #observedKinds = new Set<string>();

  constructor(subject: Subject, known: readonly RunInput[]) {
    this.#inputs = new Map(known.map((input) => [resolve(input.path), input]));
    this.#add(namedFilesOf(subject).map((path) => ({ path })));
  }

  get all(): readonly RunInput[] {
    return [...this.#inputs.values()];
  }

  /** Recording costs time, so only the first runs of each workload that boot by themselves do it: one with faults, and one without. */
  adjust(job: Job): Job {
    const { spec } = job;
    const kind = `${spec.workload} ${hasFaults(spec)}`;
    if (specOptions(spec).bootSeed !== undefined || this.#observedKinds.has(kind)) return job;
    this.#observedKinds.add(kind);
    return { ...job, recordsInputs: true };
  }

  record(_: Job, { inputs = [], lines }: JobReport): void {
    this.#add([...inputs, ...Object.keys(lines).map((path) => ({ path }))]);
  }

  /** Reads the files again, because the next search compares them on this machine, and a queue's worker may be on another. */
  #add(used: readonly Omit<RunInput, 'state'>[]): void {
    const recorder = new InputRecorder();
    const added = used
      .filter(({ path }) => path !== libraryIndex && !this.#inputs.has(resolve(path)))
      .slice(0, inputsMax - this.#inputs.size);
    for (const { path, isListed } of added) recorder.add(path, isListed ? 'listed' : 'tested');
    for (const input of recorder.finish([])) this.#inputs.set(resolve(input.path), input);
  }
}
