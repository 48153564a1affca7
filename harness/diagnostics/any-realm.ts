/** Checks that also accept the objects of another realm, such as Jest's sandbox, for which `instanceof` is false. */

const tagOf = (value: unknown): string => Object.prototype.toString.call(value);

export const isError = (value: unknown): value is Error => value instanceof Error || tagOf(value) === '[object Error]';

export const isRegExp = (value: unknown): value is RegExp => tagOf(value) === '[object RegExp]';
