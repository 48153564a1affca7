/** The `ftest` module that custom code imports in the browser: enough to define targets, workloads, and nemeses. */
import { completeTarget, type TargetDefinition } from '../harness/systems/validate-target.ts';

export { defineModel, illegal } from '../checkers/models/define-model.ts';
export { createModel } from '../checkers/models/index.ts';
export { unknownValue } from '../checkers/models/initial-values.ts';
export { defineCluster, defineStateMachine } from '../engine/config/define-target.ts';
export { SpecError } from '../harness/diagnostics/bad-input.ts';
export { History } from '../history/history.ts';
export { Keyword } from '../history/value.ts';
export { defineNemesis } from '../nemesis/define-nemesis.ts';
export { errorBody, errorCodes } from '../node-contract/message.ts';
export { Outbox } from '../node-contract/outbox.ts';
export { defineWorkload } from '../workloads/define-workload.ts';

/** Skips validation, because the config was validated when the page was generated. */
export const defineConfig = <Config>(config: Config): Config => config;

/** A server cannot run in a browser, and its databases could not even be located. */
export const defineTarget = ({ databases, ...definition }: TargetDefinition) =>
  completeTarget(databases === undefined ? definition : { ...definition, plan: () => ({ command: ['none'] }) });
