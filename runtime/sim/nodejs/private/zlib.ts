/** Runs zlib's work on this thread, and reports its completion as an event. Patching the handle covers streams too. */
import zlib from 'node:zlib';
import { patch, type Untyped } from '../../machine/running.ts';
import { symbolOf } from './bindings.ts';

const onWritten = Symbol('onWritten');

export function installZlib(): void {
  const kinds = ['Gzip', 'BrotliCompress', 'BrotliDecompress', 'ZstdCompress', 'ZstdDecompress'];
  for (const kind of kinds.filter((each) => each in zlib)) {
    const sample = new (zlib as Untyped)[kind]();
    const prototype = Object.getPrototypeOf(sample._handle);
    const owner = symbolOf(sample._handle, 'owner_symbol');
    sample.close();
    const init = patch(prototype, 'init', function (_, ...args) {
      this[onWritten] = args.find((each) => typeof each === 'function');
      return init.apply(this, args);
    });
    patch(prototype, 'write', function (incarnation, ...args) {
      incarnation.complete(() => {
        const stream = this[owner];
        if (stream._handle === this) this.writeSync(...args);
        // After an error, the stream has been destroyed and expects no callback.
        if (!stream.errored) this[onWritten]();
      });
    });
  }
}
