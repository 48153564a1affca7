import { chmodSync } from 'node:fs';
import { execaSync } from 'execa';
import { expect, test } from 'vitest';
import { folderWith } from '../databases/testing/target.ts';
import { javaCommand } from './java.ts';

test("a Java server does not see ftest's working folder", () => {
  const volume = folderWith({ java: '#!/bin/sh\npwd\nenv' });
  chmodSync(`${volume}/java`, 0o755);
  const script = javaCommand('Main', { classpath: '.', heapMb: 64, volume });
  const outputIn = (cwd) =>
    execaSync('/bin/sh', ['-c', script], { cwd, env: { PATH: `${volume}:/usr/bin:/bin` }, extendEnv: false }).stdout;
  const output = outputIn(folderWith({}));
  expect(output.split('\n')[0]).toBe(volume);
  expect(outputIn(folderWith({}))).toBe(output);
});
