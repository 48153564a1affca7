/** Matches ISO 8601 dates, such as `2026-01-31T12:00:00.123Z`, and similar log timestamps. */
const datePattern =
  /^(\d{4})-(\d\d)-(\d\d)(?:T| +)(\d\d):(\d\d):(\d\d)(?:[.,](\d{1,9})\d*)?\s*(?:Z|UTC|GMT|\{GMT\}|([+-])(\d\d):?(\d\d))?$/i;

/**
 * Parses a date as nanoseconds since 1970, or returns undefined. A missing time zone is treated as UTC, which is
 * harmless because only differences within one file matter.
 */
export function timeOfDate(text: string): bigint | undefined {
  const match = datePattern.exec(text);
  if (match === null) return undefined;
  const [year, month, day, hour, minute, second] = match.slice(1, 7).map(Number);
  const ms = Date.UTC(year!, month! - 1, day, hour, minute, second);
  const offsetSeconds =
    match[8] === undefined ? 0 : (match[8] === '-' ? -60 : 60) * (Number(match[9]) * 60 + Number(match[10]));
  return (BigInt(ms / 1000) - BigInt(offsetSeconds)) * 1_000_000_000n + BigInt((match[7] ?? '').padEnd(9, '0'));
}
