/**
 * Keeps the page in step with the fragment of its address, which is `#id` or `#id?name=value&…`. Any element's ID is a
 * link: the router shows the panes that contain the element. A hidden pane is inert and keeps its width, so that its
 * drawings stay laid out for printing.
 */
export type Params = Readonly<Record<string, string | number | undefined>>;

type Listener = (params: URLSearchParams) => void;

/** The stateful parts, by the ID that their links use. */
const listeners = new Map<string, Listener>();
/** The drawings that wait until their pane is shown or printed, by the ID of an element in that pane. */
const deferred = new Map<string, () => void>();
/** Replacing the address is rate-limited in browsers, so it waits until a drag pauses. */
const replaceAfterMs = 120;
let pendingWrite: (() => void) | undefined;
let timer: ReturnType<typeof setTimeout> | undefined;

function flush(): void {
  pendingWrite?.();
  pendingWrite = undefined;
}

const linksTo = (pane: Element): NodeListOf<HTMLAnchorElement> =>
  document.querySelectorAll(`a[data-pane="${pane.id}"]`);

function reveal(pane: Element): void {
  for (const sibling of pane.parentElement?.children ?? []) {
    sibling.toggleAttribute('inert', sibling !== pane);
    for (const link of linksTo(sibling)) link.ariaCurrent = sibling === pane ? 'page' : null;
  }
}

function currentRoute(): { target: HTMLElement | null; params: URLSearchParams } {
  const [id = '', query = ''] = location.hash.slice(1).split('?');
  return { target: document.getElementById(id), params: new URLSearchParams(query) };
}

const panesAround = (element: Element | null): Element[] => {
  const pane = element?.closest('.pane');
  return pane ? [pane, ...panesAround(pane.parentElement)] : [];
};

/** Points the links of the outer panes at the current address, so that a reader returns to where they left. */
function updatePaneLinks(target: Element | null): void {
  for (const pane of panesAround(target)) {
    for (const link of linksTo(pane)) link.hash = location.hash;
  }
}

const isShown = (id: string): boolean => document.getElementById(id)?.closest('[inert]') === null;

function runDeferred(isDue: (id: string) => boolean): void {
  for (const [id, draw] of deferred) if (isDue(id) && deferred.delete(id)) draw();
}

/** Calls `draw` once, when the pane of element `id` is first shown or the page is printed. */
export function whenShown(id: string, draw: () => void): void {
  deferred.set(id, draw);
  runDeferred(isShown);
}

function route(): void {
  pendingWrite = undefined;
  const { target, params } = currentRoute();
  for (const first of document.querySelectorAll('.stack > :first-child')) reveal(first);
  const panes = panesAround(target);
  for (const pane of panes) reveal(pane);
  updatePaneLinks(target);
  for (let at = target?.closest('details'); at; at = at.parentElement?.closest('details')) at.open = true;
  runDeferred(isShown);
  for (const [id, listener] of listeners) if (isShown(id)) listener(params);
  const isAtTop = target === null || target === panes[0] || target === panes[0]?.querySelector('h2, h3');
  if (isAtTop) scrollTo(0, 0);
  else target.scrollIntoView();
}

export function startRouter(): void {
  document.documentElement.classList.add('routed');
  addEventListener('hashchange', route);
  addEventListener('beforeprint', () => runDeferred(() => true));
  // A click may lead elsewhere, so the current entry must be complete first.
  addEventListener('click', flush, { capture: true });
  const help = document.querySelector<HTMLDetailsElement>('.help');
  addEventListener('keydown', ({ key, target, ctrlKey, metaKey, altKey }) => {
    if (ctrlKey || metaKey || altKey || (target as Element).matches('input, select')) return;
    if (help !== null && (key === '?' || key === 'Escape')) help.open = key === '?' && !help.open;
    if (/^[1-9]$/.test(key)) document.querySelectorAll<HTMLElement>('.top nav a')[Number(key) - 1]?.click();
  });
  route();
}

/** Calls `listener` with the address's parameters whenever the address leads to the pane of element `id`. */
export function onRoute(id: string, listener: Listener): void {
  listeners.set(id, listener);
  if (isShown(id)) listener(currentRoute().params);
}

/**
 * Writes the state of element `id` to the address, unless its pane is hidden.
 *
 * @param historyMode `push` adds an entry to the browser's history, as for a selection. `replace` does not, as for a zoom.
 */
export function writeRoute(id: string, params: Params, historyMode: 'push' | 'replace'): void {
  if (!isShown(id)) return;
  const definedParams = Object.entries(params).filter(([, value]) => value !== undefined && value !== '');
  const query = String(new URLSearchParams(definedParams.map(([name, value]) => [name, String(value)])));
  const hash = `#${id}${query === '' ? '' : `?${query}`}`;
  const previousHash = location.hash;
  pendingWrite = (): void => {
    // The reader has gone elsewhere, and the event that says so is still queued.
    if (location.hash !== previousHash) return;
    if (hash !== location.hash) history[`${historyMode}State`](null, '', hash);
    updatePaneLinks(document.getElementById(id));
  };
  clearTimeout(timer);
  if (historyMode === 'push') flush();
  else timer = setTimeout(flush, replaceAfterMs);
}

/** Returns a numeric parameter, or undefined if it is absent or not a number. */
export function numberIn(params: URLSearchParams, name: string): number | undefined {
  const number = Number.parseFloat(params.get(name) ?? '');
  return Number.isFinite(number) ? number : undefined;
}
