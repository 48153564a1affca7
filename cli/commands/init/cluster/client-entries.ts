/** Chooses the client, the write, and the read of a cluster file. */

import { displayList } from '../../../../history/display.ts';
import { type ClientKind, clientKinds } from '../../../../targets/real/cluster-file/client-line.ts';
import { isSql } from '../../../../targets/real/cluster-file/promises.ts';
import type { ProjectFiles } from '../project/files.ts';
import type { Entry } from './draft.ts';
import { protoEntries } from './proto-requests.ts';
import { isRead, isWrite, type RequestLines, withPlaceholders } from './request-pair.ts';
import type { ShownRequest } from './shown-requests.ts';

/** Returns the nodes' ports that correspond to the port of an example, if the project shows them. */
export type PortFinder = (shownPort: string | undefined) => string | undefined;

export interface ClientDraft {
  readonly entries: readonly Entry[];
  readonly build?: string | undefined;
}

const examples: Partial<Record<ClientKind, readonly [write: string, read: string]>> = {
  http: ['PUT /kv/{key} {value}', 'GET /kv/{key}'],
  resp: ['SET {key} {value}', 'GET {key}'],
  line: ['PUT {key} {value}', 'GET {key}'],
  grpc: ['KV/Put {"key": "{key}", "value": "{value}"}', 'KV/Get {"key": "{key}"}'],
  command: ['./kvctl --server {ip}:{port} put {key} {value}', './kvctl --server {ip}:{port} get {key}'],
};

const requestsMax = 100;
const writesMax = 20;

interface Pair {
  readonly write: ShownRequest;
  readonly read: ShownRequest;
  readonly lines: RequestLines;
}

function clientEntry(
  { kind, port, origin }: Pick<ShownRequest, 'kind' | 'port' | 'origin'>,
  portsFor: PortFinder,
): Entry {
  const ports = portsFor(port);
  if (ports !== undefined) return { key: 'client', value: `${kind} ${ports}`, origin };
  return {
    key: 'client',
    example: `${kind} ${port ?? 8080}`,
    notes: ['Give one port for all nodes, or one for each.'],
  };
}

/** Lists the writes with their reads. Reads without options come first. */
function pairsIn(requests: readonly ShownRequest[]): readonly Pair[] {
  const reads = requests.filter(isRead);
  const pairsWith = (write: ShownRequest): readonly Pair[] =>
    reads.flatMap((read) => {
      const lines = withPlaceholders(write, read);
      return lines ? { write, read, lines } : [];
    });
  return requests
    .filter(isWrite)
    .slice(0, writesMax)
    .flatMap(pairsWith)
    .sort((a, b) => a.lines.readOptions.length - b.lines.readOptions.length);
}

const canChooseNode = ({ write, read }: Pair): boolean =>
  write.kind !== 'command' || (write.port !== undefined && read.port !== undefined);

function fromPair({ write, read, lines }: Pair, portsFor: PortFinder, files: ProjectFiles): ClientDraft {
  const method = write.kind === 'grpc' && /\w+$/.exec(write.words[0]!)?.[0];
  const proto = method && files.find(/\.proto$/, new RegExp(`\\brpc\\s+${method}\\b`));
  const writeNotes = write.words
    .filter((word) => /^[\w-]+: \d+$/.test(word))
    .map((header) => `Edit: every write sends "${header}". If that is a request id, use {unique}.`);
  const readNotes = lines.readOptions.map((name) => `Edit: if the option ${name} allows stale reads, remove it.`);
  const entries: Entry[] = [
    clientEntry(write, portsFor),
    ...(proto ? [{ key: 'proto', value: proto, origin: proto } as const] : []),
    { key: 'write', value: lines.write, origin: write.origin, notes: writeNotes },
    { key: 'read', value: lines.read, origin: read.origin, notes: readNotes },
  ];
  return { entries, build: write.build };
}

/** Such commands would always reach the same node, so they are only examples. */
function fromPairWithoutAddress({ write, lines }: Pair, portsFor: PortFinder): ClientDraft {
  const notes = ["Add the command's option for a node's address, with {ip}:{port}."];
  const requests = (['write', 'read'] as const).map((key) => ({ key, example: lines[key], notes }));
  return { entries: [clientEntry(write, portsFor), ...requests], build: write.build };
}

function fromSql(requests: readonly ShownRequest[], portsFor: PortFinder): ClientDraft | undefined {
  const session = requests.find(({ kind, port }) => isSql(kind) && portsFor(port));
  if (session === undefined) return undefined;
  const { settings = {}, origin } = session;
  const entries = (['user', 'database'] as const).flatMap((key) =>
    settings[key] ? { key, value: settings[key], origin } : [],
  );
  return { entries: [clientEntry(session, portsFor), ...entries] };
}

function fromProto(portsFor: PortFinder, files: ProjectFiles): ClientDraft | undefined {
  const entries = protoEntries(files);
  if (entries.length === 0) return undefined;
  return {
    entries: [clientEntry({ kind: 'grpc', port: undefined, origin: String(entries[0]!.value) }, portsFor), ...entries],
  };
}

function withExamples(requests: readonly ShownRequest[], portsFor: PortFinder): ClientDraft {
  // Servers of any protocol use HTTP for their metrics and administration.
  const mayCarryData = ({ kind, method, words }: ShownRequest): boolean =>
    kind !== 'http' || method === 'PUT' || isWrite({ kind, words });
  const shown = requests.find((each) => each.port !== undefined && mayCarryData(each) && portsFor(each.port));
  const [write, read] = examples[shown?.kind ?? 'http']!;
  const notes = [`The kinds are ${displayList(clientKinds)}.`];
  const client: Entry = shown
    ? clientEntry(shown, portsFor)
    : { key: 'client', example: `http ${portsFor(undefined) ?? 8080}`, notes };
  return { entries: [client, { key: 'write', example: write }, { key: 'read', example: read }] };
}

/** Prefers a protocol to the project's own command, which costs a process for each request. */
export function clientDraftOf(shown: readonly ShownRequest[], portsFor: PortFinder, files: ProjectFiles): ClientDraft {
  const requests = shown
    .slice(0, requestsMax)
    .sort((a, b) => Number(a.kind === 'command') - Number(b.kind === 'command'));
  const pairs = pairsIn(requests);
  const complete = pairs.find(canChooseNode);
  if (complete) return fromPair(complete, portsFor, files);
  return (
    fromSql(requests, portsFor) ??
    fromProto(portsFor, files) ??
    (pairs[0] ? fromPairWithoutAddress(pairs[0], portsFor) : withExamples(requests, portsFor))
  );
}
