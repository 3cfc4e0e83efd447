// Loaded by LD_PRELOAD. After the exit handlers of a process, it says whether a thread could still use OpenSSL.
#include <openssl/crypto.h>

#include <cstdio>

namespace {

[[gnu::destructor]] void Report() {
  const bool is_usable = OPENSSL_init_crypto(OPENSSL_INIT_LOAD_CRYPTO_STRINGS, nullptr) == 1;
  std::fputs(is_usable ? "OpenSSL is usable at the end\n" : "OpenSSL has been freed\n", stderr);
}

}  // namespace
