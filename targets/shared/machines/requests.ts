/** Validates a state machine's requests and classifies them as commands or queries. */
import type { Body } from '../../../node-contract/message.ts';
import { errorReply, type Reply, type StateMachine } from './machine.ts';

export interface RequestKind {
  readonly kind: 'command' | 'query';
  /** A predicate for each field. A missing field is passed as undefined. */
  readonly fields: Readonly<Record<string, (value: unknown) => boolean>>;
  /** A description of the required fields, for the error reply. */
  readonly needs?: string;
}

/** Builds a `classify` function that accepts only the given request types. */
export function classifierOf(kinds: Readonly<Record<string, RequestKind>>): StateMachine['classify'] {
  const known = new Map(Object.entries(kinds));
  const names = [...known.keys()].join(', ');
  return (request: Body): 'command' | 'query' | Reply => {
    const expected = known.get(request.type);
    if (expected === undefined) return errorReply('notSupported', `expected one of ${names}; got ${request.type}`);
    for (const field in expected.fields) {
      const holds = expected.fields[field]!;
      if (!holds((request as unknown as Record<string, unknown>)[field])) {
        return errorReply('malformedRequest', `${request.type} needs ${expected.needs}`);
      }
    }
    return expected.kind;
  };
}

export type Scalar = string | number;

/** Whether a value can be a key or a set element. 1 and "1" are distinct. */
export const isScalar = (value: unknown): value is Scalar => typeof value === 'string' || typeof value === 'number';

export const isOptionalKey = (value: unknown): boolean => value === undefined || isScalar(value);

export const isWhole = (value: unknown): value is number => Number.isSafeInteger(value);
