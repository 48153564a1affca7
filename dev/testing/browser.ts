/** The browser in which tests open pages. Chromium's headless shell takes half the time of the whole Chromium. */
import { existsSync } from 'node:fs';
import { type Browser, chromium } from 'playwright-core';

const { FTEST_CHROMIUM } = process.env;
const places = FTEST_CHROMIUM === undefined ? ['chromium-headless-shell', 'chromium'] : [FTEST_CHROMIUM];
const executablePath = places.map((place) => (place.includes('/') ? place : `/usr/bin/${place}`)).find(existsSync);

/** Why tests of pages are skipped; undefined where they are not. */
export const whyNoBrowser =
  executablePath === undefined ? 'there is no Chromium in /usr/bin: name one in FTEST_CHROMIUM' : undefined;
if (whyNoBrowser !== undefined) console.warn(`No page is opened: ${whyNoBrowser}.`);

/** It asks nobody on the network for anything. */
export const launchBrowser = (): Promise<Browser> =>
  chromium.launch({
    executablePath: executablePath as string,
    args: [
      '--headless',
      '--disable-gpu',
      '--disable-background-networking',
      '--disable-component-update',
      '--disable-sync',
    ],
  });
