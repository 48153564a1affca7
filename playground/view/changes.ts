/** The list of the user's changes, and the schedule download. */

import { displayText } from '../../history/display.ts';
import { encodeHistory } from '../../history/jsonl.ts';
import { button, element } from '../../reports/client/elements.ts';
import type { Act, Play } from '../play.ts';

export function changeList({ changes }: Play, act: Act): HTMLElement {
  if (changes.length === 0) return element('p', { class: 'hint' }, 'No changes yet. This is the original run.');
  const lines = changes.map((change, i) => {
    const undo = () => act((play) => play.without(change));
    const text = displayText(change.text);
    const attributes = { id: `undo-${i}`, 'aria-label': `Undo ${text}` };
    return element('li', {}, element('code', {}, text), button('Undo', undo, attributes));
  });
  return element('ul', { class: 'messages' }, ...lines);
}

const fileName = ({ tape }: Play): string =>
  `${tape.test.spec.target}-${tape.test.spec.workload}-${tape.test.spec.seed}.yaml`;

export const commandOf = (play: Play): string => `npx ftest ${play.tape.test.spec.target} --schedule ${fileName(play)}`;

/** Downloads the schedule and returns its file name. */
export function save(play: Play): string {
  const url = URL.createObjectURL(new Blob([play.schedule], { type: 'application/yaml' }));
  element('a', { href: url, download: fileName(play) }).click();
  setTimeout(() => URL.revokeObjectURL(url), 10_000);
  return fileName(play);
}

/**
 * Describes the history's length and digest, so that it can be compared with the command line's output.
 *
 * @param storedDigest The digest of the stored history, if the page was generated from a stored run.
 */
export async function describeDigest(play: Play, storedDigest: string | undefined): Promise<string> {
  const { history } = play.tape;
  const lines = `${history.length} lines`;
  // `crypto.subtle` is available only in secure contexts.
  if (!isSecureContext) return lines;
  const bytes = new TextEncoder().encode([...encodeHistory(history)].join(''));
  const digest = new Uint8Array(await crypto.subtle.digest('SHA-256', bytes));
  const sha256 = [...digest].map((byte) => byte.toString(16).padStart(2, '0')).join('');
  const differsFromStored = play.changes.length === 0 && storedDigest !== undefined && storedDigest !== sha256;
  const warning =
    'This run differs from the stored one, which may have been interrupted or recorded by another version. ';
  return `${differsFromStored ? warning : ''}${lines}, sha256 ${sha256}`;
}
