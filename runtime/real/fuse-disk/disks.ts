/**
 * The harness's interface to the nodes' disks, which are folders in a FUSE file system that a separate process serves.
 * The harness never accesses their files, so it cannot block if that process hangs.
 */

import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { SpecError } from '../../../harness/diagnostics/bad-input.ts';
import { type DiskModel, diskModelOf } from '../../../harness/options/spec-options.ts';
import type { Test } from '../../../harness/parts/test.ts';
import { hasTriggerOn } from '../../../harness/systems/server-triggers.ts';
import { diskFaults, type NodeDisk } from '../../disk/node-disk.ts';
import type { DiskEffect, OnDiskEffect } from '../../host/disk-effect.ts';
import { isOrphan, keptLabel, type Labels, runLabel } from '../../os/labels.ts';
import { type Program, startProgram } from '../../os/program.ts';
import { ReplyQueue } from '../../os/reply-queue.ts';
import { withTimeout } from '../../with-timeout.ts';
import { removeDisks } from './leftovers.ts';
import type { DiskCommand } from './serve-disks.ts';

const endTimeoutMs = 5000;

/**
 * Starts the disk server if the test injects disk faults into servers or waits for their syncs. State machines do not need it, because their
 * host injects those faults.
 */
export async function disksFor(test: Test, program: string, labels: Labels): Promise<Disks | undefined> {
  const fault = test.system.kind === 'server' ? test.faults?.find((each) => diskFaults.has(each)) : undefined;
  if (fault === undefined && !hasTriggerOn('fsync', test.triggers)) return undefined;
  if (labels[keptLabel] === undefined) return Disks.open(program, labels, diskModelOf(test.spec), test.spec.seed);
  throw SpecError.conflict(
    `--keep cannot be combined with ${fault === undefined ? 'fsync triggers' : `the fault ${fault}`}, because the disks disappear when ftest exits: omit one of them`,
  );
}

export class Disks {
  readonly #labels: Labels;
  readonly #folder: string;
  readonly #program: Program;
  readonly #replies = new ReplyQueue('the disk server');
  /** The callback of each node whose sync is to be held. */
  readonly #onHeld = new Map<string, () => void>();
  readonly #onEffect = new Map<string, OnDiskEffect>();
  readonly #model: DiskModel;
  readonly #seed: number | undefined;

  private constructor(program: string, labels: Labels, model: DiskModel, seed: number | undefined) {
    this.#labels = labels;
    this.#folder = join(tmpdir(), `ftest-disks-${labels[runLabel]}`);
    this.#model = model;
    this.#seed = seed;
    this.#program = startProgram([process.execPath, program, this.#folder, JSON.stringify(labels)], (line) => {
      const [kind, node = '', effect] = line.split(' ');
      if (line === 'done') this.#replies.deliver();
      else if (kind === 'holding') this.#onHeld.get(node)?.();
      else if (kind === 'effect') this.#onEffect.get(node)?.(effect as DiskEffect);
      else this.#replies.output.push(line);
    });
  }

  /**
   * @param program The path of a bundle of cli/disks.ts.
   * @param labels The run's labels.
   * @param seed Decides which unsynced pages survive power failures. Without it, writes are never reordered.
   */
  static async open(program: string, labels: Labels, model: DiskModel = 'ext4', seed?: number): Promise<Disks> {
    await removeDisks(isOrphan);
    const disks = new Disks(program, labels, model, seed);
    await disks.#replies.wait(disks.#program.ended);
    return disks;
  }

  async add(node: string, volumes: number): Promise<NodeDisk> {
    await this.#command({ do: 'add', node, volumes, model: this.#model, seed: this.#seed });
    let hasLostWrites = false;
    return {
      ended: this.#program.ended,
      folders: Array.from({ length: volumes }, (_, i) => join(this.#folder, node, String(i + 1))),
      get hasLostWrites() {
        return hasLostWrites;
      },
      inject: (fault) => {
        if (fault.f === 'misdirect' || fault.f === 'ignored-fsync') hasLostWrites = true;
        if (fault.f === 'restore-disks') hasLostWrites = false;
        return this.#command({ do: 'inject', node, fault });
      },
      watchEffects: (onEffect) => void this.#onEffect.set(node, onEffect),
      holdSync: (nth, onHeld) => {
        this.#onHeld.set(node, onHeld);
        return this.#command({ do: 'hold', node, nth });
      },
      syncAll: () => this.#command({ do: 'keep', node }),
      reread: () => this.#command({ do: 'reread', node }),
      failPower: async (kill) => {
        await this.#command({ do: 'cut-power', node });
        await kill?.();
        await this.#command({ do: 'restart', node });
      },
    };
  }

  /** Stops the disk server and waits until the disks are unmounted. */
  async close(): Promise<void> {
    const { pid, ended, end } = this.#program;
    end();
    await withTimeout(endTimeoutMs, () => ended).catch(async () => {
      // The server hangs, which also blocks every process that accesses its files.
      if (pid !== undefined) process.kill(pid, 'SIGKILL');
      await ended;
      await removeDisks((labels) => labels[runLabel] === this.#labels[runLabel]);
    });
  }

  #command(command: DiskCommand): Promise<void> {
    this.#program.write(`${JSON.stringify(command)}\n`);
    return this.#replies.wait(this.#program.ended);
  }
}
