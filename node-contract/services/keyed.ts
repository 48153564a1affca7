/** Support for services whose key is optional. */
import type { RequestBody, ServiceOp } from '../service.ts';

/** Adds the op's key to the request, if the op has one. */
export const onKey = (op: ServiceOp, request: RequestBody): RequestBody =>
  op.key === undefined ? request : { ...request, key: op.key };
