import type { LaneTrace } from '../../html/lane-trace.ts';

/** Returns the indexes of the steps that are highlighted as the cause, in ascending order. */
export const causesOf = ({ steps, arrows }: LaneTrace): readonly number[] =>
  [...steps.keys()].filter(
    (index) => steps[index]!.isCause || arrows.some(({ from, to }) => index === from || index === to),
  );
