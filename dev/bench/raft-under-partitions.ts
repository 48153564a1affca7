import { defaultSpec, type TestSpec } from '../../harness/spec/spec.ts';

/** The spec of `ftest raft --nemesis partition`. */
export const raftUnderPartitions: TestSpec = { ...defaultSpec('raft', 'register', 0), nemesis: ['partition'] };
