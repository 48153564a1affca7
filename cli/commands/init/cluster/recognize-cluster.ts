/** Drafts a cluster file from each place in which a project shows how to start several nodes. */
import { posix } from 'node:path';
import { ProjectFiles, type Warn } from '../project/files.ts';
import { clientDraftOf, type PortFinder } from './client-entries.ts';
import { composeNodesIn } from './compose-nodes.ts';
import { type Document, documentsOf, thirdPartyPath } from './documents.ts';
import { type Entry, needsEdit } from './draft.ts';
import { formingEntriesOf, formingNotesOf } from './forming-requests.ts';
import { mayBeOwnProgram, namesPeers, ownPortsOf, seriesIn } from './node-series.ts';
import { Programs } from './programs.ts';
import { requestsIn, type ShownRequest } from './shown-requests.ts';
import { clientPortsOf, startEntries } from './start-entries.ts';

/** The file that shows the nodes, and what it proves about them. */
export interface Evidence {
  readonly path: string;
  readonly nodes: number;
  /** Whether the nodes know each other, unlike the copies of a web application. */
  readonly hasPeers: boolean;
  /** Whether they run the project's own program, as opposed to a server that it uses. */
  readonly isOwn: boolean;
  /** Whether they serve the Redis protocol, which explains a Redis client among the dependencies. */
  readonly servesRedis?: boolean;
}

export interface ClusterDraft {
  /** Absent if the project shows no nodes. */
  readonly evidence?: Evidence;
  readonly entries: readonly Entry[];
  readonly builds: readonly string[];
}

const blankStart: Entry = {
  key: 'start',
  example: './server --id {i} --listen {ip}:8080 --data {data} --peers [all {ip}:9090]',
};

/** Returns the drafts, the best first. The last one has no nodes. */
export function recognizeCluster(folder: string, warn?: Warn): readonly ClusterDraft[] {
  return new Recognizer(new ProjectFiles(folder, warn)).drafts();
}

/** Whether the draft starts a cluster of the project's program, without images and without edits. */
function startsAtOnce({ evidence, entries }: ClusterDraft): boolean {
  const { nodes, hasPeers, isOwn } = evidence!;
  return nodes >= 3 && hasPeers && isOwn && entries[0]!.key !== 'compose' && !needsEdit(entries[0]!);
}

/** Prefers a full set of nodes, then a file with few gaps, a file that tools use by default, and the top of the project. */
function costOf({ evidence, entries }: ClusterDraft, avoidsImages: boolean): number {
  const { nodes, path, hasPeers, isOwn } = evidence!;
  const gaps = entries.filter(({ value }) => value === undefined).length;
  const isCompose = entries[0]!.key === 'compose';
  const isVariant = isCompose && !/^(?:docker-)?compose\.ya?ml$/.test(posix.basename(path));
  const isProcfile = posix.basename(path) === 'Procfile';
  const major = [nodes < 3, isCompose && avoidsImages].filter(Boolean).length;
  const minor = [!hasPeers, !isOwn, isCompose, !isProcfile].filter(Boolean).length;
  return 8 * major + 2 * (gaps + minor) + Number(isVariant) + path.split('/').length;
}

const seriesPerDocumentMax = 5;

class Recognizer {
  readonly #files: ProjectFiles;
  readonly #documents: readonly Document[];
  readonly #programs: Programs;

  constructor(files: ProjectFiles) {
    this.#files = files;
    this.#documents = documentsOf(files);
    this.#programs = new Programs(files, this.#documents);
  }

  drafts(): readonly ClusterDraft[] {
    const composeFiles = this.#files.matching(/compose[\w.-]*\.ya?ml$/).filter((path) => !thirdPartyPath.test(path));
    const drafts = [
      ...this.#documents.flatMap((each) => this.#fromCommands(each)),
      ...composeFiles.flatMap((path) => this.#fromCompose(path)),
    ];
    // A script that only starts the cluster is shorter than one that also tests it.
    const sizeOf = ({ evidence }: ClusterDraft): number => this.#files.text(evidence!.path).length;
    const avoidsImages = drafts.some(startsAtOnce);
    drafts.sort((a, b) => costOf(a, avoidsImages) - costOf(b, avoidsImages) || sizeOf(a) - sizeOf(b));
    return [...drafts, this.#withClient('README.md', [blankStart], (port) => port)];
  }

  #fromCommands(document: Document): readonly ClusterDraft[] {
    const { path, commands } = document;
    const local = commands.filter(mayBeOwnProgram).map((each) => this.#programs.localize(each));
    const longestFirst = seriesIn(local).toSorted((a, b) => b.length - a.length);
    return longestFirst.slice(0, seriesPerDocumentMax).map((series) => {
      const { words, build } = series[0]!;
      const isOwn = words[0]!.startsWith('./') || /^(?:python|java$|node$|ruby$)/.test(words[0]!);
      const portsFor: PortFinder = (port) => clientPortsOf(series, port, this.#files);
      const requests = this.#requestsNear(path);
      const forming = ownPortsOf(series)
        .map((ports) => formingEntriesOf(requests, ports))
        .find(({ length }) => length > 0);
      const entries = [...startEntries(series, document, this.#files), ...(forming ?? [])];
      const servesRedis = requests.some(({ kind, port }) => kind === 'resp' && port !== '6379' && portsFor(port));
      return {
        ...this.#withClient(path, entries, portsFor, build),
        evidence: { path, nodes: series.length, hasPeers: namesPeers(series), isOwn, servesRedis },
      };
    });
  }

  #fromCompose(path: string): readonly ClusterDraft[] {
    const nodes = composeNodesIn(this.#files.text(path));
    if (nodes === undefined) return [];
    const override = this.#files.firstOf(path.replace(/\.ya?ml$/, '.override$&'));
    const entries: Entry[] = [
      { key: 'compose', value: override ? [path, override] : path, origin: path },
      { key: 'services', value: nodes.names, origin: `${path}, in which they run the same program` },
    ];
    const evidence = { path, nodes: nodes.names.length, hasPeers: nodes.isSelfContained, isOwn: nodes.isBuilt };
    return [{ ...this.#withClient(path, entries, nodes.portsFor), evidence }];
  }

  #withClient(path: string, [first, ...others]: readonly Entry[], portsFor: PortFinder, build?: string): ClusterDraft {
    const requests = this.#requestsNear(path);
    const client = clientDraftOf(requests, portsFor, this.#files);
    const hasJoin = others.some(({ key }) => key === 'join');
    const notes = [...(first!.notes ?? []), ...(hasJoin ? [] : formingNotesOf(requests))];
    return {
      entries: [{ ...first!, notes }, ...others, ...client.entries],
      builds: [...new Set([build ?? [], client.build ?? []].flat())],
    };
  }

  /** Lists the requests of a file, and then those of the READMEs in its folder and above it. */
  #requestsNear(path: string): readonly ShownRequest[] {
    const isAbove = (readme: string): boolean => !posix.relative(posix.dirname(readme), path).startsWith('..');
    const readmes = this.#documents.filter((each) => /readme[^/]*$/i.test(each.path) && isAbove(each.path)).reverse();
    const documents = new Set([...this.#documents.filter((each) => each.path === path), ...readmes]);
    return [...documents].flatMap(({ commands }) => requestsIn(commands, this.#programs));
  }
}
