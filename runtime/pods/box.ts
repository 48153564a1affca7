/**
 * What a node's program runs in, life after life: a container, or a process in namespaces of its own. It is in the
 * network of the node's pod, and has the node's files.
 */
import type { DamagedFile, FileDamage } from '../../harness/fault.ts';
import { RuntimeFailed } from '../failure.ts';
import type { Attach } from '../os/shell.ts';

export interface BoxState {
  readonly running: boolean;
  readonly paused: boolean;
  /** In a word, for messages. */
  readonly words: string;
}

/** Programs that run side by side, by name. */
export interface Processes {
  /** Resolves when it is seen to have ended: false where there is no such process, or it did not run. */
  kill(name: string): Promise<boolean>;
  /** As `kill`, of one that stands still. */
  pause(name: string): Promise<boolean>;
  /** Starts those that were killed so; resolves when they run. */
  startAll(): Promise<void>;
  /** Those that were paused so go on. */
  resumeAll(): Promise<void>;
}

export interface Box {
  /** Makes it, with its folders. Called once. */
  create(): Promise<void>;
  /** To be called before each start. */
  readonly attach: Attach;
  /** Begins a life. */
  start(): Promise<void>;
  /** Ends the program and all that it has started, by SIGKILL. It may just have ended by itself. */
  kill(): Promise<void>;
  /** Resolves with the exit code when the program has ended: 137 after a SIGKILL. */
  wait(): Promise<number>;
  /** All of the program stands still. It may just have ended by itself. */
  pause(): Promise<void>;
  resume(): Promise<void>;
  state(): Promise<BoxState>;
  /** It gets so many percent of one core, or of the time; 100 stands for no limit. */
  limitCpu(percent: number): Promise<void>;
  /** The parts that faults of one process concern; left out where there is one. */
  readonly processes?: Processes;
  /** Called before another box takes its place, which is called the same; the node's files stay. */
  remove?(): Promise<void>;
  /** Damages one of the node's files while it does not run; undefined where it has none that could be damaged. */
  damage(fault: FileDamage): Promise<DamagedFile | undefined>;
}

/** The state that a fault was to bring about is there, or the run cannot go on. */
export async function expectState(
  box: Box,
  name: string,
  isSo: (state: BoxState) => boolean,
  what: string,
): Promise<BoxState> {
  const state = await box.state();
  if (!isSo(state)) throw new RuntimeFailed(`${name} was ${what}, and yet is ${state.words}`);
  return state;
}
