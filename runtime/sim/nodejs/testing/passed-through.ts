/**
 * The members that a program gets from Node itself, in any supported release. Add one only if it does not read the real
 * clock, disk, or network, or if it does so through a part that is simulated.
 */
export const passedThrough: Readonly<Record<string, string>> = {
  fs: 'Dirent Stats constants',
  process: 'versions release config features',
  os: 'arch endianness platform type machine constants',
  v8: `cachedDataVersionTag Serializer Deserializer DefaultSerializer DefaultDeserializer serialize
    deserialize isStringOneByteRepresentation takeCoverage stopCoverage startupSnapshot`,
  dns: 'Resolver getDefaultResultOrder setDefaultResultOrder getServers setServers promises',
  'dns/promises': 'Resolver getDefaultResultOrder setDefaultResultOrder getServers setServers',
  module: `isBuiltin findSourceMap SourceMap findPackageJSON stripTypeScriptTypes getSourceMapsSupport
    setSourceMapsSupport globalPaths builtinModules constants`,
  perf_hooks: `Performance PerformanceEntry PerformanceMark PerformanceMeasure PerformanceObserverEntryList
    PerformanceResourceTiming createHistogram importHistogram timerify performance constants`,
  performance: 'clearResourceTimings setResourceTimingBufferSize toJSON timerify onresourcetimingbufferfull',
  worker_threads: `MessagePort markAsUntransferable markAsUncloneable isMarkedAsUntransferable receiveMessageOnPort
    moveMessagePortToContext setEnvironmentData getEnvironmentData resourceLimits locks`,
  child_process: 'ChildProcess',
  'fs/promises': 'constants',
  // Keys, primes, and padding that OpenSSL generates do not follow the seed. The manual lists them.
  crypto: `checkPrimeSync createCipheriv createDecipheriv createDiffieHellman createDiffieHellmanGroup
    createECDH createHash createHmac createPrivateKey createPublicKey createSecretKey createSign
    createVerify generatePrimeSync getCiphers getCipherInfo getCurves getDiffieHellman getHashes
    hkdfSync pbkdf2Sync privateDecrypt privateEncrypt publicDecrypt publicEncrypt scryptSync
    timingSafeEqual getFips hash Certificate Cipher Cipheriv Decipher Decipheriv DiffieHellman
    DiffieHellmanGroup ECDH Hash Hmac KeyObject Sign Verify X509Certificate secureHeapUsed
    createCipher createDecipher constants webcrypto subtle getRandomValues argon2Sync createMac
    getMacs parsePKCS12`,
  // private/timers.ts adopts every timer that these create.
  timers: 'setTimeout setImmediate setInterval unenroll promises',
  'timers/promises': 'setTimeout setImmediate setInterval scheduler',
  // The network modules run on simulated handles.
  net: `BlockList SocketAddress connect createConnection createServer isIP isIPv4 isIPv6 Server Socket
    Stream`,
  tls: `getCiphers rootCertificates convertALPNProtocols checkServerIdentity createSecureContext
    SecureContext TLSSocket Server createServer connect createSecurePair getCACertificates
    getCertificateCompressionAlgorithms`,
  http: `METHODS STATUS_CODES Agent ClientRequest IncomingMessage OutgoingMessage Server ServerResponse
    createServer validateHeaderName validateHeaderValue get request setMaxIdleHTTPParsers
    maxHeaderSize MessageEvent isValidHeaderName isValidHeaderValue websocketMask websocketUnmask`,
  https: 'Agent Server createServer get request',
  http2: `connect constants createServer createSecureServer getDefaultSettings getPackedSettings
    getUnpackedSettings performServerHandshake Http2ServerRequest Http2ServerResponse`,
  dgram: 'createSocket Socket',
  // private/zlib.ts patches the handles of these.
  zlib: `crc32 Deflate Inflate Gzip Gunzip DeflateRaw InflateRaw Unzip BrotliCompress BrotliDecompress
    deflate deflateSync gzip gzipSync deflateRaw deflateRawSync unzip unzipSync inflate inflateSync
    gunzip gunzipSync inflateRaw inflateRawSync brotliCompress brotliCompressSync brotliDecompress
    brotliDecompressSync createDeflate createInflate createDeflateRaw createInflateRaw createGzip
    createGunzip createUnzip createBrotliCompress createBrotliDecompress constants codes ZstdCompress
    ZstdDecompress zstdCompress zstdCompressSync zstdDecompress zstdDecompressSync createZstdCompress
    createZstdDecompress crc32c getMaxZipContentSize`,
  // A terminal handle is refused when it is created.
  tty: 'ReadStream WriteStream',
  vm: `Script createContext createScript runInContext runInNewContext runInThisContext isContext
    compileFunction constants`,
  // These need a worker, which is refused.
  cluster: 'Worker workers settings setupPrimary setupMaster disconnect',
  async_hooks: `AsyncLocalStorage executionAsyncId triggerAsyncId executionAsyncResource asyncWrapProviders
    AsyncResource`,
  diagnostics_channel:
    'channel hasSubscribers subscribe tracingChannel unsubscribe Channel boundedChannel BoundedChannel',
  // These need an open inspector, which is refused.
  inspector: 'close url waitForDebugger console Network NetworkResources DOMStorage',
  'inspector/promises': 'close url waitForDebugger console Network NetworkResources DOMStorage',
  trace_events: 'getEnabledCategories',
  globalThis: `Object Function Array Number parseFloat parseInt Boolean String Symbol Promise RegExp Error
    AggregateError EvalError RangeError ReferenceError SyntaxError TypeError URIError JSON Math Intl
    ArrayBuffer Uint8Array Int8Array Uint16Array Int16Array Uint32Array Int32Array Float32Array
    Float64Array Uint8ClampedArray BigUint64Array BigInt64Array DataView Map BigInt Set WeakMap
    WeakSet Proxy FinalizationRegistry decodeURI decodeURIComponent encodeURI encodeURIComponent
    escape unescape eval isFinite isNaN Buffer URL URLSearchParams DOMException AbortController
    AbortSignal Event EventTarget TextEncoder TextDecoder TransformStream
    TransformStreamDefaultController WritableStream WritableStreamDefaultController
    WritableStreamDefaultWriter ReadableStream ReadableStreamDefaultReader ReadableStreamBYOBReader
    ReadableStreamBYOBRequest ReadableByteStreamController ReadableStreamDefaultController
    ByteLengthQueuingStrategy CountQueuingStrategy TextEncoderStream TextDecoderStream
    CompressionStream DecompressionStream structuredClone atob btoa MessagePort MessageEvent Blob File
    Performance PerformanceEntry PerformanceMark PerformanceMeasure PerformanceObserverEntryList
    PerformanceResourceTiming performance SharedArrayBuffer Atomics WebAssembly crypto Crypto
    CryptoKey SubtleCrypto CustomEvent Iterator Navigator navigator URLPattern SuppressedError
    DisposableStack AsyncDisposableStack Float16Array QuotaExceededError Temporal Storage`,
  Atomics: 'load store add sub and or xor exchange compareExchange isLockFree notify pause',
  WebAssembly: `validate Instance Table Memory Global Tag Exception CompileError LinkError RuntimeError JSTag
    Suspending promising SuspendError`,
  AbortSignal: 'abort',
  webcrypto: 'subtle',
  scheduler: 'yield wait',
  // These need a database, which is refused.
  sqlite: 'StatementSync constants backup Session Statement',
  navigator: 'language languages userAgent platform locks',
  ffi: 'types',
  'Temporal.Now': 'timeZoneId',
};
