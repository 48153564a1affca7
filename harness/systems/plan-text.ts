/** Finds the addresses and paths that a plan mentions. */
import type { NodePlan } from './server-definition.ts';

/** Returns all the text in which a plan can give its node an address or a path. */
export function textOfPlan(plan: NodePlan): string {
  const { entrypoint = [], command = [], restartCommand = [], processes = {}, environment = {}, files = {} } = plan;
  return [
    ...entrypoint,
    ...command,
    ...restartCommand,
    ...Object.values(processes).flatMap((process) => process.command),
    ...Object.values(environment),
    ...Object.values(files).map((file) => (typeof file === 'string' ? file : file.text)),
  ].join('\n');
}

/** Returns the paths in a plan that start with `/`, `../`, or `~/`, except for those in the operating system's folders. */
export function outsidePathsOf(plan: NodePlan): readonly string[] {
  const paths = textOfPlan(plan).match(/(?<=^|[\s='",>])(?:\.\.|~)?(?:\/[\w.@+-]+)+/g) ?? [];
  return [...new Set(paths)].filter((path) => !/^\/(?:s?bin|dev|etc|lib\w*|proc|sys|usr)(?:\/|$)/.test(path));
}
