/** What patches.ts runs in a patched copy of the sources: a target and Limits as JSON in, Explored as JSON out. */
import { measureExploring } from './explored-case.ts';

const [target, limits] = process.argv.slice(2) as [string, string];
console.log(JSON.stringify(await measureExploring(target, null, JSON.parse(limits))));
