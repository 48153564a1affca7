/** Runs the command of `--test` as a source of requests. */

import { specOptions } from '../../../harness/options/spec-options.ts';
import { runTestCommand } from '../../../runtime/user-tests/test-process.ts';
import { variablesOf } from '../../../runtime/user-tests/test-urls.ts';
import type { Sender } from './sender.ts';

const outputLinesMax = 25;

export const runCommand: Sender<'command'> = async (_, { test, urls, startClient, stopped }) => {
  const command = specOptions(test.spec).test!;
  const { code, how, output } = await runTestCommand(command, variablesOf(urls), { startClient, signal: stopped });
  return code === 0 ? undefined : [`it ${how}`, ...output.slice(-outputLinesMax)].join('\n  ');
};
