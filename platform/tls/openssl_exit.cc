#include "platform/tls/openssl_exit.h"

#include <openssl/crypto.h>

namespace henge {

// If OpenSSL can't start, its first real use fails too, and reports that.
void SkipOpensslCleanupAtExit() { OPENSSL_init_crypto(OPENSSL_INIT_NO_ATEXIT, nullptr); }

}  // namespace henge
