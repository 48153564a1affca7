import { createHash } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { launchBrowser, whyNoBrowser } from '../../dev/testing/browser.ts';
import { mentioning } from '../../dev/testing/error-with.ts';
import { temporaryFolder } from '../testing/ftest.ts';
import { ftestHere, rejection } from '../testing/here.ts';

const cwd = temporaryFolder();

/** A deposed leader serves reads from its local state. */
const staleRead = `ftest-schedule: 1
test:
  target: raft
  nodes: 3
  time-limit: 6
  seed: 4
  bug: stale-read
faults:
  - at 2 s isolate the leader
`;

/** A custom state machine, in a separate file, that loses all data when it is killed. */
const forgetful = readFileSync(join(import.meta.dirname, '../templates/state-machine/ftest.config.ts'), 'utf8')
  .replace(/^export default .*$/m, '')
  .replace("out.write({ type: 'put', key, value });", '')
  .replace("name: 'my-protocol'", "name: 'forgetful'");
writeFileSync(join(cwd, 'protocol.ts'), forgetful);
const configuration = `import { defineConfig } from 'ftest';
import { myProtocol } from './protocol.ts';
export default defineConfig({ targets: [myProtocol] });
`;
writeFileSync(join(cwd, 'ftest.config.ts'), configuration);

test('rejects tests that cannot run in a browser', async () => {
  writeFileSync(join(cwd, 'files.ts'), `import 'node:fs';\n${configuration}`);
  writeFileSync(join(cwd, 'own.yaml'), 'ftest-schedule: 1\ntest: {target: forgetful, config: files.ts}\n');
  expect(await ftestHere(['playground', 'own.yaml'], { cwd })).toMatchObject(
    rejection('unsupported', 'files.ts', 'node:fs'),
  );
  writeFileSync(join(cwd, 'real.yaml'), 'ftest-schedule: 1\ntest: {target: echo, runtime: process}\n');
  expect(await ftestHere(['playground', 'real.yaml'], { cwd })).toMatchObject(rejection('unsupported', 'simulator'));
  expect(await ftestHere(['playground'], { cwd })).toMatchObject({ code: 254, stderr: mentioning('store', 'no run') });
});

