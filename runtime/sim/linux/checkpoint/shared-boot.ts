/**
 * The boot of a run's supervised machines, if it is shared with other runs. It is either recorded or played back, and both
 * end with a restore. A result therefore does not depend on whether the checkpoint already existed.
 *
 * A boot may have a chain of checkpoints. Each is made from the latest one before it that exists, and its tape starts with that one's.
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
  tape: TapePlayer | TapeRecorder;
}

/** The way of one attempt through the chain of checkpoints. */
interface BootRoute {
  /** The latest checkpoint that exists, and the number of those before it. */
  readonly from?: { readonly checkpoint: Checkpoint; readonly contents: Contents; readonly index: number } | undefined;
  /** The later checkpoint that this attempt makes. Unless it is the last, the run then starts again. */
  readonly makes?: { readonly checkpoint: Checkpoint; readonly index: number; readonly isLast: boolean } | undefined;
}

/**
 * Finds the latest checkpoint of a chain, and claims the next that is needed. It waits if another thread is making that.
 *
 * Each new checkpoint costs a playback from the start, so making all would take quadratic time. Only three are made: the first,
 * which all chains share, the last, and the one at `commonIndex`.
 */
export async function routeAlong(chain: readonly Checkpoint[], commonIndex = 0): Promise<BootRoute> {
  const wanted = [0, commonIndex, chain.length - 1];
  for (const index of wanted) chain[index]!.touch();
  const latest = chain.findLastIndex((checkpoint) => checkpoint.touch());
  let from: BootRoute['from'];
  for (const [index, checkpoint] of [...chain.entries()].slice(Math.max(0, latest))) {
    if (index !== latest && !wanted.includes(index)) continue;
    const contents = index === latest ? checkpoint.read() : await checkpoint.open();
    if (contents !== undefined) from = { checkpoint, contents, index };
    else if (index === latest) return routeAlong(chain, commonIndex);
    else return { from, makes: { checkpoint, index, isLast: index === chain.length - 1 } };
  }
  return { from };
}

export class SharedBoot {
  readonly #route: BootRoute;
  readonly #refusals: Map<string, string>;
  readonly #machines: TapedMachine[] = [];
  /** Undefined while the boot is recorded. */
  #played: Contents | undefined;
  #passedCheckpoints = 0;

  /** @param refusals The reasons why machines cannot have an image, by their ids. They boot in each run. New ones are added. */
  constructor(route: BootRoute, refusals: Map<string, string>) {
    this.#route = route;
    this.#played = route.from?.contents;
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
  passCheckpoint(): void {
    const { from, makes } = this.#route;
    const index = this.#passedCheckpoints++;
    if (index === from?.index) {
      this.#restore(from.checkpoint);
      if (makes !== undefined) this.#recordFrom(from.contents);
    } else if (index === makes?.index) {
      this.#saveAndRestore(makes.checkpoint);
      if (!makes.isLast) throw new BootAgain(false);
    }
  }

  #recordFrom(contents: Contents): void {
    this.#played = undefined;
    for (const machine of this.#machines) {
      machine.tape = new TapeRecorder(machine.supervisor.pipes, contents.get(machine.id) as Recording);
      machine.supervisor.useTape(machine.tape);
    }
  }

  #saveAndRestore(checkpoint: Checkpoint): void {
    const recordings = new Map<string, Recording>();
    for (const { id, supervisor, tape } of this.#machines) {
      try {
        supervisor.save(checkpoint.imageOf(id));
        supervisor.restore(checkpoint.imageOf(id));
        recordings.set(id, (tape as TapeRecorder).recording);
      } catch (error) {
        if (!(error instanceof SupervisorFailed)) throw error;
        this.#refusals.set(id, error.message);
      }
    }
    checkpoint.publish(
      new Map<string, Recording | string>([...(this.#route.from?.contents ?? []), ...recordings, ...this.#refusals]),
    );
    if (recordings.size < this.#machines.length) throw new BootAgain(false);
  }

  #restore(checkpoint: Checkpoint): void {
    for (const { tape } of this.#machines) (tape as TapePlayer).expectEnd();
    try {
      for (const { id, supervisor } of this.#machines) supervisor.restore(checkpoint.imageOf(id));
    } catch (error) {
      if (!(error instanceof SupervisorFailed)) throw error;
      // The image has been restored before, so it has been removed, or a file that it needs has changed.
      checkpoint.remove();
      throw new BootAgain(false);
    }
  }
}
