/** The playground's entry point. Steps through a simulated run, and reruns it with the user's changes. */

import type { TestSpec } from '../harness/spec/spec.ts';
import { displayText } from '../history/display.ts';
import { element } from '../reports/client/elements.ts';
import { inflate } from '../reports/client/run.ts';
import { describeTapeEvent } from './event-text.ts';
import { type Act, Play, type StepUnit } from './play.ts';
import { changeList, commandOf, describeDigest, save } from './view/changes.ts';
import { replaceContent } from './view/controls.ts';
import { exactTime, keyEventList, keyEventsOf, nearbyEvents, stepDetails } from './view/events.ts';
import { messageList } from './view/messages.ts';
import { faultForm, nodeCards } from './view/nodes.ts';
import { opTable, requestForm } from './view/ops.ts';
import { picture } from './view/picture.ts';
import { headline } from './view/verdict.ts';

const playEveryMs = 350;

/** The initial data embedded in the page. */
export interface InitialData {
  readonly spec: TestSpec;
  /** The digest of the stored history, if the page was generated from a stored run. */
  readonly sha256?: string;
}

class Page {
  #play: Play;
  #keyEvents: readonly number[] = [];
  readonly #storedDigest: string | undefined;
  #isBusy = false;
  #playTimer: ReturnType<typeof setInterval> | undefined;

  /** @param storedDigest The digest of the stored history. */
  constructor(play: Play, storedDigest: string | undefined) {
    this.#play = play;
    this.#storedDigest = storedDigest;
    this.#mountControls();
    this.#load(play);
  }

  #load(play: Play): void {
    this.#play = play;
    this.#keyEvents = keyEventsOf(play);
    this.#draw();
    replaceContent('changes', changeList(play, this.#edit));
    setText('command', commandOf(play));
    void describeDigest(play, this.#storedDigest).then((digestText) => setText('digest', digestText));
  }

  readonly #seek = (cursor: number): void => {
    this.#play.cursor = cursor;
    this.#draw();
  };

  /** Applies a change and reruns the simulation. */
  readonly #edit: Act = (change) => {
    if (this.#isBusy) return;
    this.#isBusy = true;
    this.#pause();
    setStatus('Rerunning …');
    // Let the browser paint the status before the simulation blocks the thread.
    requestAnimationFrame(() =>
      setTimeout(async () => {
        try {
          this.#load(await change(this.#play));
        } catch (error) {
          setStatus(`Could not apply the change: ${displayText((error as Error).message)}`);
        } finally {
          this.#isBusy = false;
        }
      }),
    );
  };

  #step(stop: StepUnit, direction: 1 | -1): void {
    const next = this.#play.next(stop, direction);
    if (next !== undefined) this.#seek(next);
    else this.#pause();
  }

  #pause(): void {
    clearInterval(this.#playTimer);
    this.#playTimer = undefined;
    setText('play', 'Play');
  }

  #mountControls(): void {
    for (const button of document.querySelectorAll<HTMLButtonElement>('[data-stop]')) {
      const { stop, back } = button.dataset;
      button.addEventListener('click', () => this.#step(stop as StepUnit, back === undefined ? 1 : -1));
    }
    document.getElementById('breach')?.addEventListener('click', () => this.#seek(this.#play.violation?.at ?? 0));
    document.getElementById('play')?.addEventListener('click', () => {
      if (this.#playTimer !== undefined) return this.#pause();
      this.#playTimer = setInterval(() => this.#step('step', 1), playEveryMs);
      setText('play', 'Pause');
    });
    const slider = document.getElementById('time') as HTMLInputElement;
    slider.addEventListener('input', () => this.#seek(this.#play.indexAt(Number(slider.value) * 1e6)));
    document.getElementById('save')?.addEventListener('click', () => setStatus(`Saved as ${save(this.#play)}`));
    addEventListener('keydown', (event) => {
      const direction = event.key === 'ArrowRight' ? 1 : event.key === 'ArrowLeft' ? -1 : undefined;
      const isTyping = event.target instanceof Element && event.target.matches('input, select, textarea, pre, .scroll');
      if (direction === undefined || isTyping || event.altKey || event.ctrlKey || event.metaKey) return;
      event.preventDefault();
      this.#step(event.shiftKey ? 'op' : 'step', direction);
    });
  }

  #draw(): void {
    const play = this.#play;
    const event = play.events[play.cursor];
    showVerdict(play);
    showTime(play);
    if (event !== undefined) setStatus(describeTapeEvent(event, play.tape));
    replaceContent('picture', picture(play));
    replaceContent('around', nearbyEvents(play, this.#seek), stepDetails(play));
    replaceContent('moments', keyEventList(play, this.#keyEvents, this.#seek));
    keepInView(document.querySelector('#moments [aria-current]') ?? lastBefore(play.cursor, this.#keyEvents));
    replaceContent('refusal', play.readOnlyReason);
    replaceContent('nodes', ...nodeCards(play, this.#edit));
    replaceContent('faults', faultForm(play, this.#edit));
    replaceContent('messages', ...messageList(play, this.#edit));
    replaceContent('ops', opTable(play), requestForm(play, this.#edit));
  }
}

const setText = (id: string, text: string): void => {
  const host = document.getElementById(id);
  if (host !== null) host.textContent = text;
};

const setStatus = (text: string): void => setText('said', text);

function lastBefore(cursor: number, indexes: readonly number[]): Element | null {
  const at = indexes.findLast((each) => each <= cursor);
  return at === undefined ? null : document.getElementById(`moment-${at}`);
}

/** Scrolls the list to `line` without scrolling the page. */
function keepInView(line: Element | null): void {
  const list = line?.closest<HTMLElement>('.moments');
  if (!(line instanceof HTMLElement) || !list) return;
  list.scrollTop = line.offsetTop - list.clientHeight / 2;
}

function showVerdict(play: Play): void {
  const { style, title, detail } = headline(play);
  const header = document.getElementById('verdict');
  if (header !== null) header.className = style;
  const sign = { valid: '✓', invalid: '✗', unknown: '?' }[style];
  replaceContent('verdict-line', element('span', { class: 'sign', 'aria-hidden': 'true' }, sign), title);
  replaceContent('verdict-why', detail);
}

function showTime(play: Play): void {
  const endMs = Math.ceil((play.events.at(-1)?.atNs ?? 0) / 1e6);
  const slider = document.getElementById('time') as HTMLInputElement;
  slider.max = String(endMs);
  slider.value = String(play.atNs / 1e6);
  const now = exactTime(play.atNs);
  slider.setAttribute('aria-valuetext', now);
  setText('now', now);
  (document.getElementById('breach') as HTMLButtonElement).disabled = play.violation === undefined;
}

async function start(): Promise<void> {
  const packed = document.getElementById('spec')?.textContent ?? '';
  const { spec, sha256 } = JSON.parse(new TextDecoder().decode(await inflate(packed))) as InitialData;
  new Page(await Play.open(spec), sha256);
  document.documentElement.dataset.ready = 'true';
}

start().catch((error: unknown) => {
  setStatus(`Could not load the run: ${displayText(String(error))}`);
  throw error;
});
