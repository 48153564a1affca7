/** Tells the ids in a name from its fixed parts. */

export const uuidPattern = /[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}/i;

/** A name with a digit, such as `v1`, `oauth2`, or `2fa`. */
const numberedName = /^(?:v\d+(?:\.\d+)?|\d\.\d|[a-z_-]+\d[a-z_-]*|\d[a-z]{2})$/;

export function isId(part: string): boolean {
  if (/\d/.test(part)) return !numberedName.test(part);
  return part.length >= 12 && part.replace(/[^A-Z]/g, '').length > part.length / 4 && !/^[A-Z]+_[A-Z_]+$/.test(part);
}
