import { frameworks } from './frameworks.ts';
import type { TestProgram } from './test-run.ts';

/** The variables of a shell that differ between two starts of the same command, and one that names a folder of this machine. */
const volatileVariables = ['_', 'SHLVL', 'OLDPWD', 'PWD', 'TMPDIR'];

export const withoutVolatile = (variables: Readonly<Record<string, string | undefined>>): Record<string, string> =>
  Object.fromEntries(
    Object.entries(variables).flatMap(([name, value]) =>
      value === undefined || volatileVariables.includes(name) ? [] : [[name, value]],
    ),
  );

/** Returns the arguments that make a program run one of its tests. */
export const argumentsFor = ({ framework, args }: TestProgram, test: string): readonly string[] =>
  framework === 'command' ? args : frameworks[framework].runArguments(args, test);
