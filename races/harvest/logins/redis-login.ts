/** Logs any client in to Redis. Its default user accepts every password, but only if the client names that user. */

export const encodeCommand = (words: readonly string[], count = words.length): Buffer =>
  Buffer.from(`*${count}\r\n${words.map((word) => `$${word.length}\r\n${word}\r\n`).join('')}`, 'latin1');

export const mayLogIn = (command: string): boolean => ['AUTH', 'HELLO'].includes(command.toUpperCase());

/** Takes the words of a command that may log in. */
export function asDefaultUser(words: readonly string[]): readonly string[] {
  const at = words.findIndex((word) => word.toUpperCase() === 'AUTH');
  return at === -1 ? words : words.toSpliced(at + 1, 2, 'default', 'any');
}
