/** Everything that the runs of a search have reached. All strategies may draw on it, and all except the isolated ones add to it. */

import { getOrInsert } from '../../checkers/group-by.ts';
import type { IoSite } from '../../harness/recording/io-sites.ts';
import type { TestSpec } from '../../harness/spec/spec.ts';
import type { JobReport } from '../runs/job.ts';
import { InconclusiveSettings, type SettingCounts } from '../space/inconclusive-settings.ts';
import type { SearchSpace } from '../space/settings.ts';
import { entriesOf } from '../space/site-schedules.ts';
import { dropOldest } from './drop-oldest.ts';
import type { Candidate, Entry } from './entry.ts';
import { Observations, type ObservationsState } from './observations.ts';
import { PlaceCatalog, type PlaceCatalogState } from './place-catalog.ts';
import { type CatalogState, SiteCatalog } from './site-catalog.ts';

/** An I/O site that a search has seen. */
export interface SiteCoverage {
  /** The request or file operation, with `*` in place of its data. */
  readonly site: string;
  /** The kinds of fault that were injected at it. */
  readonly faults: readonly string[];
}

/** The part of a saved corpus that helps with any version of the tested program. */
export interface CorpusSettings {
  readonly settings: readonly TestSpec[];
  readonly inconclusive: SettingCounts;
}

/** The rest of a saved corpus. */
export interface CorpusCoverage extends Pick<Corpus, 'features' | 'activeNodes' | 'opNames' | 'sites' | 'jobs'> {
  readonly catalog: CatalogState;
  /** Absent in the corpus of an earlier version. */
  readonly places?: PlaceCatalogState;
  /** Absent in the corpus of an earlier version. */
  readonly isolatedFeatures?: ReadonlySet<string>;
  readonly observations: ObservationsState;
}

/** The oldest are dropped first. */
const settingsMax = 200;
const featuresMax = 100_000;
const listedSitesMax = 20_000;

/** A round that adds less than this share to the coverage features has stalled. */
const stalledGrowthMax = 0.01;

export const siteFeatureOf = (site: string): string => `site ${site}`;
export const logFeatureOf = (logKind: string): string => `after log ${logKind}`;

const featuresOf = ({ name, visits }: IoSite): readonly string[] => [
  siteFeatureOf(name),
  ...visits.flatMap(({ afterLog }) => (afterLog === undefined ? [] : logFeatureOf(afterLog))),
];

const reachedBy = ({ coverageFeatures, sites = [] }: JobReport): readonly string[] => [
  ...coverageFeatures,
  ...sites.flatMap(featuresOf),
];

function hasFiredAt(site: string, spec: TestSpec, { sites = [] }: JobReport): boolean {
  const expected = entriesOf(spec).filter(({ trigger }) => trigger === `io:${site}`);
  return (sites.find(({ name }) => name === site)?.faults.length ?? 0) >= expected.length;
}

export class Corpus {
  readonly features = new Set<string>();
  /** The features that an isolated run was the first to reach. They serve only the summary. */
  readonly isolatedFeatures = new Set<string>();
  /** The latest runs with new features whose settings may be mixed into others. */
  readonly settings: TestSpec[] = [];
  readonly catalog = new SiteCatalog();
  readonly places = new PlaceCatalog();
  readonly observations = new Observations();
  readonly inconclusive = new InconclusiveSettings();
  /** The nodes that have visited an I/O site, or have received a request. */
  readonly activeNodes = new Set<string>();
  /** The kinds of op that each workload has sent. */
  readonly opNames = new Map<string, readonly string[]>();
  /** The kinds of fault that have been injected at each site. */
  readonly #siteFaults = new Map<string, Set<string>>();
  /** The features that this search has reached, as opposed to earlier ones. */
  readonly #ownFeatures = new Set<string>();
  #featuresBeforeRound = 0;
  #isStalled = false;
  #hasFileOperations = false;
  #jobs = 0;

  /** The number of jobs that have been added. */
  get jobs(): number {
    return this.#jobs;
  }

  /** Whether a run of this search has changed or synced a file. */
  get hasFileOperations(): boolean {
    return this.#hasFileOperations;
  }

  get ownFeatureCount(): number {
    return this.#ownFeatures.size;
  }

