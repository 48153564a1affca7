/**
 * Grow-only sets, like Maelstrom's g-set: `add {element}` and `read`. An optional `key` selects the set. Elements are
 * strings or numbers.
 *
 * @see https://github.com/jepsen-io/maelstrom/blob/main/doc/workloads.md#workload-g-set
 */
import type { Json } from '../../../node-contract/message.ts';
import type { StateMachine } from './machine.ts';
import { classifierOf, isOptionalKey, isScalar, type Scalar } from './requests.ts';

/** The null key holds the default set. */
type Sets = Map<Scalar | null, Set<Scalar>>;

const needs = 'element and, if there are several sets, key; both are strings or numbers';

export const setMachine: StateMachine<Sets> = {
  name: 'set',
  init: () => new Map(),
  classify: classifierOf({
    add: { kind: 'command', fields: { key: isOptionalKey, element: isScalar }, needs },
    read: { kind: 'query', fields: { key: isOptionalKey }, needs: 'a key that is a string or a number, or none' },
  }),
  apply(sets, command) {
    const key = (command.key ?? null) as Scalar | null;
    const element = command.element as Scalar;
    const set = sets.get(key);
    if (set === undefined) sets.set(key, new Set([element]));
    else set.add(element);
    return { type: 'add_ok' };
  },
  query: (sets, { key = null }) => ({ type: 'read_ok', value: [...(sets.get(key as Scalar | null) ?? [])] }),
  snapshot: (sets) => [...sets].map(([key, elements]): Json => [key, [...elements]]),
  restore(snapshot) {
    const sets = snapshot as readonly (readonly [Scalar | null, readonly Scalar[]])[];
    return new Map(sets.map(([key, elements]) => [key, new Set(elements)]));
  },
};
