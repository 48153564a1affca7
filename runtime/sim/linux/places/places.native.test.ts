import { execFileSync } from 'node:child_process';
import { describe, expect, test } from 'vitest';
import { placeNameOf } from '../../../../harness/recording/code-places.ts';
import { folderWith } from '../../../../targets/real/databases/testing/target.ts';
import { findProgram } from '../../../installed.ts';
import { Failpoints } from '../../machine/failpoints.ts';
import { ElfFile, withOpenFile } from '../functions/elf-file.ts';
import { hasSupervisor, onMachines } from '../testing/machines.ts';
import { InlineTable } from './dwarf-inlines.ts';
import { LineTable } from './dwarf-lines.ts';
import { instructionsOf } from './instructions.ts';
import { placeTableAt } from './place-table.ts';

const shell = (cwd, command) => execFileSync('sh', ['-c', command], { cwd, encoding: 'utf8' });

function built(files, command) {
  const project = folderWith(files);
  shell(project, command);
  return project;
}

/** Each of two threads makes three steps, 10 ms apart, and the program prints when the first has made each. */
const inC = `#include <pthread.h>
#include <stdio.h>
#include <time.h>
#include <unistd.h>
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
int steps;
static long now_ms(void) { struct timespec t; clock_gettime(CLOCK_MONOTONIC, &t); return t.tv_sec * 1000 + t.tv_nsec / 1000000; }
static void step(void) {
  pthread_mutex_lock(&mutex);
  __sync_fetch_and_add(&steps, 1);
  pthread_mutex_unlock(&mutex);
}
static void *idle(void *unused) { return unused; }
int main(void) {
  pthread_t thread;
  sleep(1);
  pthread_create(&thread, 0, idle, 0);
  long start = now_ms();
  for (int i = 0; i < 3; i++) step(), printf("%ld ", (now_ms() - start) / 100);
}`;

/** An optimizer inlines the locks into the lambda, and the lambda into the library's function that runs a thread. */
const inCpp = `#include <mutex>
#include <thread>
int main() {
  std::mutex first, second;
  std::thread thread([&] {
    std::lock_guard<std::mutex> outer(first);
    std::lock_guard<std::mutex> inner(second);
  });
  thread.join();
}`;

/** One goroutine calls work. With a single processor, the others tick and collect garbage meanwhile. */
const inGo = `package main
import ("fmt"; "os/signal"; "runtime"; "sync/atomic"; "syscall"; "time")
var ticks atomic.Int64
//go:noinline
func work(list *[]int, factor float64) float64 { return float64((*list)[2]) * factor }
func main() {
  signal.Ignore(syscall.SIGHUP)
  runtime.GOMAXPROCS(1)
  time.Sleep(time.Second)
  go func() { for { time.Sleep(100 * time.Millisecond); runtime.GC(); ticks.Add(1) } }()
  list := append([]int{}, 1, 2, int(time.Now().Unix()*0)+3)
  fmt.Print(work(&list, 1.5), ticks.Load())
}`;

/** Runs the program. `prepare` is called while it sleeps for its first second. */
async function run(project, prepare = () => {}) {
  let later: unknown;
  const { result, transcript } = await onMachines(1, async (addMachine, world) => {
    const { machine, disk, start } = addMachine('n1', { project });
    const { program, ended } = start('./app');
    program.failpoints = new Failpoints(machine, disk.kernel);
    const after = (ms) => new Promise((resolve) => world.harness.after(ms * 1e6, resolve));
    await after(500);
    later = prepare({ failpoints: program.failpoints, places: disk.kernel.places, after });
    const { output } = await ended;
    await later;
    return { output, hits: await program.failpoints.restore(), census: disk.kernel.places.census };
  });
  return { ...result, schedule: transcript.schedule };
}

const stallAt = (place, skip, timeMs) => ({ f: 'stall', nodes: ['n1'], call: `code ${place}`, skip, timeMs });

