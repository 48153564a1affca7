/** Appears near the start of each of ftest's own statements, which tells them from those of the test. */
export const ownStatementTag = 'ftest-races';
