/** Tests each bug with a scripted scenario in which it behaves differently from the correct protocol. */
import { describe, expect, test } from 'vitest';
import type { Bug } from '../../../../node-contract/system.ts';

export interface Scenario<Cluster> {
  readonly bug: string;
  readonly nodes?: number;
  happens(cluster: Cluster): unknown;
  readonly correct: unknown;
  readonly wrong: unknown;
}

interface ScenarioSuite<Cluster> {
  readonly bugs: readonly Bug<never>[];
  readonly situations: readonly Scenario<Cluster>[];
  open(options: { readonly nodes?: number; readonly bug?: string; readonly config?: object }): Cluster;
  /** Overrides for the correct run, applied on top of the bug's other parameters. */
  readonly right?: object;
  /** A pattern that every bug's `source` must match. */
  readonly source?: RegExp;
}

export function testBugScenarios<Cluster extends { readonly broken: ReadonlyMap<string, string> }>({
  bugs,
  situations,
  open,
  right = {},
  source = /\d{4}|§\d/,
}: ScenarioSuite<Cluster>): void {
  describe('each bug changes the outcome of its scenario', () => {
    test.each(situations.map((situation) => [situation.bug, situation] as const))('%s', (bug, situation) => {
      const { nodes, happens, correct, wrong } = situation;
      const size = nodes === undefined ? {} : { nodes };
      const parameters = bugs.find(({ name }) => name === bug)?.config as unknown as { readonly bug: string | null };
      // Some bugs consist only of parameters, which the correct run must not inherit.
      const config = { ...(parameters.bug !== null ? { ...parameters, bug: null } : {}), ...right };
      const repaired = open({ ...size, config });
      expect(happens(repaired)).toEqual(correct);
      expect([...repaired.broken]).toEqual([]);
      expect(happens(open({ ...size, bug }))).toEqual(wrong);
    });
  });

  test('every bug has a scenario, a summary, and a source', () => {
    expect(situations.map(({ bug }) => bug).sort()).toEqual(bugs.map(({ name }) => name).sort());
    for (const bug of bugs) {
      expect(bug.summary).toMatch(/^[A-Z].*\.$/s);
      expect(bug.source).toMatch(source);
    }
  });
}
