/**
 * The table of all options. Flags, help, the library's types, validation, the options of schedule files, and the
 * reference page derive from it.
 */
import type { CommandName } from '../command-names.ts';
import { checkOptions } from './check-options.ts';
import { commandOptions } from './command-options.ts';
import type { OptionDefinition, OptionTable } from './definition.ts';
import { testOptions } from './test-options.ts';

const table = { ...testOptions, ...checkOptions, ...commandOptions } as const;

type Table = typeof table;
type Variant<Row, Command> = Row extends { readonly variants: infer All } ? All[Command & keyof All] : never;
type Parsed<Row> = Row extends { readonly type: { parse(...args: never): infer Value } } ? Value : never;
type ValueOf<Row, Command> = [Parsed<Variant<Row, Command>>] extends [never]
  ? Parsed<Row>
  : Parsed<Variant<Row, Command>>;
type WithDefault<Row, Command> = Extract<Row | Variant<Row, Command>, { readonly default: unknown }>;

type FieldOf<Command> = {
  [Field in keyof Table]: Command extends Table[Field]['commands'][number] ? Field : never;
}[keyof Table];
type TerminalField = {
  [Field in keyof Table]: Table[Field] extends { goesTo: 'terminal' } ? Field : never;
}[keyof Table];

/** The options of a command as the command line passes them. All are optional. */
export type GivenOptions<Command extends CommandName> = {
  readonly [Field in FieldOf<Command>]?: ValueOf<Table[Field], Command> | undefined;
};

/** The options of a command as the library takes them: in camelCase, with durations in milliseconds. @internal */
export type LibraryOptions<Command extends CommandName> = Omit<GivenOptions<Command>, TerminalField>;

/** The options of a command once the defaults are filled in. */
export type Options<Command extends CommandName> = GivenOptions<Command> & {
  readonly [Field in FieldOf<Command> as [WithDefault<Table[Field], Command>] extends [never] ? never : Field]: ValueOf<
    Table[Field],
    Command
  >;
};

/** One row of the table, as a particular command has it. */
export interface Option extends OptionDefinition {
  /** The name in the library: `timeLimitMs`. */
  readonly field: string;
  /** The name on the command line and in schedule files, without the dashes: `time-limit`. */
  readonly name: string;
}

/** The options that a command takes, in the order of the table. Without a command, all options. */
export const optionsOf = (command?: CommandName): readonly Option[] =>
  Object.entries(table as OptionTable)
    .filter(([, { commands }]) => command === undefined || commands.includes(command))
    .map(([field, row]) => ({ ...row, ...(command && row.variants?.[command]), field }))
    .map((option) => ({ ...option, name: /--([\w-]+)/.exec(option.flags)![1]! }));

export function withDefaults<Command extends CommandName>(
  command: Command,
  explicit: GivenOptions<Command>,
): Options<Command> {
  const defaults = optionsOf(command).flatMap((option) =>
    'default' in option ? [[option.field, option.default]] : [],
  );
  return Object.fromEntries([...defaults, ...Object.entries(explicit).filter(([, value]) => value !== undefined)]);
}

/** An option's line in help, with its default. */
export function helpOf({ help, isExplored, default: value, type }: Option, command: CommandName): string | undefined {
  if (help === undefined) return undefined;
  if (command === 'explore' && isExplored) return `${help.replace(/ \(default: [^)]*\)/, '')} (default: varied)`;
  return value === undefined || typeof value === 'boolean' ? help : `${help} (default: ${type.format(value)})`;
}

/** Removes the options that only the command line takes. */
export function libraryOptions<Command extends CommandName>(
  command: Command,
  explicit: GivenOptions<Command>,
): LibraryOptions<Command> {
  const fields = optionsOf(command).filter(({ goesTo }) => goesTo !== 'terminal');
  return Object.fromEntries(
    Object.entries(explicit).filter(([name]) => fields.some(({ field }) => field === name)),
  ) as LibraryOptions<Command>;
}
