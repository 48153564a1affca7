/** Notices the data that an application keeps outside its `databases`, because a race there cannot be found. */

import { defaultRole, type NamedNode } from '../../runtime/cluster/addresses.ts';
import type { Statement, UncomparedData } from '../model/trial.ts';
import type { TrialSetting } from './setting.ts';

/** Logs, compiled code, and the files with which processes find each other. Such a name only makes the gap less prominent. */
const incidentalFile = /\.(?:log(?:\.\d+)?|out|pid|lock|pyc)$|-shm$/;
const incidentalFolder = /^.*?\/(?:logs?|\.?cache|__pycache__|hsperfdata_\w+|[\w.-]*compile-cache[\w.-]*)\//;

function describeFiles(role: string, paths: readonly string[]): readonly UncomparedData[] {
  const files = new Set(paths.map((path) => incidentalFolder.exec(path)?.[0] ?? path));
  const isIncidental = (file: string): boolean => incidentalFolder.test(file) || incidentalFile.test(file);
  return [...files].map((file) => ({ role, file, ...(isIncidental(file) && { isIncidental: true }) }));
}

export class UncomparedDataWatch {
  readonly #setting: TrialSetting;
  /** The nodes that are neither databases nor stand-ins. */
  readonly #nodes: readonly Pick<NamedNode, 'node' | 'role'>[];
  readonly #filesBefore: ReadonlyMap<string, ReadonlyMap<string, string>>;

  /** Must be called before the test. */
  constructor(setting: TrialSetting) {
    this.#setting = setting;
    this.#nodes = setting.nodes.filter(({ url, standIn }) => url === undefined && standIn === undefined);
    this.#filesBefore = new Map(this.#nodes.map(({ node }) => [node, this.#filesOf(node)]));
  }

  /** @param statements All that the nodes have sent since. */
  conclude(statements: readonly Statement[]): readonly UncomparedData[] {
    const receivers = new Set([
      // A server that is only a role gets statements, or speaks a protocol that ftest cannot read.
      ...statements.flatMap(({ isOpaque, writes }) => (isOpaque ? writes : [])),
      ...this.#setting.holds.unreadableLinks.map((link) => link.split(' ').at(-1)),
    ]);
    return this.#nodes.flatMap(({ node, role = defaultRole }): readonly UncomparedData[] => {
      if (receivers.has(node) || receivers.has(role)) return [{ role }];
      const before = this.#filesBefore.get(node)!;
      const changed = [...this.#filesOf(node)].flatMap(([path, version]) => (before.get(path) === version ? [] : path));
      return describeFiles(role, changed);
    });
  }

  #filesOf(node: string): ReadonlyMap<string, string> {
    return this.#setting.scope.fileVersionsOf?.(node) ?? new Map();
  }
}
