import { Readable } from 'node:stream';
import { expect, test } from 'vitest';
import { mentioning } from '../../../dev/testing/error-with.ts';
import { AssertionLog } from '../../../harness/results/assertions.ts';
import { SdkOutput } from '../../compose/sdk-output.ts';
import { eachFile, tarOf } from '../docker/tar.ts';
import { foldersInVolume } from './output-volume.ts';

const violation = '{"antithesis_assert":{"message":"m","assert_type":"always","hit":true,"condition":false}}\n';

/** Opens a folder, lets `change` rewrite one of its files, and reads it. */
async function outputAfter(file, change) {
  const files = {};
  const holder = {
    putArchive: (archive) =>
      eachFile(Readable.from([archive]), ({ name }) => ({
        onData: (piece) => (files[name] = String(piece)),
        end() {},
      })),
    getArchive: async () =>
      Readable.from([await tarOf(Object.entries(files).map(([path, text]) => ({ path, content: Buffer.from(text) })))]),
  };
  const output = new SdkOutput(foldersInVolume(holder), new AssertionLog(), () => 0);
  await output.open('one', { node: 'tester', command: 't/finally_x' });
  files[`one/${file}`] = change(files[`one/${file}`]);
  await output.close('one');
  return output;
}

test.each(['local.jsonl', 'sdk.jsonl'])('a truncation of %s is reported, even if nothing follows it', async (file) => {
  expect((await outputAfter(file, (text) => text + violation)).remarks).toEqual([]);
  expect((await outputAfter(file, () => '')).remarks).toEqual([mentioning('may be lost', 't/finally_x')]);
  const { log, remarks } = await outputAfter(file, () => `\0\0${violation}`);
  expect([log.assertions[0].failure.node, remarks.length]).toEqual(['tester', 1]);
});

test.each(['{"status":"complete"}', '"complete"'])('an entrypoint may overwrite the file with %s', async (setup) => {
  const { log, remarks } = await outputAfter('sdk.jsonl', () => `{"antithesis_setup":${setup}}\n`);
  expect([log.isSetUp, remarks]).toEqual([true, []]);
});
