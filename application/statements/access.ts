/** Follows what statements read and write, and their transactions. This chooses where to hold a request. */

import { getOrInsert } from '../../checkers/group-by.ts';
import type { DatabaseProtocol, SqlProtocol } from '../../harness/recording/database-protocol.ts';
import type { DecodedRequest, TransactionState } from '../../harness/recording/decoded-request.ts';
import type { ProgramStep } from '../../harness/recording/program-steps.ts';
import { siteNamesOf } from '../../harness/recording/site-names.ts';
import { cachedByText } from '../../harness/support/text-cache.ts';
import type { Footprint, Resources } from '../statements/footprint.ts';
import { scanResources } from '../statements/scanned-footprint.ts';
import { SqlFootprints } from '../statements/sql-footprint.ts';
import { controlsOf, type TransactionEnd } from '../statements/transaction-control.ts';
import { redisFootprintOf, redisSiteOf } from './redis-footprint.ts';

export { resourcesOf } from '../statements/footprint.ts';

export type Protocol = DatabaseProtocol | 'http';

/** A commit writes what its transaction has written. */
export interface Access extends Footprint {
  /** The text without its values. That of a commit includes the transaction's last write. */
  readonly site: string;
  /** Identifies the explicit transaction within the run. */
  readonly transaction?: number | undefined;
  /** Present if it ends that transaction. The commit of a transaction that has failed is a rollback. */
  readonly ends?: TransactionEnd;
  /** Whether it makes writes visible and permanent. */
  readonly commits: boolean;
}

/** Without `decoded`, the request counts as a call of another service. */
type Request = Pick<ProgramStep, 'text' | 'decoded'>;

interface OpenTransaction {
  readonly number: number;
  readonly writes: Set<string>;
  /** The site after which its commit is named. */
  lastWrite?: string;
  /** Whether the server has reported it as open. */
  isReported?: boolean;
}

/** Without autocommit, MySQL reports a transaction only once that has used a table of InnoDB. */
const hasEnded = ({ isReported }: OpenTransaction, state: TransactionState | undefined): boolean =>
  state === 'idle' || (state === 'implicit' && isReported === true);

const writeScannerFor = (protocol: SqlProtocol) =>
  cachedByText((sql) => scanResources(sql, protocol).writes.length > 0);

const writeScanners = new Map<SqlProtocol, (sql: string) => boolean>();

/** Follows the transactions on all connections of a run. The state that a server reports overrides the predicted one. */
export class AccessReader {
  readonly #open = new Map<string, OpenTransaction>();
  readonly #databases = new Map<string, SqlFootprints>();
  #transactions = 0;

  /** @param receiver The name of the database or service. */
  read(receiver: string, connection: string, request: Request): Access {
    const { text, decoded } = request;
    const [site, withoutData = ''] = decoded && 'command' in decoded ? [redisSiteOf(text)] : siteNamesOf({ text });
    const footprint = this.#footprintOf(receiver, decoded);
    const { verb, reads, writes } = footprint;
    const state = decoded && 'sql' in decoded ? decoded.state : undefined;
    const controls = controlsOf(decoded);

    const earlier = this.#open.get(connection);
    const isOver = earlier !== undefined && hasEnded(earlier, state);
    // A client still ends a transaction that the server has rolled back.
    let open = isOver && verb !== 'commit' && verb !== 'rollback' ? undefined : earlier;
    const isReported = state === 'open' || state === 'failed';
    const beginsImplicitly = state === 'implicit' && reads.length + writes.length > 0;
    if (isReported || beginsImplicitly || controls[0]?.action === 'begin') open ??= this.#begin();
    const end =
      controls.find(({ action }) => action === 'commit') ?? controls.find(({ action }) => action === 'rollback');
    const next = end === undefined ? open : controls.at(-1)!.action === 'begin' ? this.#begin() : undefined;
    if (next === undefined) this.#open.delete(connection);
    else this.#open.set(connection, next);
    if (open === undefined) return { ...footprint, site, commits: writes.length > 0 };

    open.isReported ||= isReported;
    for (const resource of writes) open.writes.add(resource);
    if (this.#namesCommit(request, withoutData, footprint)) open.lastWrite = site;
    const access = { ...footprint, site, transaction: open.number, commits: false };
    if (end?.action !== 'commit') return end === undefined ? access : { ...access, ends: 'rollback' };
    const { word } = controls.at(-1)!;
    if (word !== undefined && open.lastWrite !== undefined) access.site = `${word} after ${open.lastWrite}`;
    const isUndone = verb === 'commit' && (isOver || state === 'failed');
    return isUndone
      ? { ...access, ends: 'rollback' }
      : { ...access, ends: 'commit', writes: [...open.writes], commits: open.writes.size > 0 };
  }

  /** Returns what a request uses by itself, whatever transaction it belongs to. */
  readAlone(receiver: string, { decoded }: Request): Footprint {
    return this.#footprintOf(receiver, decoded);
  }

  /** Returns undefined unless the step is a statement. */
  readStep(step: ProgramStep): Access | undefined {
    const { kind, decoded, from, to = '', connection } = step;
    return kind === 'request' && decoded !== undefined ? this.read(to, `${from} ${connection}`, step) : undefined;
  }

  #begin(): OpenTransaction {
    return { number: ++this.#transactions, writes: new Set() };
  }

  #footprintOf(receiver: string, request: DecodedRequest | undefined): Footprint {
    if (request === undefined) return { verb: 'call', reads: [], writes: [receiver], isOpaque: true };
    if ('command' in request) return redisFootprintOf(request, receiver);
    if ('sql' in request)
      return getOrInsert(this.#databases, receiver, () => new SqlFootprints(request.protocol)).of(request.sql);
    return request.method === 'GET' || request.method === 'HEAD'
      ? { verb: 'select', reads: [receiver], writes: [] }
      : { verb: 'call', reads: [], writes: [receiver] };
  }

  /** Finding files store the sites of commits, so these must not depend on the parser. */
  #namesCommit({ decoded }: Request, withoutData: string, { writes }: Footprint): boolean {
    if (decoded === undefined || !('sql' in decoded)) return writes.length > 0;
    return getOrInsert(writeScanners, decoded.protocol, () => writeScannerFor(decoded.protocol))(withoutData);
  }
}

const covers = (resource: string, other: string): boolean =>
  resource === other || (resource.endsWith(' *') && other.startsWith(resource.slice(0, -1)));

export const overlaps = (some: readonly string[], others: readonly string[]): boolean =>
  some.some((one) => others.some((other) => covers(one, other) || covers(other, one)));

/** Whether the order of the two may matter. */
export const conflicts = (a: Resources, b: Resources): boolean =>
  overlaps(a.writes, b.writes) || overlaps(a.writes, b.reads) || overlaps(a.reads, b.writes);

/** Returns the access as if it only read these tables. */
export function withoutWritesTo<Each extends Access>(access: Each, tables: readonly string[]): Each {
  const writes = access.writes.filter((table) => !tables.includes(table));
  if (writes.length === access.writes.length) return access;
  return {
    ...access,
    reads: [...access.writes, ...access.reads],
    writes,
    commits: access.commits && writes.length > 0,
  };
}
