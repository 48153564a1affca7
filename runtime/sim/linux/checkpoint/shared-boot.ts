/**
 * The boot of a run's supervised machines, if it is shared with other runs. It is either recorded or played back, and both
 * end with a restore. A result therefore does not depend on whether the checkpoint already existed.
 */
import type { World } from '../../machine/world.ts';
import { SupervisorFailed } from '../launcher.ts';
import type { Supervisor } from '../supervisor.ts';
import type { Checkpoint, Contents } from './checkpoint.ts';
import { type Recording, TapePlayer, TapeRecorder } from './tape.ts';

/** Ends an attempt before it has written to the journal. The caller starts the run again. */
export class BootAgain extends Error {
  /** Whether the checkpoint belongs to a boot with other inputs. */
  readonly hasOtherInputs: boolean;

  constructor(hasOtherInputs: boolean) {
    super('the run cannot continue from its checkpoint');
    this.hasOtherInputs = hasOtherInputs;
  }
}

interface TapedMachine {
  readonly id: string;
  readonly supervisor: Supervisor;
  readonly tape: TapePlayer | TapeRecorder;
}

export class SharedBoot {
  readonly #checkpoint: Checkpoint;
  readonly #played: Contents | undefined;
  readonly #refusals: Map<string, string>;
  readonly #machines: TapedMachine[] = [];

  /**
   * @param played Undefined if the checkpoint is to be made.
   * @param refusals The reasons why machines cannot have an image, by their ids. They boot in each run. New ones are added.
   */
  constructor(checkpoint: Checkpoint, played: Contents | undefined, refusals: Map<string, string>) {
    this.#checkpoint = checkpoint;
    this.#played = played;
    this.#refusals = refusals;
  }

  /** Called with the empty supervisor of each new machine. */
  add(world: World, id: string, supervisor: Supervisor): void {
    const recording = this.#refusals.get(id) ?? this.#played?.get(id);
    if (typeof recording === 'string') return;
    const onDifference = (): never => {
      // The code that has caused the difference may catch errors.
      const error = new BootAgain(true);
      world.fail(error);
      throw error;
    };
    if (recording === undefined && this.#played !== undefined) onDifference();
    const tape = recording === undefined ? new TapeRecorder(supervisor.pipes) : new TapePlayer(recording, onDifference);
    supervisor.useTape(tape);
    this.#machines.push({ id, supervisor, tape });
  }

  /** Must be called between two steps, outside the simulation. Throws a BootAgain if a machine cannot continue. */
  end(): void {
    if (this.#played === undefined) this.#saveAndRestore();
    else this.#restore();
  }

  #saveAndRestore(): void {
    const recordings = new Map<string, Recording>();
    for (const { id, supervisor, tape } of this.#machines) {
      try {
        supervisor.save(this.#checkpoint.imageOf(id));
        supervisor.restore(this.#checkpoint.imageOf(id));
        recordings.set(id, (tape as TapeRecorder).recording);
      } catch (error) {
        if (!(error instanceof SupervisorFailed)) throw error;
        this.#refusals.set(id, error.message);
      }
    }
    this.#checkpoint.publish(new Map<string, Recording | string>([...recordings, ...this.#refusals]));
    if (recordings.size < this.#machines.length) throw new BootAgain(false);
  }

  #restore(): void {
    for (const { tape } of this.#machines) (tape as TapePlayer).expectEnd();
    try {
      for (const { id, supervisor } of this.#machines) supervisor.restore(this.#checkpoint.imageOf(id));
    } catch (error) {
      if (!(error instanceof SupervisorFailed)) throw error;
      // The image has been restored before, so it has been removed, or a file that it needs has changed.
      this.#checkpoint.remove();
      throw new BootAgain(false);
    }
  }
}
