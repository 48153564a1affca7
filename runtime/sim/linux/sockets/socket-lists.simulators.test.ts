import { existsSync } from 'node:fs';
import { describe } from 'vitest';
import { describeContract } from '../testing/contract.ts';

describeContract('socket-lists.py');

describe.runIf(existsSync('/bin/ss'))('with iproute2', () => describeContract('ss.py'));
