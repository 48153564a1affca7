/**
 * The shell of every HTML page: a self-contained file whose Content-Security-Policy allows only its own script and
 * style, by hash.
 */

import { createHash } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { gzipSync } from 'node:zlib';
import { displayCount, plural } from '../../history/display.ts';
import { type Markup, markup, type Part } from './markup.ts';

/** A page's bundled script and style, as produced by dev/packaging/browser-bundle.js. */
export interface PageAssets {
  readonly script: string;
  readonly style: string;
}

function readAsset(name: string): string {
  const installedUrl = new URL(`../${name}`, import.meta.url);
  const built = new URL(`../../dist/reports/${name}`, import.meta.url);
  const url = [installedUrl, built].find((candidate) => existsSync(candidate));
  if (url === undefined) throw new Error(`the report asset ${name} has not been built; run npm run build`);
  return readFileSync(url, 'utf8');
}

/** Reads a page's built assets from next to this module, or from dist/ when running from source. */
export const builtAssets = (name = 'client'): PageAssets => ({
  script: readAsset(`${name}.js`),
  style: readAsset(`${name}.css`),
});

export interface Page {
  readonly title: string;
  /** The header above the `main` element. */
  readonly banner?: Part;
  /** The contents of the `main` element. */
  readonly body: Part;
  /** Data to compress and embed for the script, by element ID. */
  readonly data: ReadonlyMap<string, Uint8Array>;
  /** Whether the page omits some of the run's data. */
  readonly isPartial?: boolean;
}

const [part, served] = [' data-held="part"', ' data-held="part-served"'];
const denyAll = "default-src 'none';";

/** Adapts a page for `ftest serve`, allowing a partial page to fetch the rest of its data. */
export function asServed(html: string): string {
  const head = html.slice(0, html.indexOf('<title>'));
  if (!head.includes(part)) return html;
  return head.replace(part, served).replace(denyAll, `${denyAll} connect-src 'self';`) + html.slice(head.length);
}

const sha256 = (text: string): string => `'sha256-${createHash('sha256').update(text, 'utf8').digest('base64')}'`;

export function renderPage({ title, banner = null, body, data, isPartial = false }: Page, assets: PageAssets): string {
  // An inline script ends at the first `</script`, even inside a string literal.
  const script = assets.script.replaceAll('</script', '<\\/script').replaceAll('<!--', '<\\!--');
  const { style } = assets;
  const policy = `${denyAll} script-src ${sha256(script)}; style-src ${sha256(style)}; img-src data:; base-uri 'none'; form-action 'none'`;
  return [
    '<!doctype html>',
    `<html lang="en"${isPartial ? part : ''}><head><meta charset="utf-8">`,
    `<meta http-equiv="Content-Security-Policy" content="${policy}">`,
    '<meta name="viewport" content="width=device-width, initial-scale=1"><meta name="color-scheme" content="light dark">',
    `${markup`<title>${title}</title>`}<style>${style}</style></head>`,
    `<body>${markup`${banner}<main>${body}</main>`}<div id="tip" role="tooltip" hidden></div>`,
    ...[...data].map(
      ([id, bytes]) =>
        `<script type="application/octet-stream" id="${id}">${gzipSync(bytes, { level: 6 }).toString('base64')}</script>`,
    ),
    `<script>${script}</script></body></html>\n`,
  ].join('\n');
}

/** Polls the server and updates the page in place, which preserves the scroll position. Follows redirects. */
const refreshScript = `setInterval(async () => {
  const answer = await fetch(location.href).catch(() => undefined);
  if (answer === undefined) return;
  if (answer.redirected) location.replace(answer.url);
  else if (answer.ok) {
    const page = new DOMParser().parseFromString(await answer.text(), 'text/html');
    document.querySelector('main').replaceWith(page.querySelector('main'));
  }
}, 2000)`;

export interface ServedPage {
  readonly title: string;
  readonly body: Part;
  /** Whether the page refreshes itself. */
  readonly isLive?: boolean;
}

/** Renders a page for the server, along with the Content-Security-Policy header to send. */
export function renderServedPage(
  { title, body, isLive = false }: ServedPage,
  style: string,
): { readonly html: string; readonly policy: string } {
  const head = markup`<meta charset="utf-8"><meta name="viewport" content="width=device-width, initial-scale=1"><meta name="color-scheme" content="light dark"><link rel="icon" href="data:,"><title>${title}</title>`;
  const script = isLive ? `<script>${refreshScript}</script>` : '';
  const scripts = isLive ? `script-src ${sha256(refreshScript)}; connect-src 'self'; ` : '';
  return {
    html: `<!doctype html>\n<html lang="en"><head>${head}<style>${style}</style></head>\n<body>${markup`<main>${body}</main>`}${script}</body></html>\n`,
    policy: `default-src 'none'; ${scripts}style-src ${sha256(style)}; img-src data:; base-uri 'none'; form-action 'self'; frame-ancestors 'none'`,
  };
}

export const classOf = { true: 'valid', false: 'invalid', unknown: 'unknown' } as const;
export const wordOf = { true: 'Valid', false: 'Invalid', unknown: 'Unknown' } as const;

/** Renders a table whose first column holds row headers. Columns from `numbersFrom` on are styled as numbers. */
export function table(
  caption: string,
  head: readonly Part[],
  rows: readonly (readonly Part[])[],
  numbersFrom = head.length,
): Markup {
  const cell = (part: Part, column: number): Markup =>
    column === 0
      ? markup`<th scope="row">${part}</th>`
      : markup`<td${column >= numbersFrom ? markup` class="number"` : null}>${part}</td>`;
  return scrollable(
    caption,
    markup`<table><caption class="hidden">${caption}</caption><thead><tr>${head.map(
      (title, column) => markup`<th scope="col"${column >= numbersFrom ? markup` class="number"` : null}>${title}</th>`,
    )}</tr></thead><tbody>${rows.map((row) => markup`<tr>${row.map(cell)}</tr>`)}</tbody></table>`,
  );
}

export const section = (id: string, title: string, ...content: readonly Part[]): Markup =>
  markup`<section aria-labelledby="${id}"><h2 id="${id}">${title}</h2>${content}</section>`;

/** Wraps wide content in a box that can be scrolled with the keyboard. */
export const scrollable = (label: string, content: Part): Markup =>
  markup`<div class="scroll" tabindex="0" role="group" aria-label="${label}">${content}</div>`;

/** Renders a note if a list is truncated. */
export const truncationHint = (shown: number, total: number): Part =>
  total > shown ? markup`<p class="hint">Showing the first ${shown} of ${displayCount(total)}.</p>` : null;

/** Renders a note such as `2 more tables omitted.` if `count` is positive. */
export const omissionHint = (count: number, noun: string): Part =>
  count > 0 ? markup`<p class="hint">${plural(count, `more ${noun}`)} omitted.</p>` : null;

/** Renders the items of an explanation. The last one states the contradiction. */
export const explanationItems = (sentences: readonly string[]): Part =>
  sentences.map(
    (text, i) => markup`<li${i === sentences.length - 1 ? markup` class="contradiction"` : null}>${text}</li>`,
  );

/** Rounds a coordinate to a tenth of a pixel. */
export const round = (x: number): number => Math.round(x * 10) / 10;
