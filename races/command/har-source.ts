/** Turns `--har` into a source of requests, and checks the file before anything starts. */

import type { PreparedTest } from '../../engine/spec/prepare-test.ts';
import type { DatedInput } from '../../engine/spec/start-time/start-time.ts';
import { SpecError } from '../../harness/diagnostics/bad-input.ts';
import { unknownName } from '../../harness/diagnostics/did-you-mean.ts';
import { displayList, displayText, plural } from '../../history/display.ts';
import { clientRolesOf } from '../../runtime/user-tests/test-urls.ts';
import { originsOf, select } from '../model/har/selection.ts';
import type { HarSource } from '../model/request-source.ts';
import { loadHar } from '../trial/sources/har-file.ts';

type Prepared = PreparedTest<'races'>;

/** Replaces the test's source with its recording. The notice says which requests are used. Throws a BadInput. */
export function withRecording(prepared: Prepared): Prepared & { readonly notice: string; readonly date: DatedInput } {
  const { spec, options } = prepared;
  const file = options.har!;
  const { entries, digest } = loadHar(file);
  const origins = originsOf(entries, file, options.harOrigin);
  const roles = clientRolesOf(spec);
  const unknownRole = Object.values(origins).find((role) => role !== '' && !roles.includes(role));
  if (unknownRole !== undefined) {
    const problem = unknownName('role with clients', unknownRole, roles);
    throw SpecError.unknownName(`${file}: ${problem} (--har-origin ROLE=ORIGIN chooses the role)`);
  }
  const source: HarSource = { kind: 'har', file, digest, origins };
  const selected = select(entries, origins).entries;
  const used = `${selected.length} of the ${plural(entries.length, 'request')} in ${file}`;
  return {
    ...prepared,
    spec: { ...spec, trial: { ...spec.trial!, source } },
    // A replay has no pauses, so with an earlier start the times in its requests would be in the future.
    date: { timeMs: Date.parse(selected.at(-1)?.startedAt ?? ''), subject: `the recording ${file}` },
    notice: displayText(`using ${used}, which were recorded at ${displayList(Object.keys(origins))}`),
  };
}
