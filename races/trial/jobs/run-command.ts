/** Runs a command of the target's `cron` within a time limit. */

import type { TrialSetting } from '../setting.ts';

export type CommandRun = ReturnType<TrialSetting['cron']['start']>;

export const commandMsMax = 120_000;

export function runCommand({ cron }: TrialSetting, name: string, copy: 0 | 1): Omit<CommandRun, 'kill'> {
  const run = cron.start(name, copy);
  let isOverdue = false;
  const timer = setTimeout(() => {
    isOverdue = true;
    void run.kill();
  }, commandMsMax);
  const ended = run.ended.then((failure) => {
    clearTimeout(timer);
    return isOverdue ? `did not end within ${commandMsMax / 1000} s` : failure;
  });
  return { node: run.node, ended };
}
