/** Requires each public member of a simulated module to be simulated, refused, or listed here. */
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { afterAll, expect, test } from 'vitest';
import { bundle } from '../testing/bundle.ts';

const nodeBinaries = [process.execPath, ...(process.env.FTEST_OTHER_NODES?.split(':') ?? [])].filter(Boolean);

/** The functions that a program gets from Node itself. */
const passedThrough = {
  fs: 'Dir Dirent Stats',
  process: 'getuid geteuid getgid getegid getgroups',
  os: 'arch endianness getPriority platform release type userInfo version machine',
  v8: `cachedDataVersionTag Serializer Deserializer DefaultSerializer DefaultDeserializer serialize deserialize
    isStringOneByteRepresentation getHeapSpaceStatistics getHeapCodeStatistics getCppHeapStatistics takeCoverage stopCoverage`,
  dns: 'Resolver getDefaultResultOrder setDefaultResultOrder getServers setServers',
  'dns/promises': 'Resolver getDefaultResultOrder setDefaultResultOrder getServers setServers',
  module:
    'isBuiltin findSourceMap SourceMap findPackageJSON stripTypeScriptTypes getSourceMapsSupport setSourceMapsSupport',
  perf_hooks: `Performance PerformanceEntry PerformanceMark PerformanceMeasure PerformanceObserverEntryList
    PerformanceResourceTiming createHistogram importHistogram timerify`,
  performance: 'clearResourceTimings setResourceTimingBufferSize toJSON timerify',
  worker_threads: `MessagePort markAsUntransferable markAsUncloneable isMarkedAsUntransferable receiveMessageOnPort
    moveMessagePortToContext setEnvironmentData getEnvironmentData`,
  child_process: 'ChildProcess',
};
const listed = Object.entries(passedThrough).flatMap(([owner, names]) =>
  names.split(/\s+/).map((name) => `${owner}.${name}`),
);

/** These are undocumented, deprecated, or undefined in most programs. */
const absent =
  /^(?:process\.(?:moduleLoadList|domain|mainModule|noProcessWarnings)|module\.(?:wrap|wrapper|arguments|caller))$/;

const driver = await bundle('runtime/node-sim/testing/api-walk.ts');
afterAll(() => driver.remove());

test.for(nodeBinaries)('every member is accounted for in %s', async (node) => {
  const NODE_PATH = fileURLToPath(new URL('../../node_modules', import.meta.url));
  const { missing, unchanged } = JSON.parse((await execa(node, [driver.path], { env: { NODE_PATH } })).stdout);
  expect([
    ...missing.filter((name) => !absent.test(name)),
    ...unchanged.filter((name) => !listed.includes(name)),
  ]).toEqual([]);
});
