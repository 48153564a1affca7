/* Seeded randomness. Programs get a separate stream, so that asking for random bytes does not change the schedule. */
#include "supervisor.h"
#include <linux/random.h>

SAVED static uint64_t scheduling_state, program_state;

static const uint64_t golden_ratio = 0x9e3779b97f4a7c15;

/* SplitMix64 (Steele, Lea, and Flood, 2014). */
static uint64_t next_random(uint64_t *state) {
  uint64_t value = *state += golden_ratio;
  value = (value ^ (value >> 30)) * 0xbf58476d1ce4e5b9;
  value = (value ^ (value >> 27)) * 0x94d049bb133111eb;
  return value ^ (value >> 31);
}

void seed_random(uint64_t seed) {
  scheduling_state = next_random(&seed);
  program_state = next_random(&seed);
}

uint64_t random_below(uint64_t bound) {
  return next_random(&scheduling_state) % bound;
}

/* Returns what `random_below` will return after this many other calls. */
uint64_t peek_random_below(int skipped, uint64_t bound) {
  return next_random(&(uint64_t){scheduling_state + skipped * golden_ratio}) % bound;
}

/* Extends a hash. `length` must be a multiple of 8. */
uint64_t hash_bytes(uint64_t hash, const void *bytes, size_t length) {
  for (size_t offset = 0; offset < length; offset += sizeof hash) {
    uint64_t word;
    memcpy(&word, (const char *)bytes + offset, sizeof word);
    hash = (hash ^ word) * golden_ratio;
    hash ^= hash >> 32;
  }
  return hash;
}

/* Returns the number of bytes written. Like the kernel, it may fill only a part of a very large buffer. */
long write_random(struct thread *thread, uint64_t address, size_t length) {
  static uint64_t words[131072];
  if (length > sizeof words) length = sizeof words;
  for (size_t i = 0; i * sizeof *words < length; i++) words[i] = next_random(&program_state);
  return write_memory(thread, address, words, length);
}

void handle_getrandom(struct thread *thread) {
  if ((unsigned)thread->call.arguments[2] > (GRND_NONBLOCK | GRND_RANDOM | GRND_INSECURE)) return proceed(thread);
  finish_call(thread, write_random(thread, thread->call.arguments[0], thread->call.arguments[1]));
}