  /** The sites in the order of their discovery. */
  get sites(): readonly SiteCoverage[] {
    return [...this.#siteFaults].map(([site, faults]) => ({ site, faults: [...faults] }));
  }

  add({ spec, isMutable, aim }: Candidate, report: JobReport): Entry {
    const { opNames = [] } = report;
    const reached = reachedBy(report);
    const newFeatures = new Set(reached.filter((feature) => !this.features.has(feature)));
    for (const feature of newFeatures) this.features.add(feature);
    for (const feature of reached) this.#ownFeatures.add(feature);
    if (isMutable && newFeatures.size > 0) this.settings.push(spec);
    if (this.settings.length > settingsMax) this.settings.shift();
    if (opNames.length > (this.opNames.get(spec.workload)?.length ?? 0)) this.opNames.set(spec.workload, opNames);
    this.#jobs++;
    this.#hasFileOperations ||= Boolean(report.fileOperations?.length);
    this.inconclusive.add(spec, report.runs, report.unknown);
    this.#addSites(report);
    this.catalog.add(spec, report);
    this.places.add(spec, report);
    this.observations.record(report);
    return { spec, report, newFeatures, fired: aim && hasFiredAt(aim.site, spec, report) ? aim : undefined };
  }

  /** Adds the run of an isolated strategy. It changes nothing that another strategy uses. */
  addIsolated(spec: TestSpec, report: JobReport): Entry {
    const reached = reachedBy(report);
    const newFeatures = new Set(reached.filter((each) => !this.features.has(each) && !this.isolatedFeatures.has(each)));
    for (const feature of newFeatures) this.isolatedFeatures.add(feature);
    for (const feature of reached) this.#ownFeatures.add(feature);
    this.places.add(spec, report);
    return { spec, report, newFeatures, fired: undefined };
  }

  /** Lists a site even before it has had a fault. Requests and file operations are listed anyway. */
  listSite(site: string): Set<string> {
    return getOrInsert(this.#siteFaults, site, () => new Set());
  }

  endRound(): void {
    this.#isStalled = this.features.size < this.#featuresBeforeRound * (1 + stalledGrowthMax);
    for (const features of [this.features, this.isolatedFeatures, this.#ownFeatures]) dropOldest(features, featuresMax);
    dropOldest(this.#siteFaults, listedSitesMax);
    this.#featuresBeforeRound = this.features.size;
  }

  saveSettings(): CorpusSettings {
    return { settings: this.settings, inconclusive: this.inconclusive.save() };
  }

  restoreSettings({ settings, inconclusive }: CorpusSettings): void {
    this.settings.push(...settings);
    this.inconclusive.restore(inconclusive);
  }

  saveCoverage(): CorpusCoverage {
    const { features, activeNodes, opNames, sites, jobs, catalog, observations } = this;
    return {
      features,
      activeNodes,
      opNames,
      sites,
      jobs,
      catalog: catalog.save(),
      places: this.places.state,
      isolatedFeatures: this.isolatedFeatures,
      observations: observations.save(),
    };
  }

  restoreCoverage({
    features,
    activeNodes,
    opNames,
    sites,
    jobs,
    catalog,
    places,
    isolatedFeatures = new Set(),
    observations,
  }: CorpusCoverage): void {
    for (const feature of isolatedFeatures) this.isolatedFeatures.add(feature);
    for (const feature of features) this.features.add(feature);
    for (const node of activeNodes) this.activeNodes.add(node);
    for (const [workload, names] of opNames) this.opNames.set(workload, names);
    for (const { site, faults } of sites) this.#siteFaults.set(site, new Set(faults));
    this.catalog.restore(catalog);
    if (places !== undefined) this.places.state = places;
    this.observations.restore(observations);
    this.#jobs = jobs;
    this.#featuresBeforeRound = features.size;
  }

  /** Returns a search space with what the runs have shown about the target. */
  observedIn(space: SearchSpace): SearchSpace {
    const { peerPorts = [], leaderSource } = this.observations.summary ?? {};
    return {
      ...space,
      ...(peerPorts.length > 0 && space.ifReplicated),
      ...(leaderSource !== undefined && { hasPrimaries: true }),
      // Further nodes cost a program far more than a state machine.
      isStalled: this.#isStalled && space.base.simulator === undefined,
    };
  }

  #addSites({ sites = [], callHits = [] }: JobReport): void {
    for (const { name, kind, visits, faults } of sites) {
      for (const { from, to = from, isToStandIn } of visits) this.activeNodes.add(from).add(isToStandIn ? from : to);
      if (kind === 'step') this.listSite(name);
      for (const f of faults) this.listSite(name).add(f);
    }
    for (const { call, f } of callHits) this.#siteFaults.get(call)?.add(f);
  }
}
