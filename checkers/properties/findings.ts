/** Findings: the violations that a checker reports, each with an explanation and the history lines that prove it. */
import type { Json } from '../../history/value.ts';
import type { FindingKind } from './headlines.ts';

export interface Finding {
  /** A checker-specific name, such as `lost` or `wrong-total`. */
  readonly kind: string;
  /** A narrower kind, which selects the headline if that of `kind` would mislead. */
  readonly variant?: string;
  /** Line indexes in ascending order. */
  readonly lines: readonly number[];
  /** The line at which the anomaly first showed, if later lines only confirm it. */
  readonly firstShown?: number;
  readonly sentence: string;
  /** The trace of events that led to the violation, if known. */
  readonly explanation?: readonly TraceEvent[];
  /** @deprecated Use `explanation`. */
  readonly story?: readonly TraceEvent[];
  /** The part of the ops' values that the finding is about, if the ops carry much else. */
  readonly focus?: Focus;
}

/** The values to mark in the picture of a finding. */
export interface Focus {
  /** The name of the key that has the values. */
  readonly key: string;
  readonly values: readonly Json[];
  /** The invocation line of the op that shows the violation. Absent if no single op does. */
  readonly op?: number;
  /** A phrase that says what is wrong with that op, such as `skips 20`. */
  readonly note?: string;
}

/** One event in a finding's trace. */
export interface TraceEvent {
  readonly line: number;
  /** A clause without a time or a final period, such as `n2 reports that it aborted`. */
  readonly sentence: string;
}

/** The maximum number of findings reported per kind. */
const reportedMax = 10;

/** Counts all findings and keeps the first few of each kind. A kind compiles only if it is common or in `Headlines`. */
export class Findings<Headlines = unknown> {
  readonly reported: Finding[] = [];
  readonly #counts = new Map<string, number>();

  /** Records a finding. `describe` is called only for the first `reportedMax` of a kind. Negative lines are dropped. */
  add(kind: FindingKind<Headlines>, describe: () => Omit<Finding, 'kind'>): void {
    const count = this.count(kind) + 1;
    this.#counts.set(kind, count);
    if (count > reportedMax) return;
    const { lines, ...details } = describe();
    const sortedLines = [...new Set(lines)].filter((line) => line >= 0).sort((a, b) => a - b);
    this.reported.push({ kind, lines: sortedLines, ...details });
  }

  /** Returns the reported findings, with `variant` set on those of the given kind. */
  withVariant(kind: FindingKind<Headlines>, variant: FindingKind<Headlines>): readonly Finding[] {
    return this.reported.map((finding) => (finding.kind === kind ? { ...finding, variant } : finding));
  }

  count(kind: string): number {
    return this.#counts.get(kind) ?? 0;
  }

  /**
   * Formats the counts of the given kinds and the first finding's sentence, as `lost (3), unexpected (1): …`. Returns
   * undefined if none of the kinds was found.
   */
  reason(kinds: readonly string[]): string | undefined {
    const foundKinds = kinds.filter((kind) => this.count(kind) > 0);
    const first = this.reported.find(({ kind }) => kind === foundKinds[0]);
    if (first === undefined) return undefined;
    return `${foundKinds.map((kind) => `${kind} (${this.count(kind)})`).join(', ')}: ${first.sentence}`;
  }
}
