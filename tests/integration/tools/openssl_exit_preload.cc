// Loaded by LD_PRELOAD. After all exit handlers and destructors of a process, it says if OpenSSL has been freed.
#include <openssl/crypto.h>

#include <cstdio>
#include <cstdlib>

namespace {

void Report(int /*status*/, void* /*argument*/) {
  if (OPENSSL_init_crypto(OPENSSL_INIT_LOAD_CRYPTO_STRINGS, nullptr) != 1) std::fputs("OpenSSL is freed\n", stderr);
}

// Unlike a destructor, such a handler also runs after those that libraries have registered before main().
[[gnu::constructor]] void Watch() {
  if (on_exit(Report, nullptr) == 0) std::fputs("OpenSSL is watched\n", stderr);
}

}  // namespace
