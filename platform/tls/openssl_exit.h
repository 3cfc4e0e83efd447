// Turns off OpenSSL's exit handler.
#pragma once

namespace henge {

// Keeps OpenSSL from freeing its state in an exit handler. Threads of gRPC outlive the last channel and the last
// server, and one that is still in OpenSSL would then crash the process. This has an effect only before the first use
// of OpenSSL in the process. Any thread may call it, any number of times.
void SkipOpensslCleanupAtExit();

}  // namespace henge
