/** Derives a program's random numbers from the seed. */
import crypto from 'node:crypto';
import type { Incarnation } from '../../machine/incarnation.ts';
import { patch, type Untyped } from '../../machine/running.ts';

const fraction = ({ random }: Incarnation): number => (random.uint32() * 2 ** 21 + (random.uint32() >>> 11)) / 2 ** 53;

function fill<Target extends ArrayBufferView | ArrayBuffer>(
  { random }: Incarnation,
  target: Target,
  offset = 0,
  size?: number,
): Target {
  const { buffer = target, byteOffset = 0, byteLength, BYTES_PER_ELEMENT: width = 1 } = target as Untyped;
  const length = size === undefined ? byteLength - offset * width : size * width;
  const bytes = new Uint8Array(buffer, byteOffset + offset * width, length);
  for (let i = 0; i < length; i++) bytes[i] = random.uint32() >>> 24;
  return target;
}

function uuid(incarnation: Incarnation): string {
  const digits = fill(incarnation, Buffer.alloc(16)).toString('hex');
  const variant = '89ab'[incarnation.random.below(4)];
  return digits.replace(/(.{8})(.{4}).(.{3}).(.{3})/, `$1-$2-4$3-${variant}$4-`);
}

/** Patches a function that returns its result, or passes it to a callback if the last argument is one. */
function patchSyncOrCallback(
  name: string,
  generateValue: (incarnation: Incarnation, ...args: Untyped[]) => unknown,
): void {
  const real = patch(crypto, name, (incarnation, ...args) => {
    const callback = typeof args.at(-1) === 'function' ? args.pop() : undefined;
    // The real function validates the arguments.
    (name === 'randomFill' ? crypto.randomFillSync : real)(...args);
    const result = generateValue(incarnation, ...args);
    return callback === undefined ? result : incarnation.complete(() => callback(null, result));
  });
}

/** The PKCS #8 headers of the key types whose private key is any 32 bytes. */
const keyHeaders: Readonly<Record<string, string>> = {
  ed25519: '302e020100300506032b657004220420',
  x25519: '302e020100300506032b656e04220420',
};

function installKeys(): void {
  const generateSecret = patch(crypto, 'generateKeySync', (incarnation, ...args) =>
    crypto.createSecretKey(fill(incarnation, generateSecret(...args).export())),
  );
  patch(crypto, 'generateKey', (incarnation, type, options, callback) => {
    const key = crypto.generateKeySync(type, options);
    incarnation.complete(() => callback(null, key));
  });
  patch(crypto, 'generateKeyPair', (incarnation, type, ...rest) => {
    const callback = rest.pop();
    const { publicKey, privateKey } = crypto.generateKeyPairSync(type, rest[0]);
    incarnation.complete(() => callback(null, publicKey, privateKey));
  });
  const generate = patch(crypto, 'generateKeyPairSync', (incarnation, type, options) => {
    const header = keyHeaders[type];
    if (header === undefined) return generate(type, options);
    const key = Buffer.concat([Buffer.from(header, 'hex'), fill(incarnation, Buffer.alloc(32))]);
    const privateKey = crypto.createPrivateKey({ key, format: 'der', type: 'pkcs8' });
    const publicKey = crypto.createPublicKey(privateKey);
    const { publicKeyEncoding, privateKeyEncoding } = options ?? {};
    return {
      publicKey: publicKeyEncoding ? publicKey.export(publicKeyEncoding) : publicKey,
      privateKey: privateKeyEncoding ? privateKey.export(privateKeyEncoding) : privateKey,
    };
  });
}

export function installRandomness(): void {
  patch(Math, 'random', fraction);
  for (const name of ['randomBytes', 'pseudoRandomBytes', 'rng', 'prng'].filter((each) => each in crypto)) {
    patchSyncOrCallback(name, (incarnation, size) => fill(incarnation, Buffer.alloc(size)));
  }
  patchSyncOrCallback('randomFillSync', fill);
  patchSyncOrCallback('randomFill', fill);
  patchSyncOrCallback('randomInt', (incarnation, ...bounds) => {
    const [min, max] = bounds.length === 1 ? [0, bounds[0]] : bounds;
    return min + Math.floor(fraction(incarnation) * (max - min));
  });
  patch(crypto, 'randomUUID', uuid);
  if ('randomUUIDv7' in crypto) {
    patch(crypto, 'randomUUIDv7', (incarnation) => {
      const time = Date.now().toString(16).padStart(12, '0');
      return `${time.slice(0, 8)}-${time.slice(8)}-7${uuid(incarnation).slice(15)}`;
    });
  }
  const web = Object.getPrototypeOf(crypto.webcrypto);
  patch(web, 'randomUUID', uuid);
  const getValues = patch(web, 'getRandomValues', function (incarnation, target) {
    return fill(incarnation, getValues.call(this, target));
  });
  installKeys();
}
