/** Calls as requests and responses of etcd. */
import {
  type Exchange,
  etcdFs,
  requestShape,
  responseShape,
  unknownOperationIn,
} from '../../../history/formats/etcd/messages.ts';
import { readShape } from '../../../history/shape.ts';
import { type Calls, CRASHED } from '../calls.ts';
import { ModelMismatch, unknownOp } from '../model.ts';

/** Throws a ModelMismatch if the call has a field or a type that the model does not support. */
export function exchangeOf(calls: Calls, call: number): Exchange {
  const [f, start] = [calls.f[call]!, calls.invocation[call]!];
  const fs = [...etcdFs.values()];
  if (!fs.includes(f)) throw unknownOp(calls, call, 'etcd-store', fs);
  const refuse = (field: string): never => {
    throw new ModelMismatch(start, `the etcd-store model does not support the field ${field}`);
  };
  const request = readShape(calls.input[call]!, requestShape, 'Input', refuse);
  if (etcdFs.get(request.Type ?? '') !== f || unknownOperationIn(request) !== undefined) refuse('Type with this value');
  if (calls.fate[call] === CRASHED) return { request, response: undefined, start, end: Number.POSITIVE_INFINITY };
  const response = readShape(calls.output[call]!, responseShape, 'Output', refuse);
  if (response.Error !== undefined || response.Persisted) refuse('Output.Error or Output.Persisted in an ok op');
  return { request, response, start, end: calls.completion[call]! };
}

export const exchangesOf = (calls: Calls): readonly Exchange[] => calls.f.map((_, call) => exchangeOf(calls, call));
