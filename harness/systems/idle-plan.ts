import type { ContainerPlan } from './server-definition.ts';

/** Replaces a node that does not start. */
export const idlePlan: ContainerPlan = { command: ['sh', '-c', 'echo idle; exec sleep 86400'], readyInLog: /idle/ };
