import type { RaceGap } from '../model/gaps.ts';
import { allowances } from '../serial/allowances/allowances.ts';

const codes = new Set<string>(Object.values(allowances).flatMap(({ gaps }) => gaps));

/** Whether a gap reports the use of an allowance, instead of something that was not tested. */
export const isAllowance = ({ code }: RaceGap): boolean => codes.has(code);
