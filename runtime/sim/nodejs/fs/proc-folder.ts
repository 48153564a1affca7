/** The folder /proc of a Node.js program, which shows the machine and the program's own process. */
import { constants } from 'node:fs';
import { File, Folder, type Node } from '../../../disk/disk.ts';
import { initialUptimeNs, processors } from '../../machine/facts.ts';
import { attributesOf, importedMs } from '../../machine/files/simulated-disk.ts';
import type { Incarnation } from '../../machine/incarnation.ts';
import type { ProcPath } from '../../machine/proc/proc-path.ts';
import type { ProcessFacts } from '../../machine/proc/process-files.ts';
import { unmodelledFeaturesOf } from '../../machine/unmodelled.ts';
import { schedulingOf } from '../apis/machine-facts.ts';

const factsOf = (reader: Incarnation, pid: number): ProcessFacts => ({
  id: pid,
  pid,
  parent: 1,
  group: pid,
  session: 0,
  name: 'node',
  state: 'R',
  threadCount: 1,
  startedNs: initialUptimeNs + reader.startedNs,
  cpuNs: 0,
  childrenCpuNs: 0,
  nice: reader.stateOf(schedulingOf).nice,
  policy: 0,
  processorIds: processors.ids,
  pageBytes: 4096,
  statusLines: [],
});

/** Returns a new node with the current content, or undefined if the path is absent. */
export function procNodeOf(reader: Incarnation & { readonly pid?: number }, path: ProcPath): Node | undefined {
  const { world, machine, pid = 1 } = reader;
  if (![undefined, 'self', 'thread-self', String(pid)].includes(path.process)) return undefined;
  if (path.entries.length > 0) return new Folder(attributesOf(constants.S_IFDIR | 0o555, importedMs));
  if (path.isModelledFile) {
    const file = new File(attributesOf(constants.S_IFREG | 0o444, importedMs));
    file.content.write(0, Buffer.from(path.read(reader, () => factsOf(reader, pid))));
    return file;
  }
  const use = { node: machine.id, process: 'node', feature: path.feature, error: 'ENOENT' };
  if (!path.isOptional) world.stateOf(unmodelledFeaturesOf).add(use);
  return undefined;
}
