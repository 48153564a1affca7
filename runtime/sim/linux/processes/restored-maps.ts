/**
 * A restore maps parts of anonymous memory from the image (supervisor/checkpoint/image-pages.c). Its name and inode differ
 * between two checkpoints of one boot, so a program must not see them in /proc/PID/maps.
 */

const anonymous = '00000000 00:00 0 ';

/** The folder of images is the root of a file system that the machine has not mounted. */
const imageSource = /\w+ 00:\w+ \d+ +\/(?:tmp\/)?[^/\n]+\/[^/\n]+\.image(?: \(deleted\))?$/gm;

/** Returns the text with the image's pages as anonymous memory, or undefined if it has none. */
export function withoutImage(maps: string): string | undefined {
  const hidden = maps.replace(imageSource, anonymous);
  if (hidden === maps) return undefined;
  const joined: { start: string; end: string; details: string }[] = [];
  for (const [, start = '', end = '', details = ''] of hidden.matchAll(/^(\w+)-(\w+) (.*)$/gm)) {
    const last = joined.at(-1);
    if (last?.end === start && last.details === details && details.endsWith(anonymous)) last.end = end;
    else joined.push({ start, end, details });
  }
  return joined.map(({ start, end, details }) => `${start}-${end} ${details}\n`).join('');
}
