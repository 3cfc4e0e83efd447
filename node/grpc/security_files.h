// The files by which a node knows others: certificates, keys, authorities, and the access file.
//
// They are read again every few seconds, and at once after Reload(). Files that can't be used are not taken over: the
// last good state stays, and the log and a figure say so.
//
// Owned by the main thread; outlives the nodes that run in the process one after the other. A thread of its own reads.
#pragma once

#include <atomic>
#include <condition_variable>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "absl/status/statusor.h"
#include "core/base/figures.h"
#include "core/model/access/access_rules.h"
#include "core/runtime/clock.h"
#include "core/runtime/tracer.h"
#include "node/config/node_config.h"
#include "node/door.h"
#include "node/grpc/audit_log.h"
#include "node/http/metrics_page.h"
#include "tls/tls_copy.h"

namespace henge {

class SecurityFiles {
 public:
  // An error names a file that can't be used, and what to do.
  static absl::StatusOr<std::unique_ptr<SecurityFiles>> Open(const NodeConfig& config, const Clock& clock,
                                                             Tracer& tracer);
  ~SecurityFiles();
  SecurityFiles(const SecurityFiles&) = delete;
  SecurityFiles& operator=(const SecurityFiles&) = delete;

  // The copies that gRPC reads in the place of the files that the settings name. Empty: no encryption.
  TlsFiles client_tls() const { return FilesOf(client_tls_); }
  TlsFiles peer_tls() const { return FilesOf(peer_tls_); }
  CertificateExpiries Expiries() const;
  // Works as long as this object. Without an access file, everybody may do everything.
  DoorAccess access();

  // Reads all files now. Any thread; returns at once.
  void Reload();
  // Any thread.
  void AddFigures(FigureList* sum) const;

 private:
  struct Figures : FigureSet {
    Gauge refused{this, "henge_security_files_refused",
                  "Changed certificates or access files that can't be used; the last good ones count."};
  };
  // Files that only make sense together.
  struct Group {
    std::string name;  // for the log
    // Takes over what has changed; true if anything has. With `at_once`, also what was changed a moment ago; without
    // it, that is ABORTED, and the next look decides.
    std::function<absl::StatusOr<bool>(bool at_once)> refresh;
    std::string complaint = {};  // why the present files are not used; empty: they are
  };

  SecurityFiles(const Clock& clock, Tracer& tracer) : tracer_(tracer), audit_(clock, tracer) {}

  static TlsFiles FilesOf(const std::unique_ptr<TlsCopy>& copy) { return copy == nullptr ? TlsFiles() : copy->files(); }
  // `member`: as for TlsCopy::Open.
  absl::Status OpenTls(const char* name, const TlsFiles& files, std::string member, std::unique_ptr<TlsCopy>* copy);
  absl::Status OpenAccess(const std::string& path);
  absl::StatusOr<bool> RefreshAccess(const std::string& path, bool at_once);
  void Run();
  void Look(bool at_once);

  Tracer& tracer_;
  AuditLog audit_;
  Figures figures_;
  std::unique_ptr<TlsCopy> client_tls_;
  std::unique_ptr<TlsCopy> peer_tls_;
  std::atomic<AccessRulesPtr> rules_;  // null: there is no access file
  // The thread's:
  std::vector<Group> groups_;
  std::string access_text_;   // that `rules_` came from
  std::string access_draft_;  // as the last look found it

  std::mutex mutex_;
  std::condition_variable changed_;
  // Protected by mutex_:
  bool reload_ = false;
  bool ended_ = false;
  std::thread thread_;
};

}  // namespace henge