describe.runIf(hasSupervisor && process.arch === 'x64')('places in the code', () => {
  test('of C are named by function, line, and operation, however it is linked', () => {
    for (const flags of ['', '-no-pie -gdwarf-4', '-fno-plt -gz', '-static']) {
      const { byName } = placeTableAt(`${built({ 'app.c': inC }, `cc -g -pthread ${flags} -o app app.c`)}/app`);
      expect([...byName.keys()].filter((name) => name.startsWith('step'))).toEqual([
        'step (app.c:8) at its entry',
        'step (app.c:9) before pthread_mutex_lock',
        'step (app.c:10) before an atomic instruction',
        'step (app.c:10) after an atomic instruction',
        'step (app.c:11) before pthread_mutex_unlock',
        'step (app.c:11) after pthread_mutex_unlock',
      ]);
    }
  });

  test('have the lines that addr2line gives', () => {
    for (const flags of ['-O2', '-O1 -gdwarf-3']) {
      const project = built({ 'app.c': inC }, `cc -g -pthread ${flags} -o app app.c`);
      const lines = withOpenFile(`${project}/app`, (fd) => {
        const elf = new ElfFile(fd);
        const { address, size } = elf.symbols().find(({ name }) => name === 'main');
        const table = new LineTable(elf);
        return instructionsOf(elf, address, address + size).map((each) => [each.address, table.lineAt(each.address)]);
      });
      const expected = shell(project, `addr2line -s -e app ${lines.map(([at]) => at.toString(16)).join(' ')}`);
      expect(lines.map(([, { file, line }]) => `${file.split('/').at(-1)}:${line}`)).toEqual(
        expected.match(/\S+:\d+/g),
      );
    }
  });

  test.runIf(findProgram('c++')).each(['-gdwarf-5', '-gdwarf-4'])(
    'of inlined C++ are at its own lines, and its calls are those that addr2line gives (%s)',
    { timeout: 60_000 },
    (flag) => {
      const project = built({ 'app.cc': inCpp }, `c++ -O2 -g ${flag} -pthread -o app app.cc`);
      expect([...placeTableAt(`${project}/app`).byName.keys()]).toEqual(
        expect.arrayContaining([6, 7].map((line) => `operator() (app.cc:${line}) before pthread_mutex_lock`)),
      );
      withOpenFile(`${project}/app`, (fd) => {
        const elf = new ElfFile(fd);
        const [lines, inlines] = [new LineTable(elf), new InlineTable(elf)];
        const functions = elf.symbols().filter(({ name, isFunction }) => isFunction && /^main$|_M_runEv$/.test(name));
        const addresses = functions
          .flatMap(({ address, size }) => instructionsOf(elf, address, address + size))
          .map(({ address }) => address);
        const callsAt = (address) =>
          inlines
            .callsAt(address, lines.programAt(address))
            .map(({ source: { file, line } }) => `${file.split('/').at(-1)}:${line}`);
        const expected = shell(project, `addr2line -ais -e app ${addresses.map((at) => at.toString(16)).join(' ')}`);
        const chains = expected.split(/^0x.*/m).slice(1);
        expect(addresses.map(callsAt)).toEqual(chains.map((chain) => chain.match(/\S+:\d+/g).slice(1)));
      });
    },
  );

  test.runIf(findProgram('rustc'))(
    'of optimized Rust are in its inlined functions, and not in a dependency with the same file name',
    { timeout: 60_000 },
    () => {
      const counter = (name) => `use std::sync::atomic::*;
        pub static TOTAL: AtomicU32 = AtomicU32::new(0);
        #[inline(${name === 'own' ? 'always' : 'never'})] pub fn ${name}() { TOTAL.fetch_add(1, Ordering::SeqCst); }`;
      const dependency = '.cargo/registry/src/index/counter-1.0.0';
      const main = 'fn main() { std::thread::spawn(own).join().unwrap(); counter::foreign() }';
      const project = built(
        { [`${dependency}/src/lib.rs`]: counter('foreign'), 'src/lib.rs': `${counter('own')}\n${main}` },
        `(cd ${dependency} && rustc -g --crate-type lib --crate-name counter src/lib.rs) &&
          rustc -g -O --crate-name app --edition 2021 --extern counter=${dependency}/libcounter.rlib src/lib.rs`,
      );
      const names = [...placeTableAt(`${project}/app`).byName.keys()];
      expect(names).toContain('app::own (lib.rs:3) before an atomic instruction');
      expect(names.filter((name) => !name.startsWith('app::'))).toEqual([]);
    },
  );

  test.runIf(findProgram('ld.gold'))('are not named after the calls of a discarded function', () => {
    const discarded = `static inline __attribute__((always_inline)) void stale(void) { ${'puts("x");'.repeat(1000)} }
      void unused(void) { stale(); }`;
    const flags = '-O1 -g -pthread -fuse-ld=gold -ffunction-sections -Wl,--gc-sections';
    const { byName } = placeTableAt(`${built({ 'app.c': `${inC}\n${discarded}` }, `cc ${flags} -o app app.c`)}/app`);
    expect(new Set([...byName.values()].map(({ place }) => place.function))).toEqual(
      new Set(['idle', 'main', 'now_ms', 'step']),
    );
  });

  test('change no run until a stall fires, which delays one visit until it is undone', async () => {
    const project = built({ 'app.c': inC }, 'cc -g -pthread -o app app.c');
    const plain = await run(project);
    expect(plain.output).toBe('0 0 0');

    const observed = await run(project, ({ failpoints, places }) => {
      places.beginCensus(2);
      failpoints.arm(stallAt('step', 99, 500));
    });
    expect(observed).toMatchObject({ schedule: plain.schedule, hits: [] });
    const visits = observed.census.places.map(({ place, timesNs }) => [placeNameOf(place), timesNs.length]);
    expect(Object.fromEntries(visits)).toMatchObject({
      'step (app.c:8) at its entry': 2,
      'main (app.c:17) before pthread_create': 1,
    });

    const lock = 'step (app.c:9) before pthread_mutex_lock';
    expect(await run(project, ({ failpoints }) => failpoints.arm(stallAt(lock, 1, 550)))).toMatchObject({
      output: '0 5 5',
      hits: [{ f: 'stall', call: `code ${lock}`, timeMs: 550 }],
    });
    const undone = await run(project, async ({ failpoints, after }) => {
      failpoints.arm(stallAt(lock, 0, 60_000));
      await after(750);
      await failpoints.restore();
    });
    expect(undone.output).toBe('2 2 2');
  });

  test.runIf(findProgram('go'))(
    'of Go stall only their goroutine, even without symbols',
    { timeout: 300_000 },
    async () => {
      const project = built({ 'app.go': inGo }, "CGO_ENABLED=0 go build -ldflags='-s -w' -o app app.go");
      expect((await run(project)).output).toBe('4.5 0');
      const stalled = await run(project, ({ failpoints }) => failpoints.arm(stallAt('main.work', 0, 580)));
      expect(stalled).toMatchObject({ output: '4.5 5', hits: [{ call: 'code main.work (app.go:5) at its entry' }] });
    },
  );
});
