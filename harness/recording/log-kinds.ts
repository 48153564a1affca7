/** Separates the fixed part of a log line from its time, its numbers, and its names. */

/** The fields in which structured loggers put the message. */
const jsonMessage = /"(?:msg|message)":"((?:[^"\\]|\\.)*)"/;

/** A time, a level, and the names of a thread and a class. */
const prefix = /^(?:\s*(?:\[(?:[^[\]]|\[[^[\]]*\])*\]\S*|[\d:.,/TZ+-]+|[A-Z]+|[a-z]\w*(?:\.\w+){2,}|[-|])(?=\s))+\s*/;

const stackFrame = /^\s*at [^\s(]+ ?\(.*\)\s*$/;

/** Only the start of a line decides its kind. */
const examinedLength = 500;

export const isStackFrame = (line: string): boolean => stackFrame.test(line);

/** Returns a log line without the parts that every line has. */
export const messageOf = (line: string): string => jsonMessage.exec(line)?.[1] ?? line.replace(prefix, '');

/**
 * Returns the longest sequence of at least three plain words near the start of a log line, which is usually the fixed part of
 * its message. It matches itself as a regular expression.
 */
export function phraseOf(line: string): string | undefined {
  const phrases = line.slice(0, examinedLength).match(/\b[A-Za-z]{1,30}(?: [A-Za-z]{1,30}){2,7}\b/g) ?? [];
  return phrases.toSorted((a, b) => b.length - a.length)[0];
}

/** Lines of one kind differ only in their numbers and names. */
export function logKindOf(line: string): string {
  const message = messageOf(line).slice(0, examinedLength);
  return phraseOf(message) ?? message.replace(/\S+/g, (word) => (/\d/.test(word) ? '*' : word));
}
