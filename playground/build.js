/** Bundles the playground: the simulator, the built-in targets, and the UI. */
import { fileURLToPath } from 'node:url';
import { bundleForBrowser } from '../dev/packaging/browser-bundle.js';

const here = fileURLToPath(new URL('.', import.meta.url));

export const bundlePlayground = () =>
  bundleForBrowser(here, 'style.css', {
    // Never called in the browser.
    external: ['node:crypto'],
    // Only error messages use it, to recognize ftest's own files in a stack.
    define: { 'import.meta.url': '"file:///"' },
    alias: { 'node:timers/promises': './of-node/timers-promises.ts' },
  });
