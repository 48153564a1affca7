/**
 * Bundles the HTML report's script and style. `node reports/client/build.js [folder]` writes client.js and client.css.
 */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { bundleForBrowser } from '../../dev/packaging/browser-bundle.js';

const here = fileURLToPath(new URL('.', import.meta.url));

export const bundleClient = () => bundleForBrowser(here, 'report.css');

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  const folder = process.argv[2] ?? fileURLToPath(new URL('../../dist/reports/', import.meta.url));
  const { script, style } = await bundleClient();
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, 'client.js'), script);
  writeFileSync(join(folder, 'client.css'), style);
}
