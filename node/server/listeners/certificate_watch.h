// Cuts open connections whose certificate no longer counts: it has expired, so has an authority above it, or its
// authority is no longer trusted.
//
// gRPC checks a certificate only in the handshake, and can't close a single connection. So each call names its
// connection and certificate here. A cut, unlike an error for each call, makes the other side connect again. If it has
// a new certificate by then, it is served.
//
// Thread-safe; owned by the SecurityFiles, one for each port. A thread of its own cuts, so that a disk that hangs can't
// delay it.
#pragma once

#include <condition_variable>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <thread>

#include "absl/status/status.h"
#include "core/runtime/clock.h"
#include "core/runtime/repeat_guard.h"
#include "core/runtime/tracer.h"
#include "platform/net/tcp_connections.h"
#include "platform/tls/authorities.h"

namespace henge {

class CertificateWatch {
 public:
  // `bundle` has the PEM certificates of the trusted authorities.
  CertificateWatch(const std::string& bundle, const Clock& clock, Tracer& tracer);
  ~CertificateWatch();
  CertificateWatch(const CertificateWatch&) = delete;
  CertificateWatch& operator=(const CertificateWatch&) = delete;

  // Replaces the authorities.
  void Trust(const std::string& bundle);

  // Watches the connection to `remote`, as EndOfUri() reads it, from now on. `chain` is its PEM certificate with
  // the intermediates.
  // UNAVAILABLE if the certificate doesn't count any more: the connection is cut within a second, and the next one may
  // have another.
  absl::Status Check(const std::string& remote, const std::string& chain);

 private:
  // A certificate that open connections have shown.
  struct Shown {
    std::string chain;
    // Protected by mutex_:
    absl::Status verdict;
    int64_t valid_until_s = 0;
    std::shared_ptr<const Authorities> judge;  // of the verdict
  };
  using ShownPtr = std::shared_ptr<Shown>;

  // All without mutex_ held:
  void Run();
  void Judge(Shown& shown);
  void JudgeAllDue();
  // Cuts the connections that are refused. Forgets those that have ended.
  void Sweep();
  void CutRefused(const std::map<TcpEnds, int>& open, const std::map<std::string, absl::Status>& refused,
                  std::map<std::string, ShownPtr>* watched);
  void Report(const std::string& remote, const std::string& chain, const absl::Status& verdict);

  const Clock& clock_;
  Tracer& tracer_;
  // The thread's:
  RepeatGuard said_;
  MonotonicTime swept_{};

  std::mutex mutex_;
  std::condition_variable ending_;
  // Protected by mutex_:
  std::shared_ptr<const Authorities> authorities_;
  std::map<std::string, ShownPtr> by_remote_;
  std::map<std::string, ShownPtr> by_chain_;  // so that the clients of one certificate cost one verification
  bool ended_ = false;

  std::thread thread_;  // last: it uses all of the above
};

}  // namespace henge
