/** The parts of a TestSpec that only a test of a program (`--bin`) has. */
import { accessSync, constants, existsSync, readFileSync, statSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { BadInput, SpecError } from '../../harness/diagnostics/bad-input.ts';
import type { ProgramSpec, RuntimeName, TestSpec } from '../../harness/spec/spec.ts';
import { orUndefined } from '../../harness/support/or-undefined.ts';
import { nodeCommandOf } from '../../harness/systems/node-command.ts';
import { isWebAssembly, simulatedCommandOf } from '../../runtime/sim/hosting/maelstrom/command.ts';
import { programCommand } from '../../runtime/stdio-cluster/program.ts';
import type { GivenOptions } from '../options/table.ts';

export const defaultRuntimeOf = (program: ProgramSpec): RuntimeName => (isWebAssembly(program) ? 'sim' : 'process');

/** Whether the simulator can run the program without the supervisor. */
export function isJavaScript(program: ProgramSpec): boolean {
  const command = orUndefined(() => {
    checkPrograms(program, 'sim');
    return simulatedCommandOf(programCommand(program));
  }, BadInput);
  return command !== undefined;
}

/** Throws a BadInput or a SpecError unless the runtime can run the program, and the one that an upgrade switches to. */
export function checkPrograms({ bin: first, args }: ProgramSpec, runtime: RuntimeName, upgradeTo = ''): void {
  const upgradeBin = /(?:^|,)bin=([^,]+)/.exec(upgradeTo)?.[1];
  for (const bin of upgradeBin === undefined ? [first] : [first, upgradeBin]) {
    if (runtime === 'sim') {
      // The interpreter need not be installed, because the simulator takes its place.
      if (nodeCommandOf([bin, ...args]) === undefined) findProgram(bin);
      if (simulatedCommandOf(programCommand({ bin, args })) === undefined) checkExecutable(bin);
    } else if (isWebAssembly({ bin })) {
      throw SpecError.unsupported(`${bin} is WebAssembly, which runs only in the simulator: use --runtime sim`);
    } else checkExecutable(bin);
  }
}

function findProgram(bin: string): string {
  const candidates = bin.includes('/')
    ? [bin]
    : [bin, ...(process.env.PATH ?? '').split(delimiter).map((folder) => join(folder, bin))];
  const path = candidates.find((candidate) => existsSync(candidate));
  if (path === undefined) throw BadInput.fileAccess(`--bin ${bin} does not exist`);
  if (statSync(path).isDirectory()) throw BadInput.fileAccess(`--bin ${bin} is a folder, not a program`);
  return path;
}

function checkExecutable(bin: string): void {
  const path = findProgram(bin);
  try {
    accessSync(path, constants.X_OK);
  } catch {
    throw BadInput.fileAccess(
      `${bin} is not executable: run chmod +x ${bin}, or name its interpreter, as in --bin python3 -- ${bin}`,
    );
  }
}

/** As in Maelstrom, `--node-count` takes precedence and starts at n0. The names from the other options are combined. */
export function programNodesOf({
  nodes,
  node = [],
  nodesFile,
  nodeCount,
}: GivenOptions<'bin'>): Pick<TestSpec, 'nodes' | 'nodeNames'> {
  if (nodeCount !== undefined) {
    return { nodes: nodeCount, nodeNames: Array.from({ length: nodeCount }, (_, i) => `n${i}`) };
  }
  const names = [...namesInFile(nodesFile), ...(typeof nodes === 'object' ? nodes : []), ...node];
  if (names.length === 0) return { nodes: typeof nodes === 'number' ? nodes : 5 };
  if (typeof nodes === 'number') {
    throw SpecError.conflict(
      `--nodes ${nodes} is a number of nodes, so it cannot be combined with --node or --nodes-file`,
    );
  }
  const invalidName = names.find((name) => !/^[A-Za-z0-9_.:-]+$/.test(name) || name.startsWith('c'));
  if (invalidName !== undefined) {
    throw BadInput.invalidValue(
      `invalid node name ${JSON.stringify(invalidName)}: use letters and digits, as in n1, and do not start with c, which marks a client`,
    );
  }
  const repeated = names.find((name, i) => names.indexOf(name) < i);
  if (repeated !== undefined) throw BadInput.conflict(`the node ${repeated} is named twice`);
  return { nodes: names.length, nodeNames: names };
}

function namesInFile(path: string | undefined): readonly string[] {
  if (path === undefined) return [];
  let text: string;
  try {
    text = readFileSync(path, 'utf8');
  } catch (error) {
    throw BadInput.fileAccess(`--nodes-file cannot read ${path}: ${(error as Error).message}`);
  }
  const names = text.split(/\s+/).filter((name) => name !== '');
  if (names.length === 0)
    throw BadInput.invalidValue(`--nodes-file expects one node name on each line, but ${path} is empty`);
  return names;
}
