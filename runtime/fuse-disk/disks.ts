/**
 * The disks of a run's nodes, as the harness sees them: folders of a file system that is a program of its own. No file in
 * them is touched from here, so that nothing waits for a program that hangs.
 */
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { FaultName } from '../../harness/fault.ts';
import type { Test } from '../../harness/resolved-test.ts';
import { SpecError } from '../../harness/spec.ts';
import { askSystem } from '../ask-system.ts';
import { RuntimeFailed } from '../failure.ts';
import { isOrphan, keptLabel, type Labels, runLabel } from '../os/labels.ts';
import { type Program, startProgram } from '../os/program.ts';
import type { DiskFault } from './faulty-disk.ts';
import { removeDisks } from './leftovers.ts';
import type { DiskOrder } from './serve-disks.ts';

/** An answer takes milliseconds. */
const answerTimeoutMs = 30_000;
const endTimeoutMs = 5000;

/** Of a node. */
export interface NodeDisk {
  /** Resolves when the node has no files any more: the program that has them has ended. */
  readonly ended: Promise<void>;
  /** For its volumes, on this machine. */
  readonly folders: readonly string[];
  /** Syncs have lost something, or may: a kill is to be a power failure. */
  readonly hasLost: boolean;
  inject(fault: DiskFault): Promise<void>;
  /** What is there now is never lost. */
  keep(): Promise<void>;
  /** The node is about to be started: what failed syncs have lost is gone. */
  reread(): Promise<void>;
  /**
   * Loses everything that no completed sync has made durable. The disk has no power while `kill` runs, so the node can
   * make nothing more durable between the failure and its exit.
   */
  failPower(kill?: () => Promise<void>): Promise<void>;
}

/** What only a disk of ours can do to a third-party system. */
export const diskFaults: ReadonlySet<FaultName> = new Set<FaultName>([
  'lose-unfsynced',
  'torn-write',
  'eio',
  'enospc',
  'failed-fsync',
  'slow-disk',
  'misdirect',
  'ignored-fsync',
  'restore-disks',
]);

/** Those of a test in which some are to fail; undefined for others, and for ftest's own nodes, whose hosts do it. */
export async function disksFor(test: Test, program: string, labels: Labels): Promise<Disks | undefined> {
  const fault = test.system.kind === 'server' ? test.faults?.find((each) => diskFaults.has(each)) : undefined;
  if (fault === undefined) return undefined;
  if (labels[keptLabel] === undefined) return Disks.open(program, labels);
  throw new SpecError(`what --keep keeps has no disks any more when ftest ends: leave it out, or the fault ${fault}`);
}

export class Disks {
  readonly #labels: Labels;
  readonly #folder: string;
  readonly #program: Program;
  readonly #said: string[];
  /** For answers, in order. */
  readonly #waiting: (() => void)[];

  private constructor(labels: Labels, folder: string, program: Program, said: string[], waiting: (() => void)[]) {
    this.#labels = labels;
    this.#folder = folder;
    this.#program = program;
    this.#said = said;
    this.#waiting = waiting;
  }

  /**
   * @param program a JavaScript file that does what cli/disks.ts does.
   * @param labels of the run.
   */
  static async open(program: string, labels: Labels): Promise<Disks> {
    await removeDisks(isOrphan);
    const folder = join(tmpdir(), `ftest-disks-${labels[runLabel]}`);
    const said: string[] = [];
    const waiting: (() => void)[] = [];
    const started = startProgram([process.execPath, program, folder, JSON.stringify(labels)], (line) => {
      if (line === 'done') waiting.shift()?.();
      else said.push(line);
    });
    const disks = new Disks(labels, folder, started, said, waiting);
    await disks.#answer();
    return disks;
  }

  async add(node: string, volumes: number): Promise<NodeDisk> {
    await this.#order({ do: 'add', node, volumes });
    let hasLost = false;
    return {
      ended: this.#program.ended,
      folders: Array.from({ length: volumes }, (_, i) => join(this.#folder, node, String(i + 1))),
      get hasLost() {
        return hasLost;
      },
      inject: (fault) => {
        if (fault.f === 'misdirect' || fault.f === 'ignored-fsync') hasLost = true;
        if (fault.f === 'restore-disks') hasLost = false;
        return this.#order({ do: 'inject', node, fault });
      },
      keep: () => this.#order({ do: 'keep', node }),
      reread: () => this.#order({ do: 'reread', node }),
      failPower: async (kill) => {
        await this.#order({ do: 'cut-power', node });
        await kill?.();
        await this.#order({ do: 'restart', node });
      },
    };
  }

  /** Resolves when nothing is left of them. */
  async close(): Promise<void> {
    const { pid, ended, end } = this.#program;
    end();
    await askSystem(endTimeoutMs, () => ended).catch(async () => {
      // It hangs, and so does whoever waits for a file.
      if (pid !== undefined) process.kill(pid, 'SIGKILL');
      await ended;
      await removeDisks((labels) => labels[runLabel] === this.#labels[runLabel]);
    });
  }

  #order(order: DiskOrder): Promise<void> {
    this.#program.write(`${JSON.stringify(order)}\n`);
    return this.#answer();
  }

  async #answer(): Promise<void> {
    const answered = new Promise<void>((resolve) => {
      this.#waiting.push(resolve);
    });
    const gone = this.#program.ended.then(() => {
      throw new RuntimeFailed(`the program that nodes have their disks in has ended: ${this.#said.join(' ')}`);
    });
    await askSystem(answerTimeoutMs, () => Promise.race([answered, gone])).catch((error: Error) => {
      throw error instanceof RuntimeFailed ? error : new RuntimeFailed(`the disks of the nodes: ${error.message}`);
    });
  }
}
