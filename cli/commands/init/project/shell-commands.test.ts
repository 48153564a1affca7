import { expect, test } from 'vitest';
import { commandsIn } from './shell-commands.ts';

test.each([
  ['cd x && (npm run migrate; node server.js)', ['cd x', 'npm run migrate', 'node server.js']],
  ['{ exec node a.js | tee log; }', ['node a.js']],
  ['case "$1" in\n web)\n node a.js\n ;;\nesac', ['case $1 in', 'node a.js', 'esac']],
])('lists the commands of %j', (script, expected) => {
  expect(commandsIn(script).map((words) => words.join(' '))).toEqual(expected);
});
