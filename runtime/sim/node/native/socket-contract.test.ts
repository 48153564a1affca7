import { describeContract } from './testing/contract.ts';

describeContract('sockets.py');
