import { displayCount } from '../../history/display.ts';

const keptBytes = { start: 32_768, end: 262_144 };

/** The start and the end of a program's output. A test that logs in a loop must not fill the memory. */
export class KeptOutput {
  #start = Buffer.alloc(0);
  #end: Buffer[] = [];
  #endBytes = 0;
  #omittedBytes = 0;

  add(bytes: Buffer): void {
    const room = keptBytes.start - this.#start.length;
    if (room > 0) this.#start = Buffer.concat([this.#start, bytes.subarray(0, room)]);
    if (bytes.length <= room) return;
    this.#end.push(Buffer.from(bytes.subarray(room)));
    this.#endBytes += bytes.length - room;
    if (this.#endBytes > 2 * keptBytes.end) this.#trim();
  }

  get text(): string {
    this.#trim();
    const gap = this.#omittedBytes === 0 ? '' : `\n… ${displayCount(this.#omittedBytes)} bytes omitted …\n`;
    return Buffer.concat([this.#start, Buffer.from(gap), ...this.#end]).toString();
  }

  #trim(): void {
    const kept = Buffer.concat(this.#end).subarray(-keptBytes.end);
    this.#omittedBytes += this.#endBytes - kept.length;
    [this.#end, this.#endBytes] = [[kept], kept.length];
  }
}
