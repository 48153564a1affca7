/** Code shared by the etcd clients: one gateway per client, and the mapping from errors to outcomes. */
import type { ClientSetting, SystemClient } from '../../../harness/systems/server-definition.ts';
import type { Outcome, ServiceOp } from '../../../node-contract/service.ts';
import { EtcdFailure, Gateway } from './gateway.ts';

/** The context in which an op executes. */
export interface OpContext {
  readonly gateway: Gateway;
  readonly options: Readonly<Record<string, string>>;
  /** Aborted when the harness stops waiting for the op. */
  readonly signal: AbortSignal;
  /** Aborted when the client is closed. */
  readonly closed: AbortSignal;
}

/** Executes an op. An `EtcdFailure` becomes `fail` if it is definite, and `info` otherwise. */
export type ExecuteOp = (op: ServiceOp, context: OpContext) => Promise<Outcome>;

export const clientFactory =
  (perform: ExecuteOp) =>
  ({ endpoint, options }: ClientSetting): SystemClient => {
    const gateway = new Gateway(endpoint);
    const closing = new AbortController();
    return {
      async invoke(op, signal) {
        try {
          return await perform(op, { gateway, options, signal, closed: closing.signal });
        } catch (error) {
          if (!(error instanceof EtcdFailure)) throw error;
          return { type: error.isDefinite ? 'fail' : 'info', value: op.value, error: error.message };
        }
      },
      close() {
        closing.abort();
        gateway.close();
      },
    };
  };

/** Awaits a call, and overrides whether its failure is definite. */
export const withCertainty = <Answer>(isDefinite: boolean, answer: Promise<unknown>): Promise<Answer> =>
  (answer as Promise<Answer>).catch((error) => {
    throw error instanceof EtcdFailure ? new EtcdFailure(error.message, isDefinite) : error;
  });

/** Awaits a call that has no side effects, and marks any failure as definite. */
export const asRead = <Answer>(answer: Promise<unknown>): Promise<Answer> => withCertainty(true, answer);

/** Whether reads are served from the member's local state, without consulting the other members. */
export const isSerializable = ({ options }: OpContext): boolean => options.reads === 'serializable';
