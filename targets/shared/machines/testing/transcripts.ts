import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';

/**
 * Defines a test for each transcript in a folder. To regenerate the transcripts, run
 * `FTEST_REWRITE=1 npx vitest run FOLDER` and review the diff.
 */
export function testTranscripts(folder: URL, rewrite: (transcript: string) => string): void {
  describe('the output matches the transcript', () => {
    for (const name of readdirSync(folder).sort()) {
      test(name, () => {
        const file = new URL(name, folder);
        const written = readFileSync(file, 'utf8');
        const happened = rewrite(written);
        if (process.env.FTEST_REWRITE === '1') writeFileSync(file, happened);
        else expect(happened).toBe(written);
      });
    }
  });
}
