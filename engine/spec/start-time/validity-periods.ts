/** Finds X.509 certificates in any content: DER, PEM, Java's key stores, and Base64 of those. */

export interface ValidityPeriod {
  readonly fromMs: number;
  readonly untilMs: number;
}

/** The DER of `Validity`: a sequence of a UTCTime, and a UTCTime or a GeneralizedTime (RFC 5280, section 4.1.2.5). */
// biome-ignore lint/suspicious/noControlCharactersInRegex: these are the tags and lengths of DER.
const validity = /\x30[\x1e\x20]\x17\x0d(\d{12})Z(?:\x17\x0d(\d{12})|\x18\x0f(\d{14}))Z/g;

/** Base64 that starts like DER, PEM, or a Java key store. Its lines may be indented, or be joined by escapes. */
const encoded = /(?:MI[HI]|LS0tLS1|\/u3\+7Q)[A-Za-z\d+/\s\\]{100,}/g;

const encodingsMax = 2;

function timeMsOf(digits: string): number {
  const century = digits.length === 14 ? '' : digits < '50' ? '20' : '19';
  return Date.parse((century + digits).replace(/(....)(..)(..)(..)(..)(..)/, '$1-$2-$3T$4:$5:$6Z'));
}

const decode = (base64: string): string => Buffer.from(base64.replace(/\\+[nr]/g, ''), 'base64').toString('latin1');

/** @param content Has one character for each byte. */
export function validityPeriodsIn(content: string, encodings = 0): readonly ValidityPeriod[] {
  const plain = [...content.matchAll(validity)].map(([, from, until, distantUntil]) => ({
    fromMs: timeMsOf(from!),
    untilMs: timeMsOf(until ?? distantUntil!),
  }));
  const parts = encodings < encodingsMax ? (content.match(encoded) ?? []) : [];
  return [...plain, ...parts.flatMap((part) => validityPeriodsIn(decode(part), encodings + 1))];
}

/** Whether the bytes start with the version and the content type of PKCS #12 (RFC 7292, section 4). */
export const isPkcs12 = (bytes: Buffer): boolean =>
  /^30(?:80|82.{4}|83.{6})02010330(?:80|82.{4}|83.{6})06092a864886f70d010701/.test(bytes.toString('hex', 0, 32));
