/** Renders the playground as one file: the simulator, the initial test, and the static markup. */

import { capabilitiesOf } from '../../harness/spec/capabilities.ts';
import { describeNemeses, type TestSpec } from '../../harness/spec/spec.ts';
import { markup } from '../html/markup.ts';
import { builtAssets, renderPage, section } from '../html/page.ts';

/** Returns why a run cannot be replayed in the browser, or undefined if it can. */
export function whyNotPlayable({ runtime, simulator }: TestSpec): string | undefined {
  if (simulator !== undefined) return 'its nodes are Node.js programs, which cannot run in a browser';
  if (capabilitiesOf(runtime).deterministic) return undefined;
  return `it used the ${runtime} runtime, and the playground can only replay simulator runs`;
}

const stepUnits = [
  ['fault', 'Fault'],
  ['op', 'Op'],
  ['step', 'Step'],
] as const;

interface PlaygroundInput {
  readonly spec: TestSpec;
  /** The digest of the stored history, if there is one. */
  readonly sha256?: string | undefined;
  /** The script from own-code.ts, if the test uses custom code. */
  readonly customCode?: string;
}

export function renderPlayground({ spec, sha256, customCode = '' }: PlaygroundInput): string {
  const assets = builtAssets('playground');
  const { target, workload, seed, bug } = spec;
  const identity = [workload, describeNemeses(spec), `seed ${seed}`, ...(bug === null ? [] : [`bug ${bug}`])];
  return renderPage(
    {
      title: `Playground: ${target} ${workload}, seed ${seed}`,
      body: [
        markup`<header id="verdict" class="unknown"><p class="identity">${target}${identity.map((part) => markup`<span>${part}</span>`)}</p><h1 id="verdict-line">Playground</h1><p class="shown" id="verdict-why">Running the simulation …</p></header>`,
        markup`<noscript><p class="warning">The playground requires JavaScript, because the simulator runs in this page.</p></noscript>`,
        markup`<div class="transport" role="group" aria-label="Playback controls"><div class="tools">${stepUnits.map(([stop, name]) => markup`<button type="button" data-stop="${stop}" data-back aria-label="Previous ${stop}">◀ ${name}</button>`)}<button type="button" id="play">Play</button>${stepUnits.toReversed().map(([stop, name]) => markup`<button type="button" data-stop="${stop}" aria-label="Next ${stop}">${name} ▶</button>`)}<button type="button" id="breach">Go to violation</button><output id="now"></output></div><input type="range" id="time" min="0" max="1" step="any" value="0" aria-label="Time"><p id="said" role="status"></p></div>`,
        markup`<div class="stage"><div>${section('cluster', 'Cluster', markup`<div id="picture"></div>`)}${section('messages-title', 'Messages in flight', markup`<div id="messages"></div>`)}</div><div>${section('moments-title', 'Key events', markup`<div id="moments" class="moments"></div>`)}${section('around-title', 'Nearby events', markup`<div id="around"></div>`)}</div></div>`,
        markup`<p class="warning" id="refusal"></p>`,
        section('nodes-title', 'Nodes', markup`<div id="nodes" class="nodes"></div><div id="faults"></div>`),
        markup`<div class="stage">${section('ops-title', 'Clients', markup`<div id="ops"></div>`)}${section(
          'changes-title',
          'Your changes',
          markup`<div id="changes"></div><p><button type="button" id="save">Save schedule</button></p><p class="hint">To reproduce this run from the saved schedule: <code id="command"></code><br>History: <span id="digest"></span></p>`,
        )}</div>`,
      ],
      data: new Map([['spec', new TextEncoder().encode(JSON.stringify({ spec, sha256 }))]]),
    },
    { ...assets, script: customCode + assets.script },
  );
}