describe.skipIf(whyNoBrowser !== undefined)('in a browser', () => {
  let browser: Browser;
  beforeAll(async () => {
    browser = await launchBrowser();
  });
  afterAll(() => browser?.close());

  /** Opens a schedule in the playground. `complaints` collects the page's errors and warnings. */
  async function play(name: string, schedule: string): Promise<{ page: Page; complaints: string[] }> {
    writeFileSync(join(cwd, `${name}.yaml`), schedule);
    const { stdout } = await ftestHere(['playground', `${name}.yaml`], { cwd });
    expect(stdout).toBe(`${name}.html\n`);
    const page = await browser.newPage({ viewport: { width: 1280, height: 900 }, colorScheme: 'light' });
    page.setDefaultTimeout(120_000);
    const complaints: string[] = [];
    page.on('console', (message) => {
      if (message.type() === 'error' || message.type() === 'warning') complaints.push(message.text());
    });
    page.on('pageerror', (error) => complaints.push(String(error)));
    await page.goto(pathToFileURL(join(cwd, `${name}.html`)).href);
    await page.waitForSelector('html[data-ready]');
    return { page, complaints };
  }

  /** Edits the run and waits until it has been simulated again. */
  async function change(page: Page, act: () => Promise<void>, changes: number): Promise<void> {
    await act();
    await expect.poll(() => page.locator('#changes li').count(), { timeout: 120_000 }).toBe(changes);
  }

  /** Saves the page's schedule, runs it with the CLI, and expects an identical history. Returns the CLI's output. */
  async function expectSame(page: Page, name: string, target: string): Promise<string> {
    const [download] = await Promise.all([page.waitForEvent('download'), page.locator('#save').click()]);
    await download.saveAs(join(cwd, `${name}-saved.yaml`));
    const args = [target, '--schedule', `${name}-saved.yaml`, '--store', name, '--no-report', '--quiet', '--json'];
    const { stdout, stderr } = await ftestHere(args, { cwd });
    expect(stderr).toBe('');
    const history = readFileSync(join(cwd, JSON.parse(stdout).store, 'history.jsonl'));
    const sha256 = createHash('sha256').update(history).digest('hex');
    await expect.poll(() => page.locator('#digest').textContent()).toContain(sha256);
    return stdout;
  }

  async function expectAccessible(page: Page): Promise<void> {
    await page.evaluate(readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8'));
    const violationsOf = async (options) => {
      const script = `axe.run(${JSON.stringify({ ...options, resultTypes: ['violations'] })})`;
      return (await page.evaluate<{ violations: unknown[] }>(script)).violations;
    };
    expect(await violationsOf({})).toEqual([]);
    // The dark theme changes only colors.
    await page.emulateMedia({ colorScheme: 'dark' });
    expect(await violationsOf({ runOnly: ['color-contrast', 'link-in-text-block'] })).toEqual([]);
  }

  test('steps through and edits a violation, and the saved schedule reproduces the edited run', async () => {
    const { page, complaints } = await play('stale', staleRead);
    const verdict = page.locator('h1');
    expect(await verdict.textContent()).toMatch(/^✗Stale read on n\d$/);
    await expectAccessible(page);

    // The verdict flips at this step.
    await page.keyboard.press('ArrowLeft');
    expect(await verdict.textContent()).toMatch(/^✓/);
    await page.keyboard.press('ArrowRight');
    expect(await verdict.textContent()).toContain('Stale read');

    // Drop one message and delay another.
    await page.locator('[aria-label="Previous fault"]').click();
    expect(await page.locator('#said').textContent()).toMatch(/^Fault: isolate n\d$/);
    const drop = page.locator('[aria-label^="Drop: "]').first();
    while ((await drop.count()) === 0) await page.keyboard.press('ArrowRight');
    await change(page, () => drop.click(), 1);
    expect(await page.locator('#said').textContent()).toContain('is lost');
    const delay = page.locator('[aria-label^="Delay 200 ms: "]').first();
    while ((await delay.count()) === 0) await page.keyboard.press('ArrowRight');
    await change(page, () => delay.click(), 2);

    // Client input must not be interpreted as HTML.
    await page.locator('#ask-words').fill('read of');
    await page.locator('#ask').click();
    expect(await page.locator('#ops .refused').textContent()).toContain('JSON');
    await page.locator('#ask-words').fill('write "<img src=x onerror=alert(1)>" of "mine"');
    await change(page, () => page.locator('#ask').click(), 3);
    await page.locator('[aria-label="Next op"]').click();
    expect(await page.locator('#ops').textContent()).toContain('<img src=x onerror=alert(1)>');
    expect(await page.locator('img').count()).toBe(0);

    // Heal all links, then kill a node.
    await change(page, () => page.getByRole('button', { name: /^Reconnect/ }).click(), 4);
    expect(await page.locator('.lane.cut').count()).toBe(0);
    await change(page, () => page.getByRole('button', { name: 'Kill n2' }).click(), 5);
    const { valid } = JSON.parse(await expectSame(page, 'stale', 'raft'));
    expect(valid).toBe(true);
    expect(await page.locator('#verdict-why').textContent()).toContain('end');

    await change(page, () => page.locator('#undo-3').click(), 4);
    expect(await page.locator('#changes').textContent()).not.toContain('heal');

    await page.setViewportSize({ width: 390, height: 800 });
    expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(390);
    expect(complaints).toEqual([]);
    await page.close();
  });

  test('under any-order, the user chooses each step', async () => {
    const { page, complaints } = await play(
      'any',
      'ftest-schedule: 1\ntest: {target: raft, nodes: 3, concurrency: 3, nemesis: any-order, rate: 40, time-limit: 0.3, op-timeout: 0.1, seed: 5}\n',
    );
    for (let i = 0; i < 40; i++) await page.keyboard.press('ArrowRight');
    const deliver = page.locator('[aria-label^="Deliver: "]').first();
    while ((await deliver.count()) === 0) await page.keyboard.press('ArrowRight');
    await change(page, () => deliver.click(), 1);
    await change(page, () => page.getByRole('button', { name: 'Kill n1' }).click(), 2);
    expect(await page.locator('.member.stopped').count()).toBe(1);
    await expectSame(page, 'any', 'raft');
    expect(complaints).toEqual([]);
    await page.close();
  });

  test('runs a custom state machine', async () => {
    const { page, complaints } = await play(
      'forgetful',
      'ftest-schedule: 1\ntest: {target: forgetful, config: ftest.config.ts, nemesis: kill, time-limit: 20, seed: 1}\n',
    );
    expect(await page.locator('h1').textContent()).toContain('Lost write');
    await expectSame(page, 'forgetful', 'forgetful');
    expect(complaints).toEqual([]);
    await page.close();
  });

  test('runs a transactional target with a bug', async () => {
    const { page, complaints } = await play(
      'txn',
      'ftest-schedule: 1\ntest: {target: 2pc, bug: early-lock-release, nemesis: "kill,partition", time-limit: 5, seed: 1}\n',
    );
    await expectSame(page, 'txn', '2pc');
    expect(complaints).toEqual([]);
    await page.close();
  });
});
