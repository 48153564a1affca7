/**
 * One consensus object per key: `propose {key, value}` and `learn {key}`. The replicated log already orders the
 * proposals, so the first one applied for a key is the decision.
 */
import type { Json } from '../../../node-contract/message.ts';
import { getOrInsert } from '../maps.ts';
import type { StateMachine } from './machine.ts';
import { classifierOf, isScalar, type Scalar } from './requests.ts';

type Decisions = Map<Scalar, Json>;

const isValue = (value: unknown): boolean => value !== undefined && value !== null;

export const consensusMachine: StateMachine<Decisions> = {
  name: 'consensus',
  init: () => new Map(),
  classify: classifierOf({
    propose: {
      kind: 'command',
      fields: { key: isScalar, value: isValue },
      needs: 'a key, a string or a number, and a value that is not null',
    },
    learn: { kind: 'query', fields: { key: isScalar }, needs: 'a key, a string or a number' },
  }),
  apply(decisions, command) {
    const key = command.key as Scalar;
    const decided = getOrInsert(decisions, key, () => command.value as Json);
    return { type: 'propose_ok', value: decided };
  },
  query: (decisions, { key }) => ({ type: 'learn_ok', value: decisions.get(key as Scalar) ?? null }),
  snapshot: (decisions) => [...decisions],
  restore: (snapshot) => new Map(snapshot as readonly (readonly [Scalar, Json])[]),
};
