/** Derives a custom target from another one, usually a built-in one. */

import { resolve } from 'node:path';
import { SpecError } from '../../harness/diagnostics/bad-input.ts';
import { type Defined, targetWithBothNames, withBothNames } from '../../harness/spec/former-names.ts';
import { withProgramDir } from '../../harness/systems/program-dir.ts';
import type { NodePlan, Placement, PlanInput, ServerDefinition } from '../../harness/systems/server-definition.ts';
import type { TargetDefinition } from '../../harness/systems/validate-target.ts';
import type { ServiceName } from '../../node-contract/service.ts';
import { defineTarget } from './define-server.ts';

/** The changes that `extendTarget` makes. Any other field of a target's definition replaces that of the base. */
export interface TargetExtension<Input extends Placement = Placement> extends Partial<TargetDefinition<Input>> {
  /** The name of the new target. */
  readonly name: string;
  /**
   * Arguments to add to the server's command line, or a function that returns them for one node. If a node has several
   * processes, the first one gets them.
   */
  readonly flags?: readonly string[] | ((placement: Input) => readonly string[]);
  /** The container image to run, such as `postgres:16`. The options `--image` and `--program-dir` override it. */
  readonly image?: string;
  /** The installation to run, relative to the working directory. The option `--program-dir` overrides it. */
  readonly programDir?: string;
  /** Clients that replace those of the base for the same services, or that add services. */
  readonly clients?: NonNullable<TargetDefinition['clients']>;
}

/**
 * Defines a target that differs from `base` in its server flags, its version, its clients, or any other field. It keeps
 * the guarantees of `base`, so replace `guaranteesWith` if a flag weakens them. Throws a SpecError if the result is invalid.
 */
export function extendTarget(base: ServerDefinition, extension: TargetExtension<PlanInput>): Defined<ServerDefinition> {
  const { flags = [], image, programDir, clients = {}, plan = base.plan, ...fields } = withBothNames(extension);
  if (image !== undefined && programDir !== undefined) {
    throw SpecError.invalidDefinition(`the target ${fields.name} must have either image or programDir, not both`);
  }
  const planForRelease = (placement: PlanInput): NodePlan => {
    if (placement.programDir !== undefined) return plan(placement);
    if (programDir === undefined) return { ...plan(placement), ...(image !== undefined && { image: { image } }) };
    return withProgramDir(plan({ ...placement, programDir: resolve(programDir) }), resolve(programDir));
  };
  const { guaranteesWith, promisesWith, ...inherited } = targetWithBothNames(base);
  return defineTarget({
    ...inherited,
    // `guaranteesWith` would take precedence over the new guarantees.
    ...(guaranteesWith !== undefined && fields.guarantees === undefined && withBothNames({ guaranteesWith })),
    services: [...new Set([...base.services, ...(Object.keys(clients) as ServiceName[])])],
    ...fields,
    clients: { ...base.clients, ...clients },
    plan: (placement) =>
      withFlags(base.name, planForRelease(placement), typeof flags === 'function' ? flags(placement) : flags),
  });
}

function withFlags(name: string, plan: NodePlan, flags: readonly string[]): NodePlan {
  if (flags.length === 0) return plan;
  const { restartCommand, ...firstStart } = plan;
  if (restartCommand !== undefined) {
    const { command = [] } = withFlags(name, { ...firstStart, command: restartCommand }, flags);
    return { ...withFlags(name, firstStart, flags), restartCommand: command };
  }
  const { entrypoint = [], processes } = plan;
  const [process, { command = [] } = plan] = Object.entries(processes ?? {})[0] ?? [];
  const [program = '', option, script = '', scriptName] = [...entrypoint, ...command];
  const isScript = /(^|\/)(ba|da)?sh$/.test(program) && option === '-c';
  // Otherwise the flags would be dropped silently, or would replace the image's default command.
  if (isScript ? !script.includes('"$@"') : program === '' && plan.command === undefined) {
    throw SpecError.invalidDefinition(`the command of ${name} takes no further flags: change its plan instead`);
  }
  // The first word after a shell script becomes its name, not an argument.
  const extended = { command: [...command, ...(isScript && scriptName === undefined ? [name] : []), ...flags] };
  return process === undefined
    ? { ...plan, ...extended }
    : { ...plan, processes: { ...processes, [process]: extended } };
}
