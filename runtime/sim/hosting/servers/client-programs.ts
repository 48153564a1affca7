/** Starts programs on the clients' machine, for `--client`, `--test`, and a target's own calls of `node:child_process`. */

import { constants } from 'node:os';
import { SpecError } from '../../../../harness/diagnostics/bad-input.ts';
import { orUndefined } from '../../../../harness/support/or-undefined.ts';
import { nodeCommandOf } from '../../../../harness/systems/node-command.ts';
import { NativeDisk } from '../../linux/files/disk.ts';
import { nativeLaunchOf } from '../../linux/launch.ts';
import { NativeProgram } from '../../linux/program.ts';
import type { Machine } from '../../machine/incarnation.ts';
import { runAs } from '../../machine/running.ts';
import type { Streams } from '../../machine/streams.ts';
import type { ChildCommand, ChildProgram, StartChild } from '../../nodejs/private/child-process.ts';
import { Program } from '../../nodejs/programs/program.ts';
import { launchOf } from './launch.ts';

/** Returns the words of `sh -c LINE` if the shell would only split that line, and otherwise the command itself. */
function withoutShell(command: readonly string[]): readonly string[] {
  const [shell = '', option, line = ''] = command;
  const isPlain = /^(?:\/bin\/)?sh$/.test(shell) && option === '-c' && /^[\w ./:,=@+-]+$/.test(line);
  return isPlain ? line.trim().split(/ +/) : command;
}

const nodeChildOf = (program: Program): ChildProgram => ({
  incarnation: program,
  write: (bytes) => program.after(0, () => program.process.stdin.push(bytes)),
  signal: (name) => runAs(program, () => program.signal(name)),
});

const nativeChildOf = (program: NativeProgram): ChildProgram => ({
  incarnation: program,
  write: (bytes) => (bytes === null ? program.endInput() : program.writeInput(bytes)),
  signal: (name) => (name === 'SIGKILL' ? program.signal(name) : program.deliverSignal(constants.signals[name])),
});

export class ClientPrograms {
  readonly #machine: Machine;
  readonly #supervisesNode: boolean;
  #disk: NativeDisk | undefined;

  constructor(machine: Machine, supervisesNode: boolean) {
    this.#machine = machine;
    this.#supervisesNode = supervisesNode;
  }

  /** Throws a SpecError if the program does not exist. */
  prepareNative(command: ChildCommand): (streams: Streams) => NativeProgram {
    this.#disk ??= new NativeDisk(this.#machine, false);
    const disk = this.#disk;
    const launch = runAs(undefined, () => nativeLaunchOf(disk, command));
    return (streams) => new NativeProgram(disk, { ...launch, ...streams });
  }

  /** Returns undefined if the program does not exist. A Node.js script runs on this thread, where it starts much faster. */
  prepare(child: ChildCommand): StartChild | undefined {
    const machine = this.#machine;
    const command = withoutShell(child.command);
    const isScript = !this.#supervisesNode && nodeCommandOf(command) !== undefined;
    const launch = isScript && runAs(undefined, () => orUndefined(() => launchOf(machine.id, { ...child, command })));
    if (launch) return (streams) => nodeChildOf(new Program(machine, { ...launch, ...streams }));
    try {
      const start = this.prepareNative(child);
      return (streams) => nativeChildOf(start(streams));
    } catch (error) {
      if (error instanceof SpecError && error.code === 'file-access') return undefined;
      // The client would take the error for a failed op.
      machine.world.fail(error);
      throw error;
    }
  }
}
