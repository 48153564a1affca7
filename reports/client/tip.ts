/** The page's single tooltip. Its content comes from histories, so it is always inserted as text. */
import { element } from './elements.ts';

const tip = document.querySelector<HTMLElement>('#tip');

export function showTip(text: string, x: number, y: number): void {
  if (tip === null) return;
  const [first = '', ...rest] = text.split('\n');
  tip.replaceChildren(element('strong', {}, first), ...rest.flatMap((line) => [element('br', {}), line]));
  tip.hidden = false;
  const { width, height } = tip.getBoundingClientRect();
  const left = x + 14 + width > innerWidth ? x - 14 - width : x + 14;
  tip.style.left = `${Math.max(4, left)}px`;
  tip.style.top = `${Math.max(4, y + 14 + height > innerHeight ? y - 14 - height : y + 14)}px`;
}

export function hideTip(): void {
  if (tip !== null) tip.hidden = true;
}
