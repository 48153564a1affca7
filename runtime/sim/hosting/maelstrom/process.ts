/** One incarnation of a Maelstrom node or of a client command as a simulated program, with pipes to the harness. */
import { constants } from 'node:os';
import { LineSplitter, logLineLengthMax, messageLengthMax } from '../../../host/wire.ts';
import type { Ended, NodeProcessEvents } from '../../../os/node-process.ts';
import type { RunningProcess } from '../../../stdio-cluster/platform.ts';
import type { NativeProgram } from '../../linux/program.ts';
import type { Incarnation, Machine } from '../../machine/incarnation.ts';
import { withoutSimulatorFrames } from '../../machine/stack-traces.ts';
import type { Streams } from '../../machine/streams.ts';
import type { Program } from '../../nodejs/programs/program.ts';
import { clientLatency } from '../../timed/latency.ts';

/** Passes items to another incarnation in order. A reader that was paused or busy gets several at once. */
class Pipe<Item> {
  readonly #reader: Incarnation;
  readonly #read: (items: readonly Item[]) => void;
  readonly #items: Item[] = [];
  readonly #times: number[] = [];

  constructor(reader: Incarnation, read: (items: readonly Item[]) => void) {
    this.#reader = reader;
    this.#read = read;
  }

  write(item: Item, time: number): void {
    const { world } = this.#reader;
    const last = this.#times.at(-1) ?? -1;
    this.#items.push(item);
    // Items of the same instant share an event. An item that would overtake another follows it instead.
    this.#times.push(time < last ? last + 1 : time);
    if (time !== last) world.at(this.#times.at(-1) as number, this.#reader, () => this.flush(world.now));
  }

  flush(until = Number.POSITIVE_INFINITY): void {
    const later = this.#times.findIndex((time) => time > until);
    const count = later === -1 ? this.#times.length : later;
    this.#times.splice(0, count);
    if (count > 0) this.#read(this.#items.splice(0, count));
  }
}

export class SimulatedProcess implements RunningProcess {
  readonly ended: Promise<Ended>;
  readonly #program: Program | NativeProgram;
  readonly #input: Pipe<string>;
  #pipeLength = 0;
  #streamLength = 0;
  #isKilled = false;

  constructor(machine: Machine, start: (streams: Streams) => Program | NativeProgram, events: NodeProcessEvents) {
    const output = new Pipe<() => void>(machine.world.harness, (reports) => {
      for (const report of reports) report();
    });
    const log = (line: string): void => {
      const filtered = withoutSimulatorFrames(line);
      if (filtered !== '' || line === '') events.log(filtered);
    };
    // A line leaves at the program's own time, which is later than the world's after a synchronous fsync.
    const splitterOf = (report: (line: string) => void, lengthMax: number): LineSplitter =>
      new LineSplitter((line) => output.write(() => report(line), this.#program.now), lengthMax);
    const splitters = [splitterOf(events.line, messageLengthMax), splitterOf(log, logLineLengthMax)];
    let resolve: (ended: Ended) => void;
    this.ended = new Promise((resolveEnded) => {
      resolve = resolveEnded;
    });
    this.#program = start({
      output: (fd, bytes) => splitters[fd - 1]?.push(bytes),
      exited: (code) => {
        for (const splitter of splitters) splitter.end();
        output.flush();
        const ended = this.#endingOf(code);
        events.exited(ended);
        resolve(ended);
      },
    });
    this.#input = new Pipe(this.#program, (lines) => {
      const text = lines.join('');
      this.#pipeLength -= text.length;
      this.#streamLength = this.#program.writeInput(text);
    });
  }

  write(line: string): void {
    const { world, timing, isAlive } = this.#program;
    if (!isAlive) return;
    this.#pipeLength += line.length + 1;
    this.#input.write(`${line}\n`, world.now + clientLatency.sample(timing));
  }

  get waitingLength(): number {
    return this.#pipeLength + this.#streamLength;
  }

  signal(signal: 'SIGKILL' | 'SIGSTOP' | 'SIGCONT'): void {
    if (!this.#program.isAlive) return;
    this.#isKilled = signal === 'SIGKILL';
    if (signal === 'SIGCONT') this.#program.resume();
    else this.#program.signal(signal);
  }

  #endingOf(code: number): Ended {
    const [signal] = Object.entries(constants.signals).find(([, number]) => 128 + number === code) ?? [];
    if (signal === undefined) return { how: `exited with code ${code}`, code, killed: false };
    return { how: `was terminated by ${signal}`, killed: this.#isKilled };
  }
}
