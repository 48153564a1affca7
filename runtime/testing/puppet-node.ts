/** The entry point of a puppet in a process or container. It must be bundled, because Node 20 cannot run TypeScript. */
import { configured } from '../../node-contract/system.ts';
import { hostNode } from '../host/stdio.ts';
import { hostNodeOnTcp } from '../real/kernel-pods/tcp.ts';
import { parseNodeArguments } from '../real/real-time/command-line.ts';
import { puppet } from './puppet.ts';

const { directory, port, bug } = parseNodeArguments(process.argv.slice(2));
const program = { system: puppet, config: configured(puppet, { service: 'echo', bug, options: {} }), directory };
if (port === undefined) hostNode(program);
else hostNodeOnTcp(program, port);
