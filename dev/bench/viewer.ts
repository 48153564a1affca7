/** `npm run bench -- viewer [STEPS]`: opens the report of a long trace in Chromium. Exits with 1 if that takes a second. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { Browser } from 'playwright-core';
import { loadSqlParser } from '../../application/sql/sql-parser.ts';
import { renderHtml } from '../../reports/html/html.ts';
import { laterSteps, sampleApplication, sampleSteps } from '../../reports/testing/sample-application.ts';

const repetitions = 5;
const openMsMax = 1000;

/** An expression for the time since the navigation began, once the next frame has been painted. */
const painted = 'new Promise((resolve) => requestAnimationFrame(() => setTimeout(() => resolve(performance.now()))))';

const actions = {
  unfold: `[...document.querySelectorAll('.lane-fold')].at(-1).click()`,
  search: `Object.assign(document.querySelector('.lane-viewer input'), { value: 'item' }).dispatchEvent(new Event('input'))`,
};

/** Each page has its own browser context, so nothing is cached. */
async function measure(browser: Browser, file: string): Promise<Readonly<Record<string, number>>> {
  const page = await browser.newPage({ viewport: { width: 1600, height: 1000 } });
  await page.goto(pathToFileURL(file).href);
  await page.waitForFunction(`document.querySelector('.lane-step[aria-current]') !== null`);
  const times: Record<string, number> = { open: await page.evaluate<number>(painted) };
  for (const [name, action] of Object.entries(actions))
    times[name] = await page.evaluate(
      `{ const start = performance.now(); ${action}; ${painted}.then((end) => end - start) }`,
    );
  await page.close();
  return times;
}

export async function benchViewer([count = '10000']: readonly string[]): Promise<void> {
  const { launchBrowser, whyNoBrowser } = await import('../testing/browser.ts');
  if (whyNoBrowser !== undefined) throw new Error(whyNoBrowser);
  await loadSqlParser();
  const steps = [...sampleSteps, ...laterSteps(Number(count) - sampleSteps.length)];
  const startMs = performance.now();
  const html = renderHtml(sampleApplication({}, steps));
  console.log(
    `${steps.length} steps: ${Math.round(html.length / 1024)} KiB, written in ${Math.round(performance.now() - startMs)} ms`,
  );
  const browser = await launchBrowser();
  const folder = mkdtempSync(join(tmpdir(), 'ftest-viewer-'));
  try {
    const file = join(folder, 'index.html');
    writeFileSync(file, html);
    const samples: Readonly<Record<string, number>>[] = [];
    while (samples.length < repetitions) samples.push(await measure(browser, file));
    for (const name of ['open', ...Object.keys(actions)]) {
      const times = samples.map((sample) => Math.round(sample[name]!)).sort((a, b) => a - b);
      const median = times[Math.floor(repetitions / 2)]!;
      console.log(`${name}: median ${median} ms, from ${times[0]} to ${times.at(-1)} ms`);
      if (name === 'open' && median >= openMsMax) process.exitCode = 1;
    }
  } finally {
    await browser.close();
    rmSync(folder, { recursive: true });
  }
}
