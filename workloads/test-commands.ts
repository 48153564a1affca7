/**
 * Schedules the test commands in a stack's containers, by the rules of Antithesis's test templates. Each execution of a
 * command is one op.
 *
 * @see https://antithesis.com/docs/test_templates/test_composer_reference/
 */
import { commandExits } from '../checkers/properties/command-exits.ts';
import * as gen from '../harness/generators/combinators.ts';
import type { Context, Generator, OpDraft, TestCommand } from '../harness/generators/generator.ts';
import type { Workload } from '../harness/parts/test-parts.ts';
import type { TestSpec } from '../harness/spec/spec.ts';
import {
  isDriver,
  onRunningNodes,
  type Selection,
  selectCommands,
  soloTimeoutMs,
} from '../harness/systems/command-selection.ts';
import { testCommands } from '../harness/systems/stack.ts';
import { displayList } from '../history/display.ts';
import type { Op } from '../history/op.ts';
import { customService } from '../node-contract/services/custom-service.ts';

/** How long drivers may keep running after the time limit, unless an `eventually_` command is to end the run. */
const graceMs = 60_000;

/** Tracks the running commands, and decides which may start. */
class Scheduler {
  readonly #spec: TestSpec;
  readonly #running = new Map<Op['process'], TestCommand>();
  /** The reason why the selected last commands could not run. */
  skipped: string | undefined;
  #selection: Selection | undefined;
  #hasDriverStarted = false;
  #wasAnyKilled = false;
  #hasFirstFailed = false;
  /** While set, no parallel driver starts, so that a serial driver gets its turn. */
  #isSerialNext = false;

  constructor(spec: TestSpec) {
    this.#spec = spec;
  }

  watch(context: Context, { process, type, f, node, error }: Op): void {
    const command = context.view.testCommands?.find((each) => each.name === f && each.node === node);
    if (command === undefined) return;
    if (type === 'invoke') {
      this.#running.set(process, command);
      if (command.kind === 'serial_driver') this.#isSerialNext = false;
      return;
    }
    this.#running.delete(process);
    this.#hasFirstFailed ||= command.kind === 'first' && type !== 'ok';
    this.#wasAnyKilled ||= type === 'info';
    if (!isDriver(command) || error === 'not-started' || error === 'connection-refused') return;
    this.#hasDriverStarted = true;
    if (command.kind === 'parallel_driver')
      this.#isSerialNext ||= context.stream('commands').chance(1, 2 * this.#spec.concurrency);
  }

  wholeRun(faults: readonly Generator[], heal: Generator): Generator {
    const { timeLimitMs, rate } = this.#spec;
    const load = gen.deferred((context) => {
      const commands = gen.clients(gen.stagger(1000 / rate, this.#load(context.time / 1e6 + timeLimitMs)));
      const isDone = (): boolean =>
        this.#hasFirstFailed ||
        (this.#hasDriverStarted && this.#selected(context).drivers[0]?.kind === 'singleton_driver');
      return gen.until(isDone, gen.timeLimit(timeLimitMs, gen.anyInOrder(commands, ...faults)));
    });
    return gen.phases(
      gen.deferred((context) => runAlone(this.#selected(context).first)),
      gen.phase('faults'),
      // The heal does not wait for running commands, which may be blocked by a fault.
      gen.sequence(load, heal),
      gen.phase('recovery'),
      gen.deferred((context) => {
        const isRunning = (node: string): boolean => context.view.stateOf(node) === 'running';
        return gen.phases(...onRunningNodes(this.#lastCommands(this.#selected(context)), isRunning).map(runAlone));
      }),
    );
  }

  #selected({ view }: Context): Selection {
    this.#selection ??= selectCommands(view.testCommands ?? [], this.#spec.seed);
    return this.#selection;
  }

  #lastCommands({ last, fallback, drivers }: Selection): readonly TestCommand[] {
    const hasNoDriver = drivers.length > 0 && !this.#hasDriverStarted;
    const obstacle = this.#hasFirstFailed
      ? 'the first_ command failed'
      : hasNoDriver
        ? 'no driver had started'
        : undefined;
    const reason = obstacle ?? (last[0]?.kind === 'finally' && this.#wasAnyKilled ? 'a command was killed' : undefined);
    if (reason === undefined || last.length === 0) return last;
    this.skipped = `${displayList([...new Set(last.map(({ name }) => name))])} could not run, because ${reason}`;
    return obstacle === undefined ? fallback : [];
  }

  #load(endMs: number): Generator {
    return gen.ignoringEvents((context, self) => {
      const selection = this.#selected(context);
      const startable = this.#startable(selection).filter(({ node }) => context.view.stateOf(node) === 'running');
      if (context.freeCount === 0 || startable.length === 0) return ['pending', self];
      const timeoutMs = endMs - context.time / 1e6 + (selection.last[0]?.kind === 'eventually' ? 0 : graceMs);
      return [draftOf(context.stream('commands').pick(startable), Math.max(1, Math.ceil(timeoutMs))), self];
    });
  }

  #startable({ drivers, anytime }: Selection): readonly TestCommand[] {
    const running = [...this.#running.values()];
    const runningDrivers = running.filter(isDriver);
    const exclusive = drivers.filter(({ kind }) => kind !== 'parallel_driver');
    const parallel = drivers.filter(({ kind }) => kind === 'parallel_driver');
    const idle = anytime.filter((command) => !running.includes(command));
    if (exclusive.length > 0 && (this.#isSerialNext || parallel.length === 0)) {
      return runningDrivers.length === 0 ? [...exclusive, ...idle] : idle;
    }
    return runningDrivers.every(({ kind }) => kind === 'parallel_driver') ? [...parallel, ...idle] : idle;
  }
}

const draftOf = ({ name, node }: TestCommand, timeoutMs: number): OpDraft => ({
  f: name,
  node,
  value: null,
  timeoutMs,
});

const runAlone = (command: TestCommand | undefined): Generator =>
  command === undefined ? gen.nothing : gen.clients(gen.once(draftOf(command, soloTimeoutMs)));

export const testCommandsWorkload: Workload = {
  name: testCommands,
  summary: "Runs the test commands in a Compose stack's containers. Checks their exit codes and assertions.",
  service: testCommands,
  ownService: customService(testCommands, []),
  keepsToNode: true,
  create({ spec }) {
    const scheduler = new Scheduler(spec);
    return {
      generator: gen.nothing,
      probes: [],
      watch: (context, event) => scheduler.watch(context, event),
      wholeRun: (faults, heal) => scheduler.wholeRun(faults, heal),
      checkers: [
        {
          name: commandExits.name,
          check(history) {
            const verdict = commandExits.check(history);
            if (verdict.valid === false || scheduler.skipped === undefined) return verdict;
            return { ...verdict, valid: 'unknown', reason: scheduler.skipped };
          },
        },
      ],
    };
  },
};
