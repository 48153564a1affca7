import description from '../package.json' with { type: 'json' };

/** dev/packaging/build.js replaces this name with the hash. */
declare const FTEST_BUILD_HASH: string | undefined;

export const { version } = description;

/** A hash of the code in this build. Undefined if ftest runs from its source files. */
export const build: string | undefined = typeof FTEST_BUILD_HASH === 'string' ? FTEST_BUILD_HASH : undefined;
