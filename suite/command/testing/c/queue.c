/* A producer and a consumer. With -DFAULTY, the consumer tests its condition before it takes the lock, and may miss the only signal. */
#include <assert.h>
#include <pthread.h>

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t filled = PTHREAD_COND_INITIALIZER;
static volatile int item;

static void *produce(void *unused) {
  pthread_mutex_lock(&mutex);
  item = 7;
  pthread_cond_signal(&filled);
  pthread_mutex_unlock(&mutex);
  return unused;
}

__attribute__((noinline)) static int consume(void) {
#ifdef FAULTY
  if (item != 0) return item;
  pthread_mutex_lock(&mutex);
  pthread_cond_wait(&filled, &mutex);
#else
  pthread_mutex_lock(&mutex);
  while (item == 0) pthread_cond_wait(&filled, &mutex);
#endif
  pthread_mutex_unlock(&mutex);
  return item;
}

int main(void) {
  pthread_t producer;
  pthread_create(&producer, 0, produce, 0);
  assert(consume() == 7);
  pthread_join(producer, 0);
}
