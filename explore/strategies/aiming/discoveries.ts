/** Finds the visits at which a run did something that no earlier run had done. */

import { type IoSite, isOnTemporaryFile, type SiteVisit } from '../../../harness/recording/io-sites.ts';
import type { TestSpec } from '../../../harness/spec/spec.ts';
import { nsPerMs } from '../../../history/time-units.ts';
import { logFeatureOf, siteFeatureOf } from '../../corpus/corpus.ts';
import type { Entry } from '../../corpus/entry.ts';
import type { JobReport } from '../../runs/job.ts';
import { withFaultsUntil } from '../../space/site-schedules.ts';

export interface Discovery {
  /** A run that is the same up to the visit. */
  readonly spec: TestSpec;
  /** The site, with only that visit. */
  readonly site: IoSite;
  readonly feature: string;
}

/** The time that a further fault and its inverse need. */
const faultMs = 1000;

/** A trigger cannot fire until the previous fault is complete, which takes a start at least a millisecond. */
const isInjecting = ({ injected = [] }: JobReport, atNs: number): boolean =>
  injected.filter(({ at }) => at <= atNs).length % 2 === 1;

/** Drops the episodes that begin after the visit. */
function until({ spec, report: { episodeEndsNs = [] } }: Entry, { atNs }: SiteVisit): TestSpec {
  if (spec.schedule?.episodes === undefined) return spec;
  const episodes = spec.schedule.episodes.slice(0, episodeEndsNs.filter((ns) => ns < atNs).length + 1);
  return withFaultsUntil({ ...spec, schedule: { ...spec.schedule, episodes } }, atNs / nsPerMs + faultMs);
}

/** Returns the first visit of each new site, and the first file operation after each new kind of log line. */
export function discoveriesOf(entry: Entry): readonly Discovery[] {
  const { report, newFeatures } = entry;
  // Further faults would only find the same violation again.
  if (report.findings.length > 0) return [];
  const endNs = report.episodeEndsNs?.at(-1) ?? Number.POSITIVE_INFINITY;
  const remaining = new Set(newFeatures);
  const sites = (report.sites ?? []).filter(({ name, kind }) => kind === 'step' && !isOnTemporaryFile(name));
  return sites.flatMap((site) =>
    site.visits.flatMap((visit) => {
      const features = [siteFeatureOf(site.name), logFeatureOf(visit.afterLog ?? '')];
      const feature = features.find((each) => remaining.has(each));
      if (feature === undefined || visit.atNs > endNs || isInjecting(report, visit.atNs)) return [];
      for (const each of features) remaining.delete(each);
      return { spec: until(entry, visit), site: { ...site, visits: [visit] }, feature };
    }),
  );
}
