/** A Raft log that keeps the cluster membership in step with its configuration entries (Ongaro 2014, §4.1). */
import { EntryLog } from '../../shared/replicated-log/entry-log.ts';
import type { Members } from './members.ts';
import type { Entry } from './messages.ts';

export class RaftLog extends EntryLog<Entry> {
  readonly members: Members;

  constructor(members: Members) {
    super();
    this.members = members;
  }

  override append(entries: readonly Entry[]): void {
    let index = this.lastIndex;
    super.append(entries);
    for (const { command, members } of entries) {
      index++;
      if (command === null && members !== undefined) this.members.append(index, members);
    }
  }

  override truncate(index: number): void {
    super.truncate(index);
    this.members.truncate(index);
  }

  override reset(index: number, term: number): void {
    super.reset(index, term);
    this.members.truncate(index + 1);
  }
}
