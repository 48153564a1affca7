import { execFileSync } from 'node:child_process';

/** Runs a program, and returns its output. Throws if it fails. */
export const run = (program, args, options = {}) =>
  execFileSync(program, args, { encoding: 'utf8', stdio: ['pipe', 'pipe', 'inherit'], maxBuffer: 2 ** 28, ...options });
