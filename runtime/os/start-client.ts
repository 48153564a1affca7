import { type Command, NodeProcess, type NodeProcessEvents } from './node-process.ts';

/** Starts a client's process, with further variables. */
export type StartClient = (
  command: Command,
  events: NodeProcessEvents,
  env: Record<string, string>,
) => Pick<NodeProcess, 'write' | 'signal'> & Partial<Pick<NodeProcess, 'group'>>;

export const startHere: StartClient = (command, events, env) => new NodeProcess(command, events, { env });
