/** Adds mouse and keyboard behavior to the static counterexample figures and the Copy button. */

export function enableFigureInteraction(): void {
  for (const scroller of document.querySelectorAll('.picture .scroll')) {
    const violatingOp = [...scroller.querySelectorAll('.wrong')].at(-1);
    if (violatingOp !== undefined)
      scroller.scrollLeft = violatingOp.getBoundingClientRect().right - scroller.getBoundingClientRect().right + 24;
  }
  for (const configuration of document.querySelectorAll<HTMLElement>('[data-pending]')) {
    const pending = new Set((configuration.dataset.pending ?? '').split(' '));
    const highlight = (isOn: boolean): void => {
      for (const op of configuration.closest('article')?.querySelectorAll<SVGElement>('.figure .op') ?? []) {
        op.classList.toggle('pending', isOn && pending.has(op.dataset.op ?? ''));
      }
    };
    for (const event of ['pointerenter', 'focus']) configuration.addEventListener(event, () => highlight(true));
    for (const event of ['pointerleave', 'blur']) configuration.addEventListener(event, () => highlight(false));
  }
}

/**
 * Wires up the Copy button. A page opened from a file may be denied clipboard access, so the command is also selected.
 */
export function enableCopy(): void {
  const button = document.querySelector<HTMLButtonElement>('#copy');
  const command = document.querySelector<HTMLElement>('#reproduce');
  if (button === null || command === null) return;
  button.addEventListener('click', () => {
    getSelection()?.selectAllChildren(command);
    const flashLabel = (text: string): void => {
      button.textContent = text;
      setTimeout(() => {
        button.textContent = 'Copy';
      }, 1600);
    };
    const copySelection = (): void => flashLabel(document.execCommand('copy') ? 'Copied' : 'Selected');
    if (navigator.clipboard === undefined) copySelection();
    else navigator.clipboard.writeText(command.textContent ?? '').then(() => flashLabel('Copied'), copySelection);
  });
}
