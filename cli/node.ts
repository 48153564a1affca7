/**
 * Entry point of a state-machine node in a process or container. It hosts the node on stdio or on a TCP port. Custom
 * targets are loaded from `--config=FILE`.
 */

import { indexTargets, type RegisteredSystem } from '../harness/systems/target-kind.ts';
import { readTargetOptions } from '../harness/systems/target-options.ts';
import type { ServiceName } from '../node-contract/service.ts';
import { configured } from '../node-contract/system.ts';
import { hostNode } from '../runtime/host/stdio.ts';
import { hostNodeOnTcp } from '../runtime/real/kernel-pods/tcp.ts';
import { parseNodeArguments } from '../runtime/real/real-time/command-line.ts';
import { targets } from '../targets/reference/index.ts';
import { exitCodes } from './exit.ts';

const configFlag = '--config=';

async function start(args: readonly string[]): Promise<void> {
  const { target, service, bug, options, directory, port } = parseNodeArguments(
    args.filter((arg) => !arg.startsWith(configFlag)),
  );
  const config = args.find((arg) => arg.startsWith(configFlag))?.slice(configFlag.length);
  const system =
    indexTargets(targets.values()).get(target) ??
    (config === undefined ? undefined : await loadCustomTarget(target, config));
  if (system?.kind !== 'state-machine')
    throw new Error(`unknown target ${target}: expected one of ${[...targets.keys()].join(', ')}`);
  const choices = { service: service as ServiceName, bug, options: readTargetOptions(system, options) };
  const program = { system, config: configured(system, choices), directory };
  if (port === undefined) hostNode(program);
  else hostNodeOnTcp(program, port);
}

/** Loads a custom target. The import is lazy because built-in targets need neither the registry nor a compiler. */
async function loadCustomTarget(target: string, path: string): Promise<RegisteredSystem | undefined> {
  const { findConfig } = await import('../engine/config/config.ts');
  return indexTargets((await findConfig(path))?.targets ?? []).get(target);
}

try {
  await start(process.argv.slice(2));
} catch (error) {
  process.stderr.write(`${error instanceof Error ? error.message : String(error)}\n`);
  process.exit(exitCodes.badInput);
}
