import { hoisted } from './cycle-a.mjs';

export const early = hoisted();
