import { withDefaultOptions } from '../../harness/options/spec-options.ts';
import type { TestSpec } from '../../harness/spec/spec.ts';

/** Applies Maelstrom's default for `--max-writes-per-key`. */
export const withMaelstromDefaults = (spec: TestSpec): TestSpec => withDefaultOptions(spec, { maxWritesPerKey: 16 });
