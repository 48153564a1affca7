/** Appears near the start of each of ftest's own statements, which tells them from those of the test. */
export const ownStatementTag = 'ftest-races';

/** Starts the names of the triggers and tables with which ftest logs the written keys in MySQL. */
export const keyLogPrefix = 'ftest_keys_';
