/**
 * Replica set clients. They find the primary and use it until it returns an error or the connection closes. An op is
 * either a single-document operation or a transaction.
 */

import type { ClientSession, MongoError, ReadConcernLevel } from 'mongodb';
import { SpecError } from '../../../harness/diagnostics/bad-input.ts';
import type { ClientSetting, SystemClient } from '../../../harness/systems/server-definition.ts';
import type { Outcome, ServiceOp } from '../../../node-contract/service.ts';
import { connectionPair } from '../connections.ts';
import { isReadOnly } from '../ops.ts';
import { closeInBackground, connect, connectPrimary, database } from './connection.ts';
import type { ExecuteOp, Stored } from './documents.ts';

type Options = ClientSetting['options'];

interface ServiceMapping {
  readonly collection: string;
  readonly isTransaction: boolean;
  readonly execute: ExecuteOp;
}

function concernsOf(options: Options, isTransaction: boolean) {
  const { w = 'majority', j = 'true', readConcern = 'linearizable', readPreference } = options;
  // The linearizable read concern is available only on the primary and outside transactions.
  const strongest = isTransaction ? 'snapshot' : readPreference === 'nearest' ? 'majority' : 'linearizable';
  return {
    readConcern: { level: (readConcern === 'linearizable' ? strongest : readConcern) as ReadConcernLevel },
    writeConcern: { w: w === 'majority' ? w : Number(w), journal: j === 'true' },
  } as const;
}

/**
 * The codes with which a non-primary rejects a write before applying it. A `MongoWriteConcernError` can have the same
 * codes, but it means that the write was applied and may not have been replicated.
 *
 * @see https://github.com/mongodb/mongo/blob/master/src/mongo/base/error_codes.yml
 */
const refusals: readonly unknown[] = [10107, 13435, 13436];

/** Errors that mean the driver never sent the op. */
const unsent: readonly string[] = ['MongoServerSelectionError', 'MongoPoolClearedError'];

/** Whether an error proves that a non-transactional write had no effect. */
const isRefused = ({ name, code }: MongoError): boolean =>
  unsent.includes(name) || (name !== 'MongoWriteConcernError' && refusals.includes(code));

/**
 * Whether an error from a commit proves that the transaction was aborted. The driver retries a commit once, so other
 * errors say nothing about the first attempt.
 *
 * @see https://github.com/mongodb/specifications/blob/master/source/transactions/transactions.md#error-labels
 */
const isRolledBack = (error: MongoError): boolean =>
  error.hasErrorLabel?.('TransientTransactionError') && !error.hasErrorLabel('UnknownTransactionCommitResult');

/** The code for a conflict with another transaction. The connection remains usable. */
const writeConflict = 112;

function replicaSetClient(mapping: ServiceMapping, setting: ClientSetting): SystemClient {
  const open = (isLocal: boolean) => (isLocal ? connect(setting.endpoint) : connectPrimary(setting));
  const { connections, connect: reconnect, disconnect, close } = connectionPair(open, closeInBackground);
  return { invoke, close };

  async function invoke(op: ServiceOp): Promise<Outcome> {
    const { collection, isTransaction, execute } = mapping;
    const { options } = setting;
    const isLocal = options.readPreference === 'nearest' && !isTransaction && op.f === 'read';
    const concerns = concernsOf(options, isTransaction);
    let mayHaveApplied = false;
    let session: ClientSession | undefined;
    try {
      const mongo = connections.get(isLocal) ?? (await reconnect(isLocal));
      session = mongo.startSession({ causalConsistency: false });
      if (isTransaction) session.startTransaction({ ...concerns, readPreference: 'primary' });
      mayHaveApplied = !isTransaction;
      const documents = mongo.db(database).collection<Stored>(collection, isTransaction ? {} : concerns);
      const outcome = await execute(op, { collection: documents, session });
      if (isTransaction && outcome.type === 'ok') {
        mayHaveApplied = true;
        await session.commitTransaction();
      }
      return outcome;
    } catch (error) {
      if (error instanceof SpecError) throw error;
      const { code, message } = error as MongoError;
      if (code !== writeConflict) disconnect(isLocal);
      const provesNoEffect = isTransaction ? isRolledBack : isRefused;
      const isDefinite = !mayHaveApplied || isReadOnly(op) || provesNoEffect(error as MongoError);
      return { type: isDefinite ? 'fail' : 'info', error: message };
    } finally {
      // Aborts any uncommitted transaction.
      await session?.endSession();
    }
  }
}

export const clientFactory =
  (mapping: ServiceMapping) =>
  (setting: ClientSetting): SystemClient =>
    replicaSetClient(mapping, setting);
