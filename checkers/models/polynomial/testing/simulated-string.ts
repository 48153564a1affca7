/** A simulated string with get, put, and append for generating test histories, and its sequential specification. */

import type { Sequential } from './all-orders.ts';
import type { Draw, SimulatedObject } from './recorded.ts';

/** Texts repeat with probability `repeats` / 32. A falsified get returns an earlier string or a prefix of this one. */
export function simulatedString(repeats: number): SimulatedObject {
  let text = '';
  let fresh = 0;
  const earlier = [''];
  return {
    ask(draw: Draw) {
      const f = ['get', 'get', 'append', 'append', 'append', 'put'][draw(6)]!;
      if (f === 'get') return { f, input: null };
      const isNew = draw(32) >= repeats;
      return { f, input: `${isNew ? fresh++ : draw(3)};` };
    },
    apply(f, input) {
      if (f === 'get') return text;
      earlier.push(text);
      text = f === 'put' ? (input as string) : text + (input as string);
      return null;
    },
    lie(draw, f) {
      if (f !== 'get') return null;
      return draw(4) === 0 ? text.slice(0, draw(4)) : earlier[draw(earlier.length)]!;
    },
  };
}

export const sequentialString: Sequential = {
  initial: '',
  successors: (state, f, input, output) =>
    f === 'get'
      ? (output ?? '') === state
        ? [state]
        : []
      : [f === 'put' ? input : `${state as string}${input as string}`],
  afterCrashed: (state, f, input) =>
    f === 'get' ? [state] : [f === 'put' ? input : `${state as string}${input as string}`],
};
