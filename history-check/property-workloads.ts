/** The workloads that have their own property checkers, mostly from Jepsen. See checkers/properties. */
import { boundedStaleness } from '../checkers/linearizable/bounded-staleness.ts';
import { properties } from '../checkers/properties/index.ts';
import type { Property } from '../checkers/properties/property.ts';
import { staleMsMax } from '../node-contract/services/cache.ts';
import type { CheckableWorkload } from './history-checker.ts';

/** This descriptor is not with its checker, because the bound belongs to the service, which checkers may not import. */
const cacheProperty: Property = {
  name: 'cache',
  summary: `No read returns a value that was overwritten more than ${staleMsMax / 1000} s earlier.`,
  fs: ['read', 'write'],
  checker: () => boundedStaleness({ staleMsMax }),
  checkedFor: 'bounded staleness',
};

export const propertyWorkloads: readonly CheckableWorkload[] = [...properties, cacheProperty].map(
  ({ name, summary, fs, checker, timeless, checkedFor }) => ({
    name,
    kind: 'classic',
    summary,
    fs,
    models: [],
    createChecker: (_, facts) => ({
      workload: name,
      model: null,
      property: checkedFor,
      breach: 'is invalid',
      realTime: timeless !== true,
      fs,
      check: (history) => checker({ ...facts.objects, ...facts.properties }).check(history),
      ruledOut: () => ({ anomalies: [`not-${name}`], not: [], alsoNot: [] }),
    }),
  }),
);
