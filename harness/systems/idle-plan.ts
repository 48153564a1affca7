import type { NodePlan } from './server-definition.ts';

/** Replaces a node that does not start. */
export const idlePlan: NodePlan = { command: ['sh', '-c', 'echo idle; exec sleep 86400'], readyInLog: /idle/ };
