/** The violations that a search has seen. */

import { errorsChecker } from '../../harness/results/errors-without-faults.ts';
import { startUpChecker } from '../../harness/run/start-up.ts';
import { faultsWhere } from '../../harness/spec/fault.ts';
import { type Finding, isShorter, type JobReport } from '../runs/job.ts';
import type { FiredFault } from './cause-windows.ts';
import { Causes, type SitesBySituation } from './causes.ts';
import { ViolationKinds } from './violation-kinds.ts';

export class Findings {
  readonly kinds = new ViolationKinds();
  readonly #best = new Map<string, Finding>();
  readonly #causes = new Causes();
  readonly #mayAimFaults: boolean;

  constructor(mayAimFaults: boolean) {
    this.#mayAimFaults = mayAimFaults;
  }

  record(report: JobReport, fired: FiredFault | undefined): void {
    this.kinds.record(report);
    this.#causes.record(report, fired);
    for (const finding of report.findings) {
      const name = findingKeyOf(finding, report);
      const known = this.#best.get(name);
      const isEasier = known !== undefined && this.isHardToShrink(known) && !this.isHardToShrink(finding);
      const worseBy = known === undefined ? 0 : Number(isLoss(finding)) - Number(isLoss(known));
      if (worseBy > 0 || (worseBy === 0 && (isEasier || isShorter(finding, known)))) this.#best.set(name, finding);
    }
  }

  /** Whether a finding depends on random faults, and a fault at an I/O site could replace them. */
  isHardToShrink({ spec, violation }: Finding): boolean {
    return this.#mayAimFaults && spec.nemesis.length > 0 && violation.checker !== startUpChecker;
  }

  /** The first finding of each kind, or one that is easier to shrink. Violations that clients can observe come first. */
  get byKind(): readonly Finding[] {
    return visibleFirst([...this.#best.values()]);
  }

  /** Returns a finding for each cause of a symptom in simulated programs. */
  byCause(sites: readonly string[], sitesBySituation: SitesBySituation): readonly Finding[] {
    return visibleFirst(this.#causes.findings(sites, sitesBySituation));
  }
}

const isLoss = ({ violation }: Finding): boolean => violation.effect === 'lost-data';

const visibleFirst = (findings: readonly Finding[]): readonly Finding[] =>
  findings.toSorted((a, b) => Number(b.violation.isVisible) - Number(a.violation.isVisible));

const crashes = faultsWhere(({ family, stops }) => stops && family === 'crash');

/** Findings with the same name count as one. */
function findingKeyOf({ spec, violation: { checker, kind } }: Finding, { faults }: JobReport): string {
  if (['invariants', 'nodes', errorsChecker].includes(checker)) return `${checker} ${kind}`;
  // A program that loses data in a crash would otherwise hide every other bug that the same checker detects.
  const hasCrashes = spec.simulator !== undefined && crashes.some((f) => f in faults);
  return hasCrashes ? `${checker} with crashes` : checker;
}
