import { existsSync, readFileSync } from 'node:fs';
import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { numRuns } from '../../dev/testing/cases.ts';
import { hasRecorded, recordedPath } from '../../dev/testing/outside.ts';
import {
  anomalyNames,
  canonicalModel,
  friendlyModel,
  impossibleModels,
  modelNames,
  prohibitedAnomalies,
} from './consistency-models.ts';
import { isElleModel } from './testing/elle-models.ts';

const chains: readonly (readonly string[])[] = [
  ['read-uncommitted', 'read-committed', 'cursor-stability', 'repeatable-read', 'serializable', 'strict-serializable'],
  [
    'read-committed',
    'monotonic-view',
    'consistent-view',
    'forward-consistent-view',
    'snapshot-isolation',
    'serializable',
  ],
  ['read-committed', 'read-atomic', 'update-atomic', 'snapshot-isolation'],
  ['snapshot-isolation', 'strong-session-snapshot-isolation', 'strong-snapshot-isolation', 'strict-serializable'],
  ['serializable', 'strong-session-serializable', 'strict-serializable'],
  ['read-uncommitted', 'strong-session-read-uncommitted', 'strong-read-uncommitted', 'strong-read-committed'],
  ['read-committed', 'strong-session-read-committed', 'strong-read-committed', 'strong-snapshot-isolation'],
  ['forward-consistent-view', 'update-serializable', 'serializable'],
];

function prohibitsAtLeast(model: string, weaker: string): boolean {
  const prohibited = new Set(prohibitedAnomalies(model));
  return prohibitedAnomalies(weaker).every((anomaly) => prohibited.has(anomaly));
}

const isAbove = (model: string, other: string): boolean =>
  chains.some((chain) => chain.includes(model) && chain.indexOf(model) > chain.indexOf(other) && chain.includes(other));

const all = (anomalies: readonly string[]): string[] => {
  const { not, alsoNot } = impossibleModels(anomalies);
  return [...not, ...alsoNot].sort();
};

/** Like `impossibleModels`, restricted to the models that Elle also has. */
function ruledOut(anomalies: readonly string[]) {
  const { not, alsoNot } = impossibleModels(anomalies);
  return { not, alsoNot: alsoNot.filter(isElleModel) };
}

describe('names', () => {
  test('resolve to one canonical name per model', () => {
    for (const name of ['serializable', 'conflict-serializable', 'PL-3']) expect(canonicalModel(name)).toBe('PL-3');
    for (const name of ['strict-serializable', 'strong-serializable']) expect(canonicalModel(name)).toBe('PL-SS');
    expect(canonicalModel('strong-session-snapshot-isolation')).toBe('strong-session-snapshot-isolation');
    expect(canonicalModel('read-your-writes')).toBe('read-your-writes');
  });

  test('resolve to undefined if unknown, including Object.prototype keys', () => {
    for (const name of ['', 'serialisable', 'toString', '__proto__']) expect(canonicalModel(name)).toBeUndefined();
    expect(() => prohibitedAnomalies('constructor')).toThrow(RangeError);
    expect(() => prohibitedAnomalies('constructor')).toThrow('"constructor"');
  });

  test('are displayed as in Elle', () => {
    expect(friendlyModel('PL-3')).toBe('serializable');
    expect(friendlyModel('strict-serializable')).toBe('strong-serializable');
    expect(friendlyModel('prefix')).toBe('prefix');
  });

  test('match the number of models in Elle', () => {
    const canonical = new Set(modelNames.map(canonicalModel));
    expect(canonical).not.toContain(undefined);
    expect([modelNames.filter(isElleModel).length, [...canonical].filter((name) => isElleModel(name!)).length]).toEqual(
      [54, 36],
    );
  });

  test('of unknown anomalies are rejected', () => {
    expect(() => impossibleModels(['G1a', 'G1d'])).toThrow('"G1d"');
  });
});

