/** Adds mouse and keyboard behavior to the static counterexample figures and the Copy button. */

export function enableFigureInteraction(): void {
  for (const box of document.querySelectorAll('.picture .scroll')) {
    const wrong = [...box.querySelectorAll('.wrong')].at(-1);
    if (wrong !== undefined)
      box.scrollLeft = wrong.getBoundingClientRect().right - box.getBoundingClientRect().right + 24;
  }
  for (const configuration of document.querySelectorAll<HTMLElement>('[data-pending]')) {
    const pending = new Set((configuration.dataset.pending ?? '').split(' '));
    const mark = (on: boolean): void => {
      for (const op of configuration.closest('article')?.querySelectorAll<SVGElement>('.figure .op') ?? []) {
        op.classList.toggle('pending', on && pending.has(op.dataset.op ?? ''));
      }
    };
    for (const event of ['pointerenter', 'focus']) configuration.addEventListener(event, () => mark(true));
    for (const event of ['pointerleave', 'blur']) configuration.addEventListener(event, () => mark(false));
  }
}

/**
 * Wires up the Copy button. A page opened from a file may be denied clipboard access, so the command is also selected.
 */
export function enableCopy(): void {
  const button = document.querySelector<HTMLButtonElement>('#copy');
  const line = document.querySelector<HTMLElement>('#reproduce');
  if (button === null || line === null) return;
  button.addEventListener('click', () => {
    getSelection()?.selectAllChildren(line);
    const said = (text: string): void => {
      button.textContent = text;
      setTimeout(() => {
        button.textContent = 'Copy';
      }, 1600);
    };
    const copySelection = (): void => said(document.execCommand('copy') ? 'Copied' : 'Selected');
    if (navigator.clipboard === undefined) copySelection();
    else navigator.clipboard.writeText(line.textContent ?? '').then(() => said('Copied'), copySelection);
  });
}
