/**
 * Writes and parses the command line of a program that hosts a state machine. A node's config need not be JSON, so the
 * harness passes its inputs and the program derives it again.
 */

import { parseArgs } from 'node:util';
import { specOptions } from '../../../harness/options/spec-options.ts';
import type { Test } from '../../../harness/parts/test.ts';
import type { Command } from '../../os/node-process.ts';

export interface NodeArguments {
  /** The name of a NodeSystem. */
  readonly target: string;
  readonly service: string;
  readonly bug: string | null;
  /** The value of `--target-option`: comma-separated `name=value` pairs, or undefined if none are set. */
  readonly options?: string | undefined;
  /** The node's data directory, which is created if it is missing. */
  readonly directory: string;
  /** The TCP port for messages. If it is absent, the node uses stdin and stdout. */
  readonly port?: number | undefined;
}

export const nodeArguments = ({ system, service, spec }: Test, directory: string, port?: number): NodeArguments => ({
  target: system.name,
  service: service.name,
  bug: spec.bug,
  options: specOptions(spec).targetOption,
  directory,
  port,
});

/** @param program The path of a JavaScript file. */
export const nodeCommand = (program: string, node: NodeArguments): Command => [
  process.execPath,
  program,
  ...writeNodeArguments(node),
];

/** The inverse of `parseNodeArguments`. */
export function writeNodeArguments(node: NodeArguments): readonly string[] {
  const { target, service, bug, options, directory, port } = node;
  return [
    `--target=${target}`,
    `--service=${service}`,
    `--directory=${directory}`,
    ...(bug === null ? [] : [`--bug=${bug}`]),
    ...(options === undefined ? [] : [`--options=${options}`]),
    ...(port === undefined ? [] : [`--port=${port}`]),
  ];
}

/** Throws when an argument is missing or unknown. */
export function parseNodeArguments(args: readonly string[]): NodeArguments {
  const text = { type: 'string' } as const;
  const { target, service, bug, options, directory, port } = parseArgs({
    args: [...args],
    options: { target: text, service: text, bug: text, options: text, directory: text, port: text },
  }).values;
  if (target === undefined || service === undefined || directory === undefined) {
    throw new Error('a node needs --target, --service, and --directory, which ftest passes when it starts one');
  }
  return { target, service, bug: bug ?? null, options, directory, port: port === undefined ? undefined : Number(port) };
}
