// The files by which a node knows others: certificates, keys, authorities, and the access file.
//
// They are read again every few seconds, and at once after Reload(). Files that can't be used are not taken over: the
// last good state stays, and the log and a figure say so. Files of the peer port are first tried with the other
// members. Open connections are cut when their certificate no longer counts.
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
#include "core/model/messages/access_rules.h"
#include "core/runtime/clock.h"
#include "core/runtime/tracer.h"
#include "node/config/node_config.h"
#include "node/frontend/http/metrics_page.h"
#include "node/peer/links/link_security.h"
#include "node/peer/peer_link.h"
#include "node/peer/peer_probe.h"
#include "node/server/access/audit_log.h"
#include "node/server/listeners/certificate_watch.h"
#include "node/shards/door.h"
#include "platform/tls/tls_copy.h"
#include "platform/tls/tls_server.h"

namespace henge {

// The errors with which SecurityFiles::Open() would end, one for each group of files.
std::vector<absl::Status> CheckSecurityFiles(const NodeConfig& config);
void WarnOfSharedAuthorities(const NodeConfig& config, Tracer& tracer);

class SecurityFiles {
 public:
  // An error names a file that can't be used, and what to do.
  static absl::StatusOr<std::unique_ptr<SecurityFiles>> Open(const NodeConfig& config, const Clock& clock,
                                                             Tracer& tracer);
  ~SecurityFiles();
  SecurityFiles(const SecurityFiles&) = delete;
  SecurityFiles& operator=(const SecurityFiles&) = delete;

  // The copies that gRPC reads in the place of the files that the settings name. Empty: no encryption.
  TlsFiles client_tls() const { return FilesOf(clients_); }
  TlsFiles peer_tls() const { return FilesOf(members_); }
  // For front ends that own their sockets; it follows the same files as client_tls(). Null: no encryption.
  const TlsServer* client_tls_server() const { return clients_.server.get(); }
  // The same for the sockets between members, in both directions; it follows peer_tls().
  const TlsServer* peer_tls_server() const { return members_.server.get(); }
  // For the links to other sites. Works as long as this object.
  LinkSecurity link_security();
  CertificateExpiries Expiries() const;
  // Works as long as this object. Without an access file, everybody may do everything.
  DoorAccess access();

  // For the connections between members; null without encryption. Works as long as this object.
  CertificateCheck peer_check() const;
  // This node is the member `name`. Its certificate must name it, and let it connect to `peers`. Any thread.
  void SetMembers(std::string name, std::vector<ProbedPeer> peers);
  // Whether this node could connect to the other members with the files that `config` names. OK for files that
  // CheckSecurityFiles() refuses. Any thread; blocks.
  absl::Status TryWithPeers(const NodeConfig& config);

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
  struct Port {
    TlsFiles source;
    std::unique_ptr<TlsCopy> copy;            // null: no encryption
    std::unique_ptr<CertificateWatch> watch;  // null: the other side shows no certificate
    std::unique_ptr<TlsServer> server;        // null: no encryption
  };

  SecurityFiles(const Clock& clock, Tracer& tracer) : clock_(clock), tracer_(tracer), audit_(clock, tracer) {}

  static TlsFiles FilesOf(const Port& port) { return port.copy == nullptr ? TlsFiles() : port.copy->files(); }
  absl::Status OpenPort(const TlsFiles& source, const TlsTexts& texts, Port* port);
  // True if the texts are new.
  static absl::StatusOr<bool> Take(const TlsTexts& texts, Port* port);
  absl::StatusOr<bool> RefreshClients();
  absl::StatusOr<bool> RefreshMembers(const std::string& configured_name);
  absl::Status OpenSites(const NodeConfig& config);
  absl::StatusOr<bool> RefreshSites();
  // Whether the other members would take `texts`, which come from `files`.
  absl::Status TryWithPeers(const TlsTexts& texts, const TlsFiles& files);
  absl::Status OpenAccess(const std::string& path);
  absl::StatusOr<bool> RefreshAccess(const std::string& path, bool at_once);
  void Run();
  void Look(bool at_once);

  const Clock& clock_;
  Tracer& tracer_;
  AuditLog audit_;
  Figures figures_;
  Port clients_;
  Port members_;
  Port sites_;
  std::atomic<AccessRulesPtr> rules_;  // null: there is no access file
  // The thread's:
  std::vector<Group> groups_;
  std::string access_text_;   // that `rules_` came from
  std::string access_draft_;  // as the last look found it

  std::mutex mutex_;
  std::condition_variable changed_;
  // Protected by mutex_:
  std::string name_;
  std::vector<ProbedPeer> peers_;
  TlsTexts member_texts_;  // as in `members_`
  TlsTexts site_texts_;    // as in `sites_`
  bool reload_ = false;
  bool ended_ = false;
  std::thread thread_;
};

}  // namespace henge
