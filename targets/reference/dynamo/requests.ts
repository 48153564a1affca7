/** Dynamo's get() and put() (DeCandia et al. 2007, §4.1), mapped to the `siblings` and `register` services. */
import type { Body, Json } from '../../../node-contract/message.ts';
import { errorReply, type Reply, type StateMachine } from '../../shared/machines/machine.ts';
import { classifierOf, isScalar, isWhole, type Scalar } from '../../shared/machines/requests.ts';
import { contextOf, type Version, type VersionVector } from './versions.ts';

export type WriteRequest = Body & {
  readonly key: Scalar;
  readonly value: Json;
  /** The context from the client's last read. Omitted if the client has not read the key. */
  readonly context?: VersionVector;
};

const isContext = (value: unknown): boolean =>
  value === undefined ||
  (typeof value === 'object' && value !== null && !Array.isArray(value) && Object.values(value).every(isWhole));

export const classify: StateMachine['classify'] = classifierOf({
  read: { kind: 'query', fields: { key: isScalar }, needs: 'a key' },
  write: {
    kind: 'command',
    fields: { key: isScalar, value: (value) => value !== undefined, context: isContext },
    needs: 'a key and a value, and the context of a read if it has one',
  },
});

/** Builds the reply to a read that found `versions`. */
export function readReply(service: 'siblings' | 'register', versions: readonly Version[]): Reply {
  if (service === 'siblings') {
    return { type: 'read_ok', values: versions.map(({ value }) => value), context: contextOf(versions) };
  }
  const [latest] = versions;
  return latest === undefined
    ? errorReply('keyDoesNotExist', 'nothing was written to the key')
    : { type: 'read_ok', value: latest.value };
}
