/** Recognizes the declared commands that run once before a server starts. */
import type { DeclaredProcess } from './declarations.ts';
import type { Command } from './shell-commands.ts';

export const migrationWords = /migrat(?!ions\b)|migrations:|\bupgrade\b|db:prepare/;
/** A server's command may have these words too, so they count only in the steps before it. */
export const installationWords =
  /\b(?:install|init|set-?up|bootstrap)|create[_:-]?(?:db|tables|schema|cachetable)|\bdb[ :_-](?:create|push|sync)|\bschema\b/;
export const seedWords = /\bseed|loaddata/;
const otherWords = /makemigrations|collectstatic|compile|createsuperuser|\bwait|\b(?:py)?test\b/;
const packageInstallation = /\b(?:pip|playwright|assets|importmap)[ :]install/;

/** Whether a command is certainly not a server. */
export const isTask = (command: Command): boolean =>
  [migrationWords, seedWords, otherWords].some((words) => words.test(command.join(' ')));

export interface DatabaseStep {
  /** The command as the project declares it. */
  readonly declared: string;
  readonly command: Command;
}

/** Lists the steps of a process that create or change tables, in order. `localize` adapts one to the checkout, or rejects it. */
export function databaseStepsOf(
  { purpose, commands }: DeclaredProcess,
  localize: (command: Command) => Command | undefined,
): readonly DatabaseStep[] {
  const steps = new Map<string, DatabaseStep>();
  for (const [i, each] of commands.entries()) {
    const declared = each.join(' ');
    const mayBeServer = purpose !== 'release' && i === commands.length - 1;
    const isInstallation = installationWords.test(declared) && !mayBeServer && !isTask(each);
    if (packageInstallation.test(declared) || !(isInstallation || migrationWords.test(declared))) continue;
    const command = localize(each);
    // The branches of a script may repeat a step.
    if (command !== undefined) steps.set(String(command), { declared, command });
  }
  return [...steps.values()];
}
