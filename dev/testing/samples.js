/** Chooses among similar, expensive cases. Each commit has its own sample, so that every case runs sooner or later. */
import { spawnSync } from 'node:child_process';

/** Uses the commit's hash, because a shallow clone cannot count commits. Returns 0 outside a repository. */
function sampleOfCommit() {
  const { status, stdout } = spawnSync('git', ['rev-parse', 'HEAD'], { cwd: import.meta.dirname, encoding: 'utf8' });
  return status === 0 ? Number.parseInt(stdout.slice(0, 4), 16) : 0;
}

/**
 * Returns FTEST_SAMPLE, and sets it first if it is missing, so that child processes have the same sample.
 *
 * @returns {number | 'all'}
 */
export function currentSample() {
  process.env.FTEST_SAMPLE ||= String(sampleOfCommit());
  const sample = process.env.FTEST_SAMPLE;
  if (sample === 'all') return sample;
  if (!/^\d+$/.test(sample)) throw new Error(`FTEST_SAMPLE is ${sample}: set it to a whole number, or to all`);
  return Number(sample);
}

/**
 * Returns the evenly spaced indexes of `size` among `total` cases.
 *
 * @param {number} total
 * @param {number} size
 * @param {number | 'all'} sample
 * @returns {number[]}
 */
export function chooseSample(total, size, sample) {
  const count = sample === 'all' ? total : Math.min(total, Math.ceil(size));
  const offset = sample === 'all' ? 0 : sample;
  const indexes = Array.from({ length: count }, (_, i) => (offset + Math.floor((i * total) / count)) % total);
  return indexes.sort((a, b) => a - b);
}

/**
 * Names a case by its value, its name, or its first text, and otherwise by its number.
 *
 * @param {unknown} item
 * @param {number} index
 */
export function describeCase(item, index) {
  if (Object(item) !== item) return String(item);
  return [item.name, ...Object.values(item)].find((each) => typeof each === 'string') ?? `case ${index + 1}`;
}
