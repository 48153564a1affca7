import type { NodeEvent } from './node-event.ts';

const charactersMax = 32 * 1024 * 1024;

/** Keeps the beginning of a run's logs in memory, which is usually all of them. */
export class LogBuffer {
  readonly lines: NodeEvent[] = [];
  #characters = 0;

  add(node: string, atNs: number, text: string): void {
    this.#characters += text.length + 1;
    if (this.#characters <= charactersMax) this.lines.push({ node, atNs, text });
  }
}
