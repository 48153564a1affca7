/**
 * Accounts for a stack's checks that the history does not show: the last commands that run beside a client, those that
 * cannot run, and those that the seed has not selected.
 */
import type { Verdict } from '../../checkers/checker.ts';
import { commandExits } from '../../checkers/properties/command-exits.ts';
import type { TestCommand } from '../../harness/generators/generator.ts';
import type { Completion } from '../../harness/run/interfaces.ts';
import { isFinalCommand, isLoadCommand, selectCommands } from '../../harness/systems/command-selection.ts';
import { History } from '../../history/history.ts';
import type { Op } from '../../history/op.ts';

export interface FoundCommand extends TestCommand {
  /** The reason why it cannot run. Absent if it can. */
  readonly obstacle?: string;
}

const namesOf = (commands: readonly TestCommand[]): string => [...new Set(commands.map(({ name }) => name))].join(', ');

export class FinalChecks {
  /** The commands that `check` runs. Without a client there are none, because the workload runs them. */
  readonly due: readonly TestCommand[];
  /** Warnings about the commands that this run leaves out. */
  readonly remarks: readonly string[];
  /** The last commands of the selected template of which no copy can run. */
  readonly #blocked: readonly FoundCommand[];

  constructor(all: readonly FoundCommand[], seed: number, hasClient: boolean) {
    const runnable = all.filter(({ obstacle }) => obstacle === undefined);
    const { template, last } = hasClient ? selectCommands(all, seed, isFinalCommand) : selectCommands(runnable, seed);
    const isSelected = (each: TestCommand): boolean =>
      each.template === template && (!isFinalCommand(each) || each.kind === (last[0] ?? each).kind);
    const canRun = ({ name }: TestCommand): boolean => runnable.some((other) => other.name === name);
    this.due = hasClient ? runnable.filter((each) => isFinalCommand(each) && isSelected(each)) : [];
    this.#blocked = all.filter((each) => isFinalCommand(each) && each.template === template && !canRun(each));

    const others = all.filter(
      (each) =>
        (isFinalCommand(each) || (each.kind === 'anytime' && !hasClient)) &&
        !isSelected(each) &&
        !this.#blocked.includes(each),
    );
    const hasSeed = (check: TestCommand): boolean =>
      hasClient || runnable.some((each) => each.template === check.template && isLoadCommand(each));
    const groups = [
      [others.filter(hasSeed), 'These checks were left to other seeds, which --runs covers'],
      [others.filter((each) => !hasSeed(each)), 'These checks never run, because their template has no driver'],
      [all.filter((each) => hasClient && !isFinalCommand(each)), 'These test commands do not run beside a client'],
    ] as const;
    this.remarks = groups.flatMap(([commands, text]) => (commands.length > 0 ? `${text}: ${namesOf(commands)}.` : []));
  }

  /**
   * Runs commands one after another, and returns the verdict. Returns undefined if there is nothing to report.
   *
   * @param now returns the nanoseconds since the run began
   */
  async check(
    commands: readonly TestCommand[],
    run: (op: Op) => Promise<Completion>,
    now: () => number,
  ): Promise<Verdict | undefined> {
    const lines: Op[] = [];
    for (const [process, { name: f, node }] of commands.entries()) {
      const op: Op = { index: lines.length, time: now(), type: 'invoke', process, f, node, value: null };
      const { type, value } = await run(op);
      lines.push(op, { ...op, index: op.index + 1, time: now(), type, value });
    }
    const verdict = lines.length === 0 ? undefined : commandExits.check(History.from(lines));
    const [blocked] = this.#blocked;
    if (verdict?.valid === false || blocked === undefined) return verdict;
    return { ...verdict, valid: 'unknown', reason: `${blocked.name} cannot run, because ${blocked.obstacle}` };
  }
}
