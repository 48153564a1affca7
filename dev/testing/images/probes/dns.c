// Name resolution. Only names of the stack are looked up, because Docker forwards the others.
#include <arpa/inet.h>
#include <netdb.h>
#include <sys/time.h>

#include "probe.h"

enum { TYPE_A = 1, TYPE_PTR = 12, TYPE_AAAA = 28, CLASS_INTERNET = 1, HEADER_BYTES = 12 };

static struct addrinfo *resolve(const char *name, int family) {
  struct addrinfo hints = {.ai_family = family, .ai_socktype = SOCK_STREAM}, *found;
  int error = getaddrinfo(name, "8000", &hints, &found);
  if (error == 0) return found;
  // Versions of the C libraries disagree on the error for a name that has no address of the family.
  say(error == EAI_AGAIN ? "EAI_AGAIN" : "none");
  end_question();
}

static struct in_addr address_of(const char *name) {
  return ((struct sockaddr_in *)resolve(name, AF_INET)->ai_addr)->sin_addr;
}

static void say_count(const char *name, int family) {
  int count = 0;
  for (struct addrinfo *each = resolve(name, family); each; each = each->ai_next) count++;
  say("%d", count);
}

static void say_same(const char *a, const char *b) { say_bool(address_of(a).s_addr == address_of(b).s_addr); }

// Sends a query to Docker's resolver, and describes the response (RFC 1035, section 4.1).
static void say_response(const char *name, int type) {
  unsigned char query[512] = {0x12, 0x34, 1, 0, 0, 1}, response[512] = {0};
  int size = HEADER_BYTES;
  for (char *label = strtok(strdup(name), "."); label; label = strtok(NULL, ".")) {
    size += sprintf((char *)query + size, "%c%s", (int)strlen(label), label);
  }
  memcpy(query + size, (char[]){0, 0, type, 0, CLASS_INTERNET}, 5);
  size += 5;
  struct sockaddr_in server = {.sin_family = AF_INET, .sin_port = htons(53), .sin_addr = {inet_addr("127.0.0.11")}};
  int client = need(socket(AF_INET, SOCK_DGRAM, 0));
  need(setsockopt(client, SOL_SOCKET, SO_RCVTIMEO, &(struct timeval){5, 0}, sizeof(struct timeval)));
  need(connect(client, (struct sockaddr *)&server, sizeof server));
  need(send(client, query, size, 0));
  need(recv(client, response, sizeof response, 0));
  bool is_echoed = memcmp(query, response, 2) == 0 &&
                   memcmp(query + HEADER_BYTES, response + HEADER_BYTES, size - HEADER_BYTES) == 0;
  say("flags=%02x%02x answers=%d echoed=%d", response[2], response[3], response[7], is_echoed);
}

// Checks that the name of an address resolves to that address. The name itself contains the project's name.
static void say_reverse(const char *name) {
  struct addrinfo *found = resolve(name, AF_INET);
  char host[256];
  int error = getnameinfo(found->ai_addr, found->ai_addrlen, host, sizeof host, NULL, 0, NI_NAMEREQD);
  if (error != 0) return say("none");
  say_same(name, host);
}

void ask_dns(void) {
  char own[256] = "";
  gethostname(own, sizeof own);
  topic = "dns";
  ASK("service", say_count("single", AF_INET); say_count("single", AF_UNSPEC));
  ASK("alias", say_same("single", "nickname"); say_same("single", "single.stack.test"));
  ASK("container-name", say_same("single", "ftest-probe-single"));
  ASK("upper-case", say_same("single", "SINGLE"));
  ASK("final-dot", say_same("single", "single."));
  ASK("replicas", say_count("peer", AF_INET));
  ASK("ipv6", say_count("single.", AF_INET6));
  ASK("reverse", say_reverse("single"));
  ASK("own-hostname", say_count(own, AF_INET); say_same(own, "localhost"); say_reverse(own));
  ASK("extra-host", say("%s", inet_ntoa(address_of("extra"))));
  ASK("raw-service", say_response("single", TYPE_A));
  ASK("raw-alias", say_response("nickname", TYPE_A));
  ASK("raw-container-name", say_response("ftest-probe-single", TYPE_A));
  ASK("raw-upper-case", say_response("SINGLE", TYPE_A));
  ASK("raw-replicas", say_response("peer", TYPE_A));
  ASK("raw-ipv6", say_response("single", TYPE_AAAA));
  ASK("raw-own-hostname", say_response(own, TYPE_A));
  ASK("raw-reverse", {
    char name[64];
    sprintf(name, "%s.in-addr.arpa", inet_ntoa((struct in_addr){__builtin_bswap32(address_of("single").s_addr)}));
    say_response(name, TYPE_PTR);
  });
}
