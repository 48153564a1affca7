/** A word as a POSIX shell reads it back: quoted only where it needs to be. */
export const shellWord = (word: string): string =>
  /^[A-Za-z0-9_.,:=@%+/-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`;
