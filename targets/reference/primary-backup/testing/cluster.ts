/** A primary-backup cluster that tests drive step by step. */

import type { Json } from '../../../../node-contract/message.ts';
import type { Options } from '../../../../runtime/sim/any-order/stepped-cluster.ts';
import { LeaderCluster } from '../../../shared/machines/testing/leader-cluster.ts';
import type { PrimaryBackupConfig } from '../config.ts';
import type { PrimaryBackupBody } from '../messages.ts';
import type { PrimaryBackup, PrimaryBackupDescription } from '../primary-backup.ts';
import { primaryBackup } from '../system.ts';

export class Cluster extends LeaderCluster<
  PrimaryBackup,
  PrimaryBackupConfig,
  PrimaryBackupBody,
  PrimaryBackupDescription
> {
  override readonly fates = { 'update-reply': 'late', 'transfer-state': 'twice' } as const;

  constructor(options: Options<PrimaryBackupConfig, PrimaryBackupBody> = {}) {
    super(primaryBackup, 'silence', options);
  }

  /** Writes x and returns whether the write was acknowledged. */
  write(node: string, value: Json, cut: readonly string[] = []): boolean {
    const id = this.request(`c${this.replies.length}`, node, { type: 'write', key: 'x', value } as PrimaryBackupBody);
    this.settle(cut);
    return this.replies.some(({ body }) => body.in_reply_to === id && body.type === 'write_ok');
  }

  /** Reads x. Returns undefined if there is no reply. */
  read(node: string, cut: readonly string[] = []): unknown {
    const id = this.request('c99', node, { type: 'read', key: 'x' } as PrimaryBackupBody);
    this.settle(cut);
    return (this.reply('c99', id) as { readonly value?: unknown } | undefined)?.value;
  }

  /** Runs two quorum checks, after which the primary has removed the backups in `cut`. */
  check(primary: string, cut: readonly string[]): void {
    for (let look = 0; look < 2; look++) {
      this.heartbeat(primary, cut);
      this.fire(primary, 'check-quorum');
      this.settle(cut);
    }
  }

  /** Completes pending syncs, delivers messages of the given types, and drops all others. */
  pass(...types: readonly string[]): void {
    for (let steps = 0; steps < 1000; steps++) {
      const synced = this.nodeIds.filter((id) => this.sync(id)).length;
      const message = this.network[0];
      if (message === undefined && synced === 0) return;
      if (message !== undefined && types.includes(message.body.type)) this.deliver(0);
      else this.network.shift();
    }
  }
}
