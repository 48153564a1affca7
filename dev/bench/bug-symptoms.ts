/** Attributes the findings of one search to the bugs of a release. */
import type { Violation } from '../../explore/runs/violation.ts';
import { faultTextsOf, type TestSpec } from '../../harness/spec/spec.ts';

/** The properties of a violation and its run that set one bug of a release apart from the others. A list has alternatives. */
export interface Symptom {
  readonly checkers?: readonly string[];
  readonly kinds?: readonly string[];
  readonly effect?: Violation['effect'];
  /** A regular expression for the reason, which quotes the log of a node that has crashed. */
  readonly reason?: string;
  readonly nodes?: number;
  /** The names of nemeses, or of faults in a schedule. */
  readonly faults?: readonly string[];
  readonly operation?: string;
  /** Text that an entry of the schedule contains. */
  readonly entry?: string;
}

/** The symptom of each bug by its name, the most specific first. */
export type Symptoms = Readonly<Record<string, Symptom>>;

export interface Sighting {
  readonly violation: Violation;
  /** Absent if the search has ended with an error. */
  readonly spec?: TestSpec;
  readonly strategy?: string;
  readonly situation?: string;
}

/** Splits a schedule into words instead of parsing it, because it may be in the syntax of another build. */
const faultWordsOf = (spec: TestSpec): readonly string[] => [
  ...spec.nemesis,
  ...faultTextsOf(spec).flatMap((entry) => entry.split(/\s+/)),
];

function hasOperation(spec: TestSpec, operation: string): boolean {
  if (faultTextsOf(spec).some((entry) => `${entry} `.includes(` operate ${operation} `))) return true;
  const selected = String(spec.options.operation ?? operation).split(',');
  return spec.nemesis.includes('operation') && selected.includes(operation);
}

function matchesViolation({ checkers, kinds, effect, reason = '' }: Symptom, violation: Violation): boolean {
  if (checkers && !checkers.includes(violation.checker)) return false;
  if (kinds && !kinds.includes(violation.kind)) return false;
  if (effect && effect !== violation.effect) return false;
  return new RegExp(reason).test(violation.reason);
}

function matchesRun({ nodes, faults, operation, entry }: Symptom, spec: TestSpec): boolean {
  if (nodes && nodes !== spec.nodes) return false;
  if (faults && !faultWordsOf(spec).some((word) => faults.includes(word))) return false;
  if (entry && !faultTextsOf(spec).some((text) => text.includes(entry))) return false;
  return operation === undefined || hasOperation(spec, operation);
}

/** Returns the first bug whose symptom matches, so that a finding never counts twice. An error matches only by its reason. */
export function bugOf(symptoms: Symptoms, { violation, spec }: Sighting): string | undefined {
  // Nondeterminism is not one of the bugs, even if any other violation counts.
  if (violation.checker === 'determinism') return undefined;
  const matches = (symptom: Symptom): boolean =>
    matchesViolation(symptom, violation) && (spec ? matchesRun(symptom, spec) : symptom.reason !== undefined);
  return Object.entries(symptoms).find(([, symptom]) => matches(symptom))?.[0];
}

/** Returns the kinds of fault in a run's schedule, and whether it has nemeses, episodes, or a fault that waits for an I/O site. */
export function ingredientsOf(spec: TestSpec): readonly string[] {
  const faults = faultTextsOf(spec).flatMap((entry) => {
    const [, verb = ''] = /^at \S+ s (\S+)/.exec(entry) ?? [];
    return [
      entry.includes(' in "code ') ? 'code-stall' : verb,
      ...(entry.includes(' on io:') ? [`${verb} on io`] : []),
    ];
  });
  const kinds = [...(spec.nemesis.length > 0 ? ['nemeses'] : []), ...(spec.schedule?.episodes ? ['episodes'] : [])];
  return [...new Set([...kinds, ...spec.nemesis, ...faults])].sort();
}
