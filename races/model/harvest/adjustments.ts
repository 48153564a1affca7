/** The ways to make a harvest's server more like its suite, after the server has not started or has replayed no request. */

import type { BoundAddress } from '../../../harness/systems/reach.ts';
import { displayList } from '../../../history/display.ts';
import type { FailedStart, ServerAdjustments } from './suite-server.ts';

export interface ServerFailure {
  /** The server's errors and replies. */
  readonly text: string;
  /** A short description, which is the same for failures with the same cause. */
  readonly symptom: string;
  /** Whether all nodes have started. */
  readonly hasStarted: boolean;
  readonly start?: FailedStart | undefined;
}

/** The things that a harvest and its target can offer to the server. Variables are given by their names. */
export interface Remedies {
  readonly shellVariables: readonly string[];
  /** Those of the suite or the shell that may apply only to tests. */
  readonly withheldVariables: readonly string[];
  /** Those in the target's `defaultEnvironment` for which the suite had no value. */
  readonly defaultVariables: readonly string[];
  readonly hasSchema: boolean;
  readonly usesSqlite: boolean;
  /** The name of the suite's application. */
  readonly application: string | undefined;
}

export interface Adjustment {
  /** Includes the earlier ones. */
  readonly adjustments: ServerAdjustments;
  /** A phrase that follows "starting again". */
  readonly description: string;
}

/** Returns undefined if it does not apply, or has been made already. */
export type Step = (current: ServerAdjustments, failure: ServerFailure, remedies: Remedies) => Adjustment | undefined;

/** Pydantic reports a variable in lower case. A single word in lower case is more likely to be prose. */
function variablesNamedIn(text: string, names: readonly string[]): readonly string[] {
  const words = new Set(text.match(/\w+/g));
  return names.filter((name) => words.has(name) || (name.includes('_') && words.has(name.toLowerCase())));
}

/** Applies a step only if the failure names one of the variables that it would add. */
const ifNamed =
  (step: Step, field: 'shellVariables' | 'defaultVariables'): Step =>
  (current, failure, remedies) =>
    variablesNamedIn(failure.text, remedies[field]).length > 0 ? step(current, failure, remedies) : undefined;

const describeAddress = ({ address, port }: BoundAddress): string =>
  ['0.0.0.0', '::'].includes(address) ? `port ${port}` : `port ${port} of localhost`;

const withListener: Step = (current, { start }) => {
  if (start?.listener === undefined || current.listener !== undefined) return undefined;
  return {
    adjustments: { ...current, listener: start.listener },
    description: `with requests to ${describeAddress(start.listener)}, because the server listens only there`,
  };
};

const withWithheldVariables: Step = (current, { text }, { withheldVariables }) => {
  const { variables = [] } = current;
  const named = variablesNamedIn(text, withheldVariables).filter((name) => !variables.includes(name));
  if (named.length === 0) return undefined;
  return {
    adjustments: { ...current, variables: [...variables, ...named] },
    description: `with the suite's ${displayList(named)}, which the error names`,
  };
};

/** A program usually stops at its first missing variable, and each start takes time, so it gets all at once. */
const withShell: Step = (current, { text }, { shellVariables }) => {
  if (current.fromShell !== undefined || shellVariables.length === 0) return undefined;
  return {
    adjustments: { ...current, fromShell: variablesNamedIn(text, shellVariables) },
    description: 'with the variables of your shell, which the suite had too',
  };
};

const withDefaults: Step = (current, _failure, { defaultVariables }) => {
  if (current.usesDefaults || defaultVariables.length === 0) return undefined;
  return { adjustments: { ...current, usesDefaults: true }, description: "with the target's defaultEnvironment" };
};

const withoutSqlite: Step = (current, { hasStarted }, { usesSqlite }) => {
  if (current.replacesSqlite || !usesSqlite || !hasStarted) return undefined;
  return {
    adjustments: { ...current, replacesSqlite: true },
    description: "with the target's database in place of SQLite, in case the server's settings select that too",
  };
};

const withSchema: Step = (current, { start }, { hasSchema }) => {
  if (current.usesSuiteSchema || !hasSchema || start?.hasReachedDatabase === false) return undefined;
  return {
    adjustments: { ...current, usesSuiteSchema: true },
    description: "with the suite's schema, which has tables that the target's database lacks",
  };
};

const withoutWorker: Step = (current, { start }) => {
  const { idleRoles = [] } = current;
  if (start?.workerRole === undefined || idleRoles.includes(start.workerRole)) return undefined;
  return {
    adjustments: { ...current, idleRoles: [...idleRoles, start.workerRole] },
    description: `without the role ${start.workerRole}`,
  };
};

const withApplication: Step = (current, _failure, { application }) => {
  if (current.application !== undefined || application === undefined) return undefined;
  // The listener was that of the plan's command.
  const { listener: _, ...others } = current;
  return {
    adjustments: { ...others, application },
    description: `with the suite's application ${application} in place of the target's command`,
  };
};

/** The steps for which a failure is evidence. They come first. */
export const corrections: readonly Step[] = [
  withListener,
  withWithheldVariables,
  ifNamed(withShell, 'shellVariables'),
  ifNamed(withDefaults, 'defaultVariables'),
];

/** The defaults come last, because an example such as the path of a log may itself keep the server from starting. */
export const experiments: readonly Step[] = [
  withoutSqlite,
  withSchema,
  withoutWorker,
  withApplication,
  withShell,
  withDefaults,
];

/** Returns a phrase for each field of the target that has not worked. */
export function describeAdjustments(adjustments: ServerAdjustments = {}): readonly string[] {
  const { usesSuiteAddresses, variables, fromShell, replacesSqlite } = adjustments;
  const { listener, usesSuiteSchema, application, idleRoles } = adjustments;
  const needed = fromShell?.length ? `, including ${displayList(fromShell)}` : '';
  return [
    usesSuiteAddresses &&
      "environment (the suite ran only without it, so the server got the suite's database addresses)",
    variables && `environment (it got the suite's ${displayList(variables)})`,
    fromShell && `environment (it got the variables of your shell${needed})`,
    replacesSqlite && 'environment (ftest replaced SQLite, with which these races may be impossible)',
    adjustments.replacesSqliteInMigration && "migrate (it used SQLite, so ftest gave it the target's database)",
    listener && `clientPorts (it listens on ${describeAddress(listener)})`,
    usesSuiteSchema && "schema or migrate (it got the suite's tables, which may lack constraints of production)",
    application && `command (ftest served ${application}, which may have the settings of the tests)`,
    idleRoles && `roles (${displayList(idleRoles)} did not start, so no job was tested there)`,
  ].filter((phrase) => typeof phrase === 'string');
}
