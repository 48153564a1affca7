import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { gunzipSync } from 'node:zlib';
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { checkLinearizable } from '../../checkers/linearizable/linearizable.ts';
import { casRegister } from '../../checkers/models/register.ts';
import { availability } from '../../checkers/properties/availability.ts';
import { perf } from '../../checkers/properties/perf.ts';
import { setFull } from '../../checkers/properties/set-full.ts';
import { checkListAppend } from '../../checkers/transactional/list-append.ts';
import { historyOfText } from '../../checkers/transactional/testing/transactions-of-text.ts';
import { launchBrowser, whyNoBrowser } from '../../dev/testing/browser.ts';
import { sampled } from '../../dev/testing/cases.ts';
import { renderExplorePage } from '../../engine/explore/report/explore-page.ts';
import {
  sampleExploration,
  sampleFinding as sampleViolation,
} from '../../engine/explore/report/testing/sample-exploration.ts';
import { History } from '../../history/history.ts';
import { readHistory } from '../../history/read.ts';
import { renderRacesPage } from '../../races/report/races-page.ts';
import { sampleFinding, sampleStoredSearch, step } from '../../races/report/testing/sample-races.ts';
import { renderJunit } from '../ci/junit.ts';
import { decodePage } from '../client/decode.ts';
import { encodePart, findOps } from '../server/history-parts.ts';
import { runsPage, testPage } from '../server/runs-pages.ts';
import { readRun } from '../store/recorded-run.ts';
import type { StoredRunSummary } from '../store/stored-runs.ts';
import { longHistory } from '../testing/long-history.ts';
import { linesOf, type Sample, sampleRun } from '../testing/sample.ts';
import { laterSteps, sampleApplication, sampleCause, sampleSteps } from '../testing/sample-application.ts';
import { historyReport } from './history-report.ts';
import { type ReportInput, renderHtml } from './html.ts';
import { readNodeLogs } from './node-logs.ts';
import { asServed, renderServedPage } from './page.ts';

const bundler: { bundleClient(): Promise<{ script: string; style: string }> } = await import(
  '../../dev/packaging/browser-bundle.js' as string
);

