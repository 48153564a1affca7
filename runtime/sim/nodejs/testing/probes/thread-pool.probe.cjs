const crypto = require('node:crypto');
const { Readable } = require('node:stream');
const { pipeline } = require('node:stream/promises');
const { promisify } = require('node:util');
const zlib = require('node:zlib');
const { probe, failure, text } = require('./probing.cjs');

const long = 'abcdefghij'.repeat(4000);
const hex = (bytes) => Buffer.from(bytes).toString('hex');

for (const [pack, unpack] of [
  ['gzip', 'gunzip'],
  ['deflateRaw', 'inflateRaw'],
  ['brotliCompress', 'brotliDecompress'],
  ['zstdCompress', 'zstdDecompress'],
]) {
  if (!(pack in zlib)) continue;
  probe(pack, async () => [
    String(await promisify(zlib[unpack])(await promisify(zlib[pack])(long))) === long,
    await failure(() => promisify(zlib[unpack])(Buffer.alloc(20, 255))),
  ]);
}
probe(
  'zlib streams',
  async () => (await pipeline(Readable.from([long, long]), zlib.createGzip(), zlib.createGunzip(), text)).length,
);
probe(
  'zlib destroyed while it works',
  () => new Promise((resolve) => zlib.createGzip().end(long).on('close', resolve).destroy()),
);
probe('CompressionStream', () =>
  text(
    new Blob(['hello'])
      .stream()
      .pipeThrough(new CompressionStream('gzip'))
      .pipeThrough(new DecompressionStream('gzip')),
  ),
);

probe('key derivation', async () => [
  hex(await promisify(crypto.pbkdf2)('a', 'b', 2, 8, 'sha256')),
  hex(await promisify(crypto.scrypt)('a', 'b', 8, { N: 16 })),
  hex(await promisify(crypto.hkdf)('sha256', 'a', 'b', 'c', 8)),
  await failure(() => crypto.pbkdf2('a', 'b', -1, 8, 'sha256', () => {})),
]);

probe('signatures', async () => {
  const { publicKey, privateKey } = await promisify(crypto.generateKeyPair)('ed25519');
  const signature = await promisify(crypto.sign)(null, Buffer.from('a'), privateKey);
  return promisify(crypto.verify)(null, Buffer.from('a'), publicKey, signature);
});

probe('WebCrypto', async () => {
  const { subtle } = globalThis.crypto;
  const algorithm = { name: 'AES-GCM', iv: new Uint8Array(12), length: 128 };
  const password = await subtle.importKey('raw', Buffer.from('a'), 'PBKDF2', false, ['deriveKey']);
  const derivation = { name: 'PBKDF2', hash: 'SHA-256', salt: Buffer.from('b'), iterations: 2 };
  const key = await subtle.deriveKey(derivation, password, algorithm, true, ['encrypt', 'wrapKey']);
  return [
    hex(await subtle.digest('SHA-1', Buffer.from('a'))),
    hex(await subtle.encrypt(algorithm, key, Buffer.from('a'))),
    hex(await subtle.wrapKey('raw', key, key, algorithm)),
    await failure(() => subtle.digest('none', Buffer.from('a')), ['name']),
  ];
});

probe('randomness', async () => {
  const partly = crypto.randomFillSync(Buffer.alloc(24), 4, 16);
  const drawn = [
    Math.random(),
    crypto.randomUUID(),
    crypto.randomInt(5, 7),
    hex(crypto.getRandomValues(new Uint32Array(2))),
  ];
  const { publicKey } = await promisify(crypto.generateKeyPair)('ed25519');
  // Only the two simulated runs are compared on stderr.
  console.error(
    drawn,
    partly,
    publicKey.export({ format: 'jwk' }),
    hex(crypto.generateKeySync('aes', { length: 128 }).export()),
  );
  return [
    /^[\da-f]{8}-[\da-f]{4}-4[\da-f]{3}-[89ab][\da-f]{3}-[\da-f]{12}$/.test(drawn[1]),
    [5, 6].includes(drawn[2]),
    /^0{8}(?!0{32}).{32}0{8}$/.test(hex(partly)),
    (await promisify(crypto.randomBytes)(5)).length,
    await failure(() => crypto.randomBytes(-1)),
    await failure(() => crypto.randomInt(3, 3)),
  ];
});

probe('WebAssembly', async () => {
  const add = Buffer.from('0061736d0100000001070160027f7f017f030201000707010361646400000a09010700200020016a0b', 'hex');
  const { module, instance } = await WebAssembly.instantiate(add);
  const response = new Response(add, { headers: { 'content-type': 'application/wasm' } });
  return [
    instance.exports.add(1, 2),
    module instanceof WebAssembly.Module,
    WebAssembly.Module.exports(await WebAssembly.compile(add)).length,
    (await WebAssembly.instantiateStreaming(response)).instance.exports.add(3, 4),
    await failure(() => WebAssembly.compile(Buffer.from('none')), ['name']),
  ];
});
