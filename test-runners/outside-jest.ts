/** The parts of ftest that the code in Jest's sandbox uses. jest-sandbox.ts loads this file outside the sandbox. */

import { running } from '../runtime/sim/machine/running.ts';

export { defineTarget } from '../engine/config/define-server.ts';
export { withOwnExpectations } from './expectations.ts';
export { testFunctionsFor } from './test-functions.ts';

/** Whether the running code belongs to a simulation. */
export const isSimulating = (): boolean => running.incarnation !== undefined;
