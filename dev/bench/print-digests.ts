/** `print-digests.js RUNS OPTIONS` prints the digests of a series, so that another user can make it. */
import { runSeries } from './run-series.ts';

const [runs, options] = process.argv.slice(2);
for (const digest of await runSeries(JSON.parse(options!), Number(runs))) console.log(`digest ${digest}`);