describe.skipIf(whyNoBrowser !== undefined)('in a browser', () => {
  let folder: string;
  let browser: Browser;
  let assets: { script: string; style: string };

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'ftest-report-'));
    assets = await bundler.bundleClient();
    browser = await launchBrowser();
  });
  afterAll(async () => {
    await browser?.close();
    rmSync(folder, { recursive: true, force: true });
  });

  const open = async ({ results, spec, history, logs }: Sample & Pick<ReportInput, 'logs'>, link = '') =>
    openPage(renderHtml({ results, spec, history, ...(logs === undefined ? {} : { logs }) }, assets), link);

  /** Opens a page and collects its console errors, warnings, exceptions, and dialogs in `complaints`. */
  async function openPage(html: string, link = ''): Promise<{ page: Page; complaints: string[] }> {
    const file = join(folder, `${Math.random()}.html`);
    writeFileSync(file, html);
    const page = await browser.newPage({ viewport: { width: 1280, height: 800 }, colorScheme: 'light' });
    const complaints: string[] = [];
    page.on('console', (message) => {
      if (message.type() === 'error' || message.type() === 'warning') complaints.push(message.text());
    });
    page.on('pageerror', (error) => complaints.push(String(error)));
    page.on('dialog', (dialog) => {
      complaints.push(`dialog: ${dialog.message()}`);
      dialog.dismiss().catch(() => {});
    });
    await page.goto(pathToFileURL(file).href + link);
    await page.waitForSelector('html[data-ready]');
    return { page, complaints };
  }

  /** Counts the distinct colors on a canvas, to detect whether anything was drawn. */
  const colours = (page: Page, selector: string): Promise<number> =>
    page.evaluate(`{
      const canvas = document.querySelector(${JSON.stringify(selector)});
      const { data } = canvas.getContext('2d').getImageData(0, 0, canvas.width, canvas.height);
      new Set(new Uint32Array(data.buffer)).size;
    }`);

  const verdicts = [
    ['invalid', false],
    ['valid', true],
    ['unknown', 'unknown'],
  ] as const;
  test.each(sampled(verdicts, 1))(
    'a report with the verdict %s opens without errors, copies its command, and is accessible',
    async (word, valid) => {
      const { page, complaints } = await open(sampleRun({ valid }));
      const verdict = page.locator('h1');
      expect(await verdict.isVisible()).toBe(true);
      expect((await verdict.textContent())?.toLowerCase()).toContain(word);
      // Hidden drawings wait until they are shown or printed.
      await page.evaluate(`dispatchEvent(new Event('beforeprint'))`);
      for (const canvas of ['#overview .uplot canvas', '#overview > canvas', '#ops > canvas']) {
        expect(await colours(page, canvas), canvas).toBeGreaterThan(10);
      }
      await page.locator('#copy').click();
      await expect.poll(() => page.locator('#copy').textContent()).not.toBe('Copy');
      expect(await page.evaluate('getSelection().toString()')).toContain('ftest raft');
      if (valid === false) {
        const { y, height } = (await page.locator('#summary .picture').boundingBox())!;
        expect(y + height).toBeLessThan(800);
      }
      await expectAccessible(page);
      expect(complaints).toEqual([]);
      await page.close();
    },
  );

  test('messages have tooltips and can be selected', async () => {
    const messages = {
      places: ['clients', 'n1', 'n2'],
      types: ['<b>ask</b>', 'answer'],
      from: [1, 2, 1],
      to: [2, 1, 2],
      type: [0, 1, 0],
      sentUs: [1_000_000, 1_010_000, 1_020_000],
      tookUs: [10_000, -1, 10_000],
      sentMeanwhile: [0, 0, 0],
      op: [-1, -1, -1],
      process: [-1, -1, -1],
      total: 3,
    };
    const { page, complaints } = await openPage(renderHtml({ ...sampleRun({}), messages }, assets), '#timeline');
    // Hover over the whole canvas and collect the tooltips.
    const texts = await page.evaluate<string>(`{
      const canvas = document.querySelector('#ops > canvas');
      const { left, top, width, height } = canvas.getBoundingClientRect();
      const told = new Set();
      for (let y = 4; y < height; y += 6) {
        for (let x = 100; x < width; x += 12) {
          canvas.dispatchEvent(new PointerEvent('pointermove', { clientX: left + x, clientY: top + y }));
          const tip = document.querySelector('#tip');
          if (!tip.hidden) told.add(tip.textContent);
          if (!tip.hidden && tip.textContent.startsWith('<b>ask')) window.asked = { x, y };
        }
      }
      [...told].join('\\n');
    }`);
    expect(texts).toContain('<b>ask</b>n1 to n2sent at');
    expect(texts).toContain('never arrived');
    const said = page.locator('#ops-said');
    await page.locator('#ops > canvas').click({ position: await page.evaluate('window.asked') });
    expect(await said.textContent()).toMatch(/0 before.*2 after.*0 concurrent/);
    // Select n1's next message. The reply was lost, so the two are concurrent.
    await page.keyboard.press('ArrowRight');
    expect(await said.textContent()).toMatch(/1 before.*0 after.*1 concurrent/);
    await page.keyboard.press('Escape');
    expect(await said.textContent()).toBe('');
    // The diagram has a row for each message, and its selection has a link.
    await page.getByRole('link', { name: 'Messages' }).click();
    await page.locator('.sent .label').last().click();
    expect(await page.locator('.sent .label').allTextContents()).toEqual(['<b>ask</b>', 'answer', '<b>ask</b>']);
    expect(await page.locator('.sent.before').count()).toBe(1);
    expect(page.url()).toMatch(/#message-diagram\?message=2$/);
    expect(complaints).toEqual([]);
    await page.close();
  });

  /** Checks all panes within `scope` at once. */
  async function expectAccessible(page: Page, scope = 'html'): Promise<void> {
    await page.evaluate(`document.querySelectorAll('[inert]').forEach((pane) => { pane.inert = false; })`);
    await page.evaluate(readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8'));
    const { violations } = await page.evaluate<{ violations: unknown[] }>(
      `axe.run('${scope}', { resultTypes: ['violations'] })`,
    );
    expect(violations).toEqual([]);
    // The dark theme changes only colors, so only contrast needs checking.
    await page.emulateMedia({ colorScheme: 'dark' });
    const dark = await page.evaluate<{ violations: unknown[] }>(
      `axe.run({ runOnly: ['color-contrast'], resultTypes: ['violations'] })`,
    );
    expect(dark.violations).toEqual([]);
  }

  test("a search's report begins with its claims, links to its findings, and shows a user's text as text", async () => {
    const text = '</script><img src=x>';
    const search = sampleExploration({ valid: false, findings: [sampleViolation(text)] }, text);
    // The page has no script that would say when it is ready.
    const html = renderExplorePage(search, assets.style).replace('<html', '<html data-ready');
    const { page, complaints } = await openPage(html);
    expect(await page.locator('h2').allTextContents()).toEqual([
      'What the search showed',
      'What it did not show',
      'Faults and situations',
      'Coverage and unreached code',
      'Account of evidence',
      'Strategies',
      'Findings',
      'This search',
    ]);
    expect([await page.locator('img').count(), await page.locator('polyline').count()]).toEqual([0, 2]);
    await page.getByRole('link', { name: text }).click();
    expect(await page.locator(':target').textContent()).toContain(text);
    const link = page.getByRole('link', { name: 'shrunk run' });
    expect(await link.getAttribute('href')).toBe('../../kv-set-kill/1-2/index.html');
    await page.locator('summary').click();
    await expectAccessible(page);
    await page.setViewportSize({ width: 400, height: 800 });
    expect(await page.evaluate('document.documentElement.scrollWidth')).toBeLessThanOrEqual(400);
    expect(complaints).toEqual([]);
  });

  test("a run's report links to that of its search, even on a narrow screen", async () => {
    const { page, complaints } = await openPage(
      renderHtml({ ...sampleApplication(), search: 'kv-explore/1-2' }, assets),
    );
    await page.setViewportSize({ width: 400, height: 800 });
    const link = page.getByRole('link', { name: 'Report of the search' });
    expect(await link.getAttribute('href')).toBe('../../kv-explore/1-2/index.html');
    expect(await page.evaluate('document.documentElement.scrollWidth')).toBeLessThanOrEqual(400);
    expect(complaints).toEqual([]);
    await page.close();
  });

  test('the steps of a race can be selected, unfolded, and searched, even if there are 10,000', async () => {
    const text = '</script><img src=x>';
    const noise = Array.from({ length: 10_000 }, (_, i) => step(0, `SELECT ${i} ${text}`));
    const search = sampleStoredSearch({
      headline: text,
      cause: { ...sampleCause, steps: [], conflicts: [{ from: 2, to: 7 }] },
      steps: [...sampleFinding.steps, ...noise],
    });
    const { page, complaints } = await openPage(renderRacesPage(search, assets));
    const count = (selector) => page.locator(selector).count();
    await page.click('.race-list a');
    expect(await page.textContent('.excerpt mark')).toContain('load(id)');
    expect([await count('.lane-step'), await count('.lane-arrows path'), await count('.band-start')]).toEqual([
      12, 1, 2,
    ]);
    await page.press('.lane-step[aria-current]', 'ArrowDown');
    expect(await page.textContent('.step-details')).toMatch(/^Step 4 .*hold/);
    await page.keyboard.press('End');
    await page.keyboard.press('Enter');
    expect(await count('.lane-step')).toBe(212);
    await page.fill('.lane-viewer input', 'select 9999');
    await page.click('.lane-step');
    expect(await page.textContent('.step-details pre')).toBe(`SELECT 9999 ${text}`);
    expect([await count('img'), complaints]).toEqual([0, []]);
    await page.click('text=Reset');
    await page.click('.is-cause');
    await expectAccessible(page);
    await page.close();
  });

  test('the report of a scenario leads from the cause to the rows and the source, with the keyboard', async () => {
    const text = '</script><img src=x>';
    const rows = { columns: [text], values: [[text], ['\u202eneedle']], count: 9 };
    const steps = [...sampleSteps, ...laterSteps(500), step(6, text, { atMs: 999, rows, frames: [{ name: text }] })];
    const cause = { ...sampleCause, summary: text, fixes: 'javascript:alert(1)' };
    const logs = {
      near: () => ({ lines: [text, 'ready'].map((text) => ({ timeNs: 0, node: 'n1', text })), isAll: true }),
    };
    const { page, complaints } = await openPage(renderHtml({ ...sampleApplication({ cause }, steps), logs }, assets));
    const count = (selector) => page.locator(selector).count();
    const texts = (selector) => page.locator(selector).allTextContents();
    const selected = async () => Number(/\d+/.exec(await page.textContent('.step-details h4'))[0]);
    expect(await texts('.message .added')).toEqual(['+   balance: 10\n']);
    expect(await texts('.values tr')).toEqual(['$11', 'balance0', 'ownerAda']);
    await page.press('.frames details:not([open]) summary', 'Enter');
    expect((await texts('.frames [open] mark')).join()).toMatch(/query.*save/);
    for (const [selector, number] of Object.entries({
      '.lane-arrows path': 1,
      '.band-start': 2,
      '.lane-row .in-lock-wait': 2,
      '.across': 1,
      '.cause a': 3,
    }))
      expect(await count(selector), selector).toBe(number);

    await page.press('.cause li:last-child a', 'Enter');
    await expect.poll(selected).toBe(8);
    for (const [key, number] of [
      ['n', 4],
      ['ArrowRight', 5],
      ['n', 7],
      ['ArrowLeft', 8],
    ]) {
      await page.keyboard.press(key);
      expect(await selected(), key).toBe(number);
    }
    await page.keyboard.type('/needle\n');
    expect(await texts('.values tr')).toEqual([text, text, '\ufffdneedle']);
    await page.click('text=Unfold all');
    expect([await count('.lane-step'), await count('.lane-title')]).toEqual([steps.length, 7]);
    await page.click('text=Reset');
    await page.click('.lane-overview');
    expect(Math.abs((await selected()) - steps.length / 2)).toBeLessThan(3);
    await page.click('text=Show all');
    expect(await count('.clauses.whole')).toBe(1);

    await page.setViewportSize({ width: 390, height: 800 });
    expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(390);
    await page.keyboard.press('2');
    await page.fill('#log-search', 'img');
    expect([await texts('#log-found'), await count('img'), complaints]).toEqual([['1 line'], 0, []]);
    await expectAccessible(page);
    await page.close();
  });

  const checked = (history: ReturnType<typeof longHistory>, linearization = false) => ({
    name: 'history.jsonl',
    history,
    verdict: checkLinearizable(history, { model: casRegister(), linearization }),
    model: 'linearizable',
    workload: 'cas-register',
    checkMs: 12,
  });

  test('an invalid history shows the counterexample and its faults', async () => {
    const { page, complaints } = await openPage(
      historyReport([checked(longHistory({ stale: true }))], assets),
      '#violation-1-1',
    );
    await page.locator('.drawing').scrollIntoViewIfNeeded();
    await page.waitForSelector('.frame svg .op.impossible');
    expect(await page.locator('.frame .op.told').count()).toBeGreaterThan(1);
    expect(await page.locator('.frame .band').count()).toBe(2);
    // The faults overlap, but their labels must not.
    const [first, second] = await page.locator('.frame text.fault[visibility=visible]').all();
    const { x, width } = (await first!.boundingBox())!;
    expect((await second!.boundingBox())!.x).toBeGreaterThanOrEqual(x + width);
    expect(await page.locator('.frame .dead').count()).toBe(1);
    // An op shows its state transition on hover and with the keyboard.
    await page.locator('.frame .op.impossible').hover();
    expect(await page.locator('#tip').textContent()).toContain('No valid order');
    await page.getByRole('button', { name: 'Next step' }).click();
    expect(await page.locator('.drawing .said').textContent()).toMatch(/Step \d+ .*state (changes|stays) /);
    await page.locator('.frame').focus();
    await page.keyboard.press('ArrowRight');
    const said = await page.locator('.drawing .said').textContent();
    expect(said).toMatch(/process \d+/);
    await page.keyboard.press('ArrowUp');
    expect(await page.locator('.drawing .said').textContent()).not.toBe(said);
    expect(await page.locator('.frame .op.focused').count()).toBe(1);
    await page.mouse.move(0, 0);
    await expectAccessible(page, '#findings .side > .stack > :not(#summary)');
    expect(complaints).toEqual([]);
    await page.close();
  });

  test('a valid history shows its linearization', async () => {
    const { page, complaints } = await openPage(historyReport([checked(longHistory({}), true)], assets), '#file-1');
    await page.waitForSelector('.frame svg .op');
    expect(await page.locator('.frame .op').count()).toBe(1000);
    expect(await page.locator('.frame .point').count()).toBe(1000);
    expect(complaints).toEqual([]);
    await page.close();
  });

  /** Returns a checked history with three cycles, conflicting reads, and long values. */
  function anomalous() {
    const history = historyOfText(`
      0 invoke ax1 ry az1 az2
      1 invoke ay1 rx
      0 ok ax1 ry= az1 az2
      1 ok ay1 rx=
      2 invoke rx rz
      2 ok rx= rz=${Array.from({ length: 60 }, (_, i) => i + 1).join(',')}
      3 invoke rz
      3 ok rz=1,3`);
    const verdict = { ...checkListAppend(history), ops: 4 };
    return { name: 'a.edn', history, verdict, model: 'strict-serializable', workload: 'list-append', checkMs: 12 };
  }

  test('transactional anomalies are drawn without overflow', async () => {
    const { page, complaints } = await openPage(historyReport([anomalous()], assets));
    await page.evaluate('document.querySelectorAll("details").forEach((one) => { one.open = true; })');
    expect(await page.locator('svg.graph .node').count()).toBeGreaterThan(3);
    expect(await page.locator('.differs').count()).toBeGreaterThan(1);
    // Every label must fit in its box and its graph, and the page must not scroll horizontally.
    const outside =
      await page.evaluate(`[...document.querySelectorAll('.graph .node, .graph .edge')].flatMap((part) => {
      const box = part.querySelector('rect')?.getBoundingClientRect();
      if (box === undefined) return [];
      const whole = part.ownerSVGElement.getBoundingClientRect();
      return [...part.querySelectorAll('text')].filter((text) => {
        const { left, right, top, bottom } = text.getBoundingClientRect();
        const fits = left >= box.left && right <= box.right && top >= box.top - 2 && bottom <= box.bottom + 2;
        return !fits || left < whole.left || right > whole.right || top < whole.top || bottom > whole.bottom;
      }).map((text) => text.textContent);
    })`);
    expect(outside).toEqual([]);
    expect(await page.evaluate('document.documentElement.scrollWidth <= innerWidth')).toBe(true);
    const strokes = await page.evaluate<string[]>(
      `[...document.querySelectorAll('.graph .edge path')].map((path) => getComputedStyle(path).strokeDasharray + getComputedStyle(path).stroke)`,
    );
    expect(new Set(strokes).size).toBeGreaterThan(1);
    await expectAccessible(page, '#findings .side > .stack > :not(#summary)');
    expect(complaints).toEqual([]);
    await page.close();
  });

  test('the findings of property checkers are drawn as charts', async () => {
    const sample = sampleRun({ ops: 2000 });
    const run = History.from(sample.history.ops);
    const adds = [
      ...[1, 2, 3].flatMap((value) => ['invoke', 'ok'].map((type) => ({ process: 0, type, f: 'add', value }))),
      { process: 1, type: 'invoke', f: 'read', value: null },
      { process: 1, type: 'ok', f: 'read', value: [1, 9] },
    ].map((op, index) => ({ ...op, index, time: index * 1e6 }) as never);
    const checkers = {
      'set-full': setFull().check(History.from(adds)),
      perf: perf().check(run),
      availability: availability().check(run),
    };
    const { page, complaints } = await open({ ...sample, results: { ...sample.results, valid: false, checkers } });
    expect(await page.locator('svg.chart polyline').count()).toBeGreaterThan(6);
    expect(await page.locator('svg.bar').count()).toBeGreaterThan(6);
    expect(await page.evaluate('document.documentElement.scrollWidth <= innerWidth')).toBe(true);
    await expectAccessible(page, '#findings .side > .stack > :not(#summary)');
    expect(complaints).toEqual([]);
    await page.close();
  });

  test('the Next order button cycles through the candidate orders, and a configuration highlights its ops', async () => {
    const { page } = await open(sampleRun({ valid: false }), '#violations');
    await page.locator('.drawing').scrollIntoViewIfNeeded();
    await page.waitForSelector('.frame svg .point');
    expect(await page.locator('.frame .point').count()).toBe(4);
    await page.getByRole('button', { name: 'Next order' }).click();
    expect(await page.locator('.frame .point').count()).toBe(1);
    expect(await page.locator('.chosen').textContent()).toMatch(/2 of 2.*3 ops.*dead end/);
    await page.getByRole('button', { name: 'Next order' }).click();
    expect(await page.locator('.frame .point').count()).toBe(4);
    await page.locator('.configurations li').first().hover();
    expect(await page.locator('.figure .op.pending').count()).toBeGreaterThan(0);
    await page.close();
  });

  test('a finding quotes its requests and replies as text, and folds those of other violations', async () => {
    const reply = `HTTP 404: <img src=x onerror="alert(1)">\n${'x'.repeat(900)}`;
    const op = { index: 0, process: 1, node: 'n1', atNs: 1e9, text: 'read of key 0 returns nil' };
    const quotes = [
      { ...op, isInHeadline: true, exchanges: [{ request: 'GET /k0', reply }] },
      { ...op, exchanges: [{ request: 'GET /k8', reply: 'HTTP 404' }] },
    ];
    const sample = sampleRun({ valid: false });
    const { page, complaints } = await open({ ...sample, results: { ...sample.results, quotes } });
    expect(await page.locator('.quotes dd:visible').allTextContents()).toEqual(['GET /k0', reply]);
    expect(await page.locator('img').count()).toBe(0);
    expect(await page.evaluate('document.documentElement.scrollWidth <= innerWidth')).toBe(true);
    await page.getByText('1 op of other violations').click();
    expect(await page.getByText('GET /k8').isVisible()).toBe(true);
    await expectAccessible(page);
    expect(complaints).toEqual([]);
    await page.close();
  });

  test('hostile values are rendered as text', async () => {
    const hostile = '</script><img src=x onerror="alert(1)">';
    const { page, complaints } = await open(sampleRun({ valid: false, hostile }), '#violations');
    expect(await page.locator('img').count()).toBe(0);
    await page.locator('.figure .op').first().hover();
    expect(await page.locator('#tip').textContent()).toContain('process');
    expect(await page.locator('#tip img').count()).toBe(0);
    expect(await page.locator('article').first().textContent()).toContain('<img src=x');
    expect(complaints).toEqual([]);
    await page.close();
  });

  test('the timeline supports keyboard navigation, search, and links', async () => {
    const lines = ['starts', 'leads', 'follows'].map((text, i) => ({ timeNs: (i + 1) * 1e10, node: `n${i}`, text }));
    const sample = sampleRun();
    const { page } = await open({ ...sample, logs: { near: () => ({ lines, isAll: true }) } }, '#node-logs');
    await page.locator('#log-search').fill('n1 lea');
    expect(await page.locator('#log-found').textContent()).toBe('1 line');
    await page.locator('.moment:visible').click();
    await page.locator('#ops').waitFor();
    expect(await page.locator('#ops-time').textContent()).toContain('19.75 s to 20.25 s of 61.8 s');
    await page.locator('#ops').focus();
    await page.keyboard.press('ArrowRight');
    const first = await page.locator('#ops-said').textContent();
    expect(first).toMatch(/process \d+/);
    await page.keyboard.press('ArrowRight');
    expect(await page.locator('#ops-said').textContent()).not.toBe(first);
    const whole = await page.locator('#ops-time').textContent();
    await page.keyboard.press('+');
    const zoomed = await page.locator('#ops-time').textContent();
    expect(zoomed).toMatch(/\d s to \d/);
    expect(zoomed).not.toBe(whole);
    // Clicking a search result selects the op.
    const write = `write ${sample.history.ops.find(({ f }) => f === 'write')!.value}`;
    await page.locator('#op-search').fill(write);
    await page.locator('#op-hits .moment').first().click();
    expect(await page.locator('#ops-said').textContent()).toContain(`${write} · `);
    // The selection is an entry in the browser's history.
    const said = () => page.locator('#ops-said').textContent();
    await page.getByRole('link', { name: 'Setup' }).click();
    await page.locator('#ops').waitFor({ state: 'hidden' });
    await page.evaluate('history.go(-2)');
    await expect.poll(said).not.toContain(`${write} · `);
    await page.goForward();
    await expect.poll(said).toContain(`${write} · `);
    expect(page.url()).toMatch(/#op-timeline\?from=[\d.]+&to=[\d.]+&op=\d+$/);
    await page.close();
  });

  test('the counterexample is readable without JavaScript', async () => {
    const sample = sampleRun({ valid: false });
    const page = await (await browser.newContext({ javaScriptEnabled: false })).newPage();
    await page.setContent(renderHtml(sample, assets));
    expect(await page.locator('.story').textContent()).toContain('no order of these ops explains it');
    for (const id of ['#headline', '#violations', '#faults', '#statistics', '#test'])
      expect(await page.locator(id).isVisible(), id).toBe(true);
    await page.close();
  });

  test('a report of more than 100,000 ops embeds a sample and fetches the rest', async () => {
    const sample = sampleRun({ ops: 110_000 });
    const history = History.from(sample.history.ops);
    const line = { timeNs: 0, node: 'n1', text: 'starts' };
    const logs = { near: (timeNs: number) => ({ lines: [{ ...line, timeNs }], isAll: false }) };
    const html = renderHtml({ ...sample, history, logs }, assets);
    const { page, complaints } = await openPage(html, '#over-time');
    const held = /([\d,]+) of 110,000 ops/.exec((await page.locator('#setup').textContent())!)![1]!;
    expect(Number(held.replaceAll(',', ''))).toBeLessThan(100_000);
    expect(await colours(page, '#overview .uplot canvas')).toBeGreaterThan(10);
    expect(complaints).toEqual([]);

    const asked: string[] = [];
    await page.route('http://store/**', async (route) => {
      const { pathname, searchParams } = new URL(route.request().url());
      const ms = (name: string): number => Number(searchParams.get(name)) * 1e6;
      asked.push(pathname);
      if (pathname === '/index.html') await route.fulfill({ contentType: 'text/html', body: asServed(html) });
      else if (pathname === '/found') {
        await route.fulfill({ json: await findOps(history, searchParams.get('words')!) });
      } else if (pathname === '/logs') await route.fulfill({ json: logs.near(ms('at')) });
      else await route.fulfill({ body: Buffer.from(encodePart(history, ms('from'), ms('to'), 10)) });
    });
    await page.goto('http://store/index.html#timeline');
    await page.waitForSelector('html[data-ready]', { state: 'attached' });
    // Search for an op that is not embedded in the page.
    const inside = unheld(history, html);
    await page.locator('#op-search').fill(`line ${inside + 1}`);
    await page.locator('#op-hits .moment').click();
    await expect.poll(() => page.locator('#ops-rest').textContent()).toMatch(/^, all \d+ ops$/);
    await page.locator('#ops').focus();
    await page.keyboard.press('ArrowRight');
    expect(await page.locator('#ops-said').textContent()).toMatch(/ · .*, line \d+/);
    const secondsOfLog = async () => Number.parseFloat((await page.locator('#log-lines tbody').textContent())!);
    await expect.poll(secondsOfLog).toBeCloseTo(history.time(inside) / 1e9, -1);
    await page.keyboard.press('0');
    await expect.poll(() => page.locator('#ops-rest').textContent()).toMatch(/110,000 ops.*zoom in/);
    expect(complaints).toEqual([]);
    await page.close();
  });

  /** Returns the first invocation after the middle of the history that the page does not embed. */
  function unheld(history: History, html: string): number {
    const base64 = /id="data">([^<]*)</.exec(html)![1]!;
    const held = new Set(decodePage(gunzipSync(Buffer.from(base64, 'base64'))).columns.index);
    return history.clientInvocations().find((line) => line > history.length / 2 && !held.has(line))!;
  }

  test('the run list and trend pages are accessible on a narrow screen', async () => {
    const common = { series: 'raft-register-kill', startedAt: '2026-12-24T10:00:00.000Z', target: 'raft' };
    const run = { ...common, workload: 'register', nemesis: 'kill', runtime: 'sim', seed: 7, bug: null, wallMs: 9 };
    const runs = (['true', 'false', 'unknown', 'running'] as const).map(
      (state): StoredRunSummary => ({
        ...run,
        state,
        name: `${run.series}/${state}`,
        reason: '',
        invoke: 9,
        ok: 8,
        p99Ns: 1e6,
      }),
    );
    const filter = { words: '', state: '', target: '', workload: '', page: 1 };
    const page = await browser.newPage({ viewport: { width: 390, height: 800 } });
    for (const body of [runsPage(runs, filter), testPage(run.series, runs)]) {
      await page.emulateMedia({ colorScheme: 'light' });
      await page.setContent(renderServedPage({ title: 'Runs', body }, assets.style).html);
      await expectAccessible(page);
      // Wide content must scroll within its own container.
      expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(390);
    }
    await page.close();
  });

  test('opens a run stored by an earlier version', async () => {
    const stored = fileURLToPath(new URL('../../cli/testdata/runs-of-format-1/invalid', import.meta.url));
    const { results, spec, historyPath } = readRun(stored);
    const history = await readHistory(historyPath);
    const html = renderHtml({ results: results!, spec, history, logs: readNodeLogs(stored) }, assets);
    const { page, complaints } = await openPage(html, '#timeline');
    expect(await page.locator('#ops-tools button').first().textContent()).toMatch(/^Counterexample/);
    expect(await colours(page, '#ops > canvas')).toBeGreaterThan(10);
    expect(complaints).toEqual([]);
    await page.close();
  });

  test('opens a run with an empty history', async () => {
    const sample = sampleRun({ valid: 'unknown' });
    const stats = { invoke: 0, ok: 0, fail: 0, info: 0 };
    const { page, complaints } = await open(
      {
        ...sample,
        results: { ...sample.results, stats, faults: {}, nodeChanges: [], coveragePoints: {} },
        history: linesOf([]),
      },
      '#timeline',
    );
    await page.locator('#ops').focus();
    await page.keyboard.press('ArrowRight');
    expect(complaints).toEqual([]);
    await page.close();
  });

  test('junit.xml parses as well-formed XML', async () => {
    const page = await browser.newPage();
    const xml = renderJunit([sampleRun({ valid: false, hostile: ']]>&<a b="\u0000\ud800">' })]);
    const root = await page.evaluate(
      `new DOMParser().parseFromString(${JSON.stringify(xml)}, 'application/xml').documentElement.nodeName`,
    );
    expect(root).toBe('testsuites');
    await page.close();
  });
});
