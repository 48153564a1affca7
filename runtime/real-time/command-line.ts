/**
 * The command line of a program that hosts a node of ours, from both sides. A configuration need not be JSON: what it
 * follows from is passed, and the node's program derives it again.
 */
import { parseArgs } from 'node:util';
import type { Test } from '../../harness/resolved-test.ts';
import type { Command } from '../os/node-process.ts';

export interface NodeArguments {
  /** The name of a NodeSystem. */
  readonly target: string;
  readonly service: string;
  readonly bug: string | null;
  /** As `--target-option` sets them: `name=value`, separated by commas; undefined where none is set. */
  readonly options?: string | undefined;
  /** The node's own directory; made if it is missing. */
  readonly directory: string;
  /** Messages come and go by this TCP port; by stdin and stdout where it is absent. */
  readonly port?: number | undefined;
}

/** What a node of this test is started with. */
export const nodeArguments = ({ system, service, spec }: Test, directory: string, port?: number): NodeArguments => ({
  target: system.name,
  service: service.name,
  bug: spec.bug,
  options: spec.options['target-option'],
  directory,
  port,
});

/** @param program a JavaScript file. */
export const nodeCommand = (program: string, node: NodeArguments): Command => [
  process.execPath,
  program,
  ...writeNodeArguments(node),
];

/** What `parseNodeArguments` reads. */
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
    throw new Error('a node needs --target, --service, and --directory, which ftest gives when it starts one');
  }
  return { target, service, bug: bug ?? null, options, directory, port: port === undefined ? undefined : Number(port) };
}
