import { optionsOf } from '../results/results.ts';
import { writeSchedule } from '../schedule/schedule-file.ts';
import { maskOutput } from '../secrets/secrets.ts';
import { maskedSpec } from '../secrets/spec-secrets.ts';
import type { TestSpec } from '../spec/spec.ts';

/** Serializes a test as a schedule file, omitting default options. Secrets are masked, except in ops. */
export function scheduleOf(unmasked: TestSpec, comment?: string): string {
  const spec = maskedSpec(unmasked);
  const options = optionsOf(spec).filter(([name]) => name !== 'schedule');
  return writeSchedule({
    test: [spec.program === undefined ? ['target', spec.target] : ['bin', spec.program.bin], ...options],
    args: spec.program?.args,
    ...spec.schedule,
    ...(comment === undefined ? {} : { comment: maskOutput(comment) }),
  });
}
