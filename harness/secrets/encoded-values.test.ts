import { execFileSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { withEncodings } from './encoded-values.ts';

const mask = withEncodings((text) => text.replaceAll('made-up', '***'));

test.each(['GET /keys/', 'key_', 'id-'])('hexadecimal text is masked after %s', (prefix) => {
  expect(mask(prefix + Buffer.from('made-up').toString('hex'))).toBe(`${prefix}***`);
});

test('a log line may have a word of many megabytes, even if V8 has stopped optimizing patterns', () => {
  const urlOf = (path) => new URL(path, import.meta.url).href;
  const script = `import { withEncodings } from ${JSON.stringify(urlOf('encoded-values.ts'))};
    console.log(String(withEncodings((text) => text)('z'.repeat(9e6) + ' a+b').length));`;
  const flags = ['--no-regexp-optimization', '--import', urlOf('../../dev/testing/typescript.js')];
  const output = execFileSync(process.execPath, [...flags, '--input-type=module', '--eval', script]);
  expect(Number(output)).toBe(9e6 + 4);
});
