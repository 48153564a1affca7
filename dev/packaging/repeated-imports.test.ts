import { expect, test } from 'vitest';
import { withoutRepeatedImports } from './repeated-imports.js';

const bare = (name) => `import "./${name}.js";\n`;
const named = (name) => `import {\n  x\n} from "./${name}.js";\n`;
const chunks = Object.entries({ '/a.js': named('b'), '/b.js': named('c'), '/c.js': '' });
const shortened = (text) => withoutRepeatedImports(new Map([...chunks, ['/main.js', text]])).get('/main.js');

test('a bare import is removed if an earlier one has loaded its chunk', () => {
  expect(shortened(bare('a') + bare('c') + named('b'))).toBe(bare('a') + named('b'));
});

test.each([bare('c') + bare('a'), `${bare('a')}const text = \`\n${bare('a')}\`;`])('%j stays as it is', (text) => {
  expect(shortened(text)).toBe(text);
});
