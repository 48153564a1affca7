/**
 * The type of state machines as the package exports it. Programs may rely on reading `promises` and `marks` from a target, so
 * these fields are required here. A definition does not need them, because `defineTarget` and the others fill them in.
 */
import type { Body } from '../../node-contract/message.ts';
import type { Description } from '../../node-contract/node.ts';
import type * as stateMachines from '../../node-contract/system.ts';

export interface NodeSystem<
  State = unknown,
  Config = unknown,
  B extends Body = Body,
  D extends Description = Description,
> extends stateMachines.NodeSystem<State, Config, B, D> {
  /** @deprecated Use `guarantees`. */
  readonly promises: readonly stateMachines.Guarantee[];
  /** @deprecated Use `coveragePoints`. */
  readonly marks: Readonly<Record<string, string>>;
}