// From Elle's consistency_model_test.clj, plus the later strong variants of read committed and read uncommitted.
describe('ruling out models', () => {
  test('no findings rule out nothing', () => {
    expect(impossibleModels([])).toEqual({ not: [], alsoNot: [] });
    expect(impossibleModels(['cycle-search-timeout', 'empty-transaction-graph'])).toEqual({ not: [], alsoNot: [] });
  });

  test('G-single rules out consistent-view and above', () => {
    expect(impossibleModels(['G-single'])).toEqual({
      not: ['consistent-view'],
      alsoNot: [
        'forward-consistent-view',
        'serializable',
        'snapshot-isolation',
        'strong-serializable',
        'strong-session-serializable',
        'strong-session-snapshot-isolation',
        'strong-snapshot-isolation',
        'update-serializable',
      ],
    });
  });

  test('internal rules out read-atomic and above, and G2 adds nothing', () => {
    const expected = {
      not: ['read-atomic'],
      alsoNot: [
        'causal-cerone',
        'parallel-snapshot-isolation',
        'prefix',
        'serializable',
        'snapshot-isolation',
        'strong-serializable',
        'strong-session-serializable',
        'strong-session-snapshot-isolation',
        'strong-snapshot-isolation',
        'update-atomic',
      ],
    };
    expect(ruledOut(['internal'])).toEqual(expected);
    expect(ruledOut(['internal', 'G2'])).toEqual(expected);
  });

  test('read-committed prohibits G0, G1, and the anomalies that imply them', () => {
    const prohibited = prohibitedAnomalies('read-committed').filter((name) => !name.endsWith('-cycle-exists'));
    expect(prohibited).toEqual([
      'G0',
      'G1',
      'G1a',
      'G1b',
      'G1c',
      'cyclic-versions',
      'dirty-update',
      'duplicate-elements',
      'future-read',
      'garbage-read',
      'incompatible-order',
      'predicate-mismatch',
    ]);
  });

  test('a garbage read rules out the same models as an aborted read', () => {
    expect(impossibleModels(['garbage-read'])).toEqual(impossibleModels(['G1a']));
    expect(impossibleModels(['garbage-read']).not).toEqual(['read-committed']);
    expect(all(['garbage-read'])).not.toContain('read-uncommitted');
  });

  test('a version cycle rules out only models that guarantee all of its edges', () => {
    expect(impossibleModels(['cyclic-versions']).not).toEqual(['read-uncommitted']);
    expect(impossibleModels(['cyclic-versions-process']).not).toEqual(['strong-session-read-uncommitted']);
    expect(impossibleModels(['cyclic-versions-realtime']).not).toEqual(['strong-read-uncommitted']);
    expect(all(['cyclic-versions-realtime'])).not.toContain('serializable');
  });
});

interface Line {
  readonly file: string;
  readonly model: string;
  readonly options: unknown;
  readonly 'anomaly-types': readonly string[];
  readonly not: readonly string[];
  readonly 'also-not': readonly string[];
  readonly error: string | null;
}

const recorded = recordedPath('histories/elle/verdicts.jsonl');

describe.runIf(hasRecorded)("Elle's verdicts on recorded histories", () => {
  const lines = existsSync(recorded)
    ? readFileSync(recorded, 'utf8')
        .trimEnd()
        .split('\n')
        .map((line) => JSON.parse(line) as Line)
        .filter((line) => line.error === null)
    : [];

  test('follow from the anomalies that they list', () => {
    expect(lines).toHaveLength(1370);
    for (const line of lines) {
      const found = [...line['anomaly-types'], ...hiddenAnomalies(line)];
      const theirs = { not: line.not, alsoNot: line['also-not'] };
      expect(ruledOut(found), `${line.file} ${line.model}`).toEqual(theirs);
    }
  });

  test('omit an anomaly in only a few cases', () => {
    expect(lines.filter((line) => hiddenAnomalies(line).length > 0)).toHaveLength(11);
  });
});

/**
 * Returns the anomalies that Elle found but did not list. Elle rules out models using everything it finds, but
 * `anomaly-types` lists only what the requested model prohibits, so `internal` is missing under repeatable-read.
 * Checking the same histories against another model reveals it.
 */
function hiddenAnomalies({ file, model, 'anomaly-types': named }: Line): readonly string[] {
  if (model !== 'repeatable-read') return [];
  if (file === 'append-internal-2.edn') return ['internal'];
  return file.startsWith('wr-rc-100') && named.includes('lost-update') ? ['internal'] : [];
}

describe('the lattice', () => {
  const someAnomalies = fc.subarray([...anomalyNames]);

  test('rules out exactly the models that prohibit an anomaly', () => {
    for (const anomaly of anomalyNames) {
      const prohibiting = modelNames.filter((model) => prohibitedAnomalies(model).includes(anomaly));
      expect(all([anomaly]), anomaly).toEqual([...new Set(prohibiting.map(friendlyModel))].sort());
    }
  });

  test('rules out the union of what each anomaly rules out', () => {
    fc.assert(
      fc.property(someAnomalies, (anomalies) => {
        const alone = anomalies.flatMap((each) => all([each]));
        expect(all(anomalies)).toEqual([...new Set(alone)].sort());
      }),
      { numRuns },
    );
  });

  test('lists only the weakest models in not, and a weaker model for each one in alsoNot', () => {
    fc.assert(
      fc.property(someAnomalies, (anomalies) => {
        const { not, alsoNot } = impossibleModels(anomalies);
        for (const model of alsoNot)
          expect(
            not.some((weaker) => prohibitsAtLeast(model, weaker)),
            model,
          ).toBe(true);
        const weakest = not.filter((model) => not.some((other) => other !== model && isAbove(model, other)));
        expect(weakest).toEqual([]);
      }),
      { numRuns },
    );
  });

  test.each(chains)('prohibits strictly more at each level above %s', (...chain) => {
    for (let i = 1; i < chain.length; i++) {
      expect(prohibitsAtLeast(chain[i]!, chain[i - 1]!), chain[i]).toBe(true);
      expect(prohibitsAtLeast(chain[i - 1]!, chain[i]!), chain[i]).toBe(false);
    }
  });
});
