/**
 * Chooses how to make a harvest's server more like its suite, after the server has not started or has replayed no request. An
 * adjustment for which the failure is evidence comes first. The others are experiments.
 */

import { displayList } from '../../history/display.ts';
import type { BoundAddress, FailedStart, ServerAdjustments } from './suite-server.ts';

export interface ServerFailure {
  /** The server's errors and replies. */
  readonly text: string;
  readonly start?: FailedStart | undefined;
}

/** The things that a harvest and its target can offer to the server. */
export interface Remedies {
  /** The names of the variables that the suite had, and that the server does not get at first. */
  readonly withheldVariables: readonly string[];
  /** The names in the target's `defaultEnvironment` for which the suite had no value. */
  readonly defaultVariables: readonly string[];
  readonly hasSchema: boolean;
  /** The name of the suite's application. */
  readonly application: string | undefined;
}

export interface Adjustment {
  /** Includes the earlier ones. */
  readonly adjustments: ServerAdjustments;
  /** A phrase that follows "starting again". */
  readonly description: string;
  readonly isExperiment: boolean;
}

/** Returns undefined if it does not apply, or has been made already. */
type Step = (current: ServerAdjustments, failure: ServerFailure, remedies: Remedies) => Adjustment | undefined;

/** Pydantic reports a variable in lower case. A single word in lower case is more likely to be prose. */
function variablesNamedIn(text: string, names: readonly string[]): readonly string[] {
  const words = new Set(text.match(/\w+/g));
  return names.filter((name) => words.has(name) || (name.includes('_') && words.has(name.toLowerCase())));
}

const describeAddress = ({ address, port }: BoundAddress): string =>
  ['0.0.0.0', '::'].includes(address) ? `port ${port}` : `port ${port} of localhost`;

const withListener: Step = (current, { start }) => {
  if (start?.listener === undefined || current.listener !== undefined) return undefined;
  return {
    adjustments: { ...current, listener: start.listener },
    description: `with requests to ${describeAddress(start.listener)}, because the server listens only there`,
    isExperiment: false,
  };
};

const withNamedVariables: Step = (current, { text }, { withheldVariables }) => {
  const { variables = [] } = current;
  const named = variablesNamedIn(text, withheldVariables).filter((name) => !variables.includes(name));
  if (named.length === 0) return undefined;
  return {
    adjustments: { ...current, variables: [...variables, ...named] },
    description: `with the suite's ${displayList(named)}, which the error names`,
    isExperiment: false,
  };
};

const withDefaults: Step = (current, { text }, { defaultVariables }) => {
  if (current.usesDefaults || defaultVariables.length === 0) return undefined;
  return {
    adjustments: { ...current, usesDefaults: true },
    description: "with the target's defaultEnvironment",
    isExperiment: variablesNamedIn(text, defaultVariables).length === 0,
  };
};

const withNamedDefaults: Step = (...args) => {
  const adjustment = withDefaults(...args);
  return adjustment?.isExperiment ? undefined : adjustment;
};

const withSchema: Step = (current, { start }, { hasSchema }) => {
  if (current.usesSuiteSchema || !hasSchema || start?.hasReachedDatabase === false) return undefined;
  return {
    adjustments: { ...current, usesSuiteSchema: true },
    description: "with the suite's schema, which has tables that the target's database lacks",
    isExperiment: true,
  };
};

const withoutWorker: Step = (current, { start }) => {
  const { idleRoles = [] } = current;
  if (start?.workerRole === undefined || idleRoles.includes(start.workerRole)) return undefined;
  return {
    adjustments: { ...current, idleRoles: [...idleRoles, start.workerRole] },
    description: `without the role ${start.workerRole}`,
    isExperiment: false,
  };
};

const withApplication: Step = (current, _failure, { application }) => {
  if (current.application !== undefined || application === undefined) return undefined;
  // The listener was that of the plan's command.
  const { listener: _, ...others } = current;
  return {
    adjustments: { ...others, application },
    description: `with the suite's application ${application} in place of the target's command`,
    isExperiment: true,
  };
};

/** The defaults come late, because an example such as the path of a log may itself keep the server from starting. */
const steps = [
  withListener,
  withNamedVariables,
  withNamedDefaults,
  withSchema,
  withoutWorker,
  withApplication,
  withDefaults,
];

/** Returns undefined if nothing is left to try. */
export const nextAdjustment: Step = (...args) => steps.map((step) => step(...args)).find((each) => each !== undefined);

/** Returns a phrase for each field of the target that has not worked. */
export function describeAdjustments(adjustments: ServerAdjustments = {}): readonly string[] {
  const { prefersSuite, variables, listener, usesSuiteSchema, application, idleRoles } = adjustments;
  return [
    prefersSuite && "environment (the suite fails with the plan's variables, so its own were preferred)",
    variables && `environment (it got the suite's ${displayList(variables)})`,
    listener && `clientPorts (it listens on ${describeAddress(listener)})`,
    usesSuiteSchema && "schema or migrate (it got the suite's tables, which may lack constraints of production)",
    application && `command (ftest served ${application})`,
    idleRoles && `roles (${displayList(idleRoles)} did not start, so no job was tested there)`,
  ].filter((phrase) => typeof phrase === 'string');
}
