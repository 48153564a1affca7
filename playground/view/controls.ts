/** The building blocks of the playground's views. */
import { type Attributes, button, type Child } from '../../reports/client/elements.ts';
import type { Act, Play } from '../play.ts';

/** Returns a function that creates buttons which change the run. They are disabled while the run is read-only. */
export const editButtons =
  ({ readOnlyReason }: Play, act: Act) =>
  (label: string, change: Parameters<Act>[0], attributes: Attributes): HTMLElement =>
    button(label, () => act(change), { disabled: readOnlyReason !== undefined, ...attributes });

/** Replaces the children of the element `id`. If that removes the focused element, focus moves to its replacement. */
export function replaceContent(id: string, ...children: readonly Child[]): void {
  const host = document.getElementById(id);
  const focused = document.activeElement?.id ?? '';
  host?.replaceChildren(...children.filter((child) => child !== undefined));
  if (focused !== '' && document.activeElement === document.body) document.getElementById(focused)?.focus();
}
