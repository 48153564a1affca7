/** Support for services whose key is optional. */
import type { Body, Json } from '../message.ts';
import type { ServiceOp } from '../service.ts';

/** Adds the op's key to the request, if the op has one. */
export const onKey = (op: ServiceOp, request: Body): Body =>
  op.key === undefined ? request : ({ ...request, key: op.key as Json } as Body);
