/** The file that keeps a test's failure. It names places by function and line, so that it also applies to a later build. */
import { formatFinding, readFinding } from '../../engine/searches/finding-file.ts';
import type { CodePlace } from '../../harness/recording/code-places.ts';
import { maskSecrets } from '../../harness/secrets/secrets.ts';
import type { YamlValue } from '../../harness/support/yaml-file.ts';
import type { SuiteFinding } from '../model/results.ts';
import { delayKinds, type Stall, type TestId, type Visit } from '../model/test-run.ts';

const formatVersion = 1;
const hourMs = 3_600_000;

export interface KeptFailure extends Pick<SuiteFinding, 'variation' | 'settings' | 'digest'> {
  readonly suite: string;
  readonly test: TestId;
  /** The hash of the test's program. */
  readonly build: string;
}

export function formatSuiteFinding(kept: KeptFailure, headline: string): string {
  const { suite, test, build, variation, settings, digest } = kept;
  const { dayMs, ...otherSettings } = settings;
  const content = {
    version: formatVersion,
    suite: maskSecrets(suite),
    program: test.program,
    ...(test.name !== '' && { test: test.name }),
    seed: variation.seed,
    stalls: variation.stalls.map(({ place, until, ...visits }) => ({
      ...place,
      ...visits,
      ...(until && { until: { ...until.place, skip: until.skip } }),
    })),
    delays: variation.delays,
    day: new Date(dayMs).toISOString().slice(0, 10),
    ...otherSettings,
    build,
    digest,
  };
  return formatFinding(content, headline);
}

function readMs(value: YamlValue): number {
  const ms = Number(value.word());
  return ms >= 0 && ms <= hourMs ? ms : value.refuse(`expected milliseconds from 0 to ${hourMs}, got ${value.word()}`);
}

const placeFields = ['function', 'file', 'line', 'position'] as const;

function readPlace(fields: Readonly<Record<(typeof placeFields)[number], YamlValue>>): CodePlace {
  const source = !fields.file.isAbsent && { file: fields.file.text(), line: fields.line.count() };
  return { function: fields.function.text(), ...source, position: fields.position.text() };
}

function readVisit(value: YamlValue): Visit {
  const fields = value.fields([...placeFields, 'skip']);
  return { place: readPlace(fields), skip: fields.skip.count() };
}

function readStall(value: YamlValue): Stall {
  const fields = value.fields([...placeFields, 'afterMs', 'until', 'skip', 'count', 'timeMs']);
  const isFirstVisit = fields.afterMs.isAbsent && fields.skip.count() === 0 && fields.count.count() === 1;
  if (!fields.until.isAbsent && !isFirstVisit)
    fields.until.refuse('until chooses the visit that stalls: write skip: 0 and count: 1, and remove afterMs');
  return {
    place: readPlace(fields),
    ...(!fields.afterMs.isAbsent && { afterMs: readMs(fields.afterMs) }),
    ...(!fields.until.isAbsent && { until: readVisit(fields.until) }),
    skip: fields.skip.count(),
    count: fields.count.count(),
    timeMs: readMs(fields.timeMs),
  };
}

/** Throws a BadInput that names the line. */
export function readSuiteFinding(path: string): KeptFailure {
  const root = readFinding(path, formatVersion);
  const fields = root.fields([
    ...(['version', 'suite', 'program', 'test', 'seed', 'stalls', 'delays'] as const),
    ...(['day', 'limitMs', 'callsMax', 'inheritsEnvironment', 'yieldAt', 'build', 'digest'] as const),
  ]);
  const dayMs = Date.parse(fields.day.asWritten());
  if (Number.isNaN(dayMs)) fields.day.refuse('day must be a date, such as 2027-01-31');
  const delays = Object.entries(fields.delays.fields(delayKinds)).filter(([, value]) => !value.isAbsent);
  return {
    suite: fields.suite.text(),
    test: { program: fields.program.asWritten(), name: fields.test.isAbsent ? '' : fields.test.asWritten() },
    build: fields.build.asWritten(),
    digest: fields.digest.asWritten(),
    variation: {
      seed: fields.seed.count(),
      stalls: fields.stalls.items().map(readStall),
      delays: Object.fromEntries(delays.map(([kind, value]) => [kind, readMs(value)])),
    },
    settings: {
      dayMs,
      limitMs: readMs(fields.limitMs),
      callsMax: fields.callsMax.count(),
      ...(!fields.inheritsEnvironment.isAbsent && {
        inheritsEnvironment: fields.inheritsEnvironment.oneOf([true, false]),
      }),
      ...(!fields.yieldAt.isAbsent && { yieldAt: fields.yieldAt.items().map((item) => item.asWritten()) }),
    },
  };
}
