#include "node/grpc/security_files.h"

#include <chrono>
#include <limits>
#include <utility>

#include "core/base/status_macros.h"
#include "node/config/access_file.h"
#include "process/thread_name.h"
#include "tls/private_file.h"
#include "tls/tls_files.h"

namespace henge {
namespace {

constexpr auto kLookAgain = std::chrono::seconds(2);
constexpr size_t kAccessFileBytesMax = size_t{4} << 20;
constexpr size_t kBundleBytesMax = size_t{1} << 20;

// As CertificateExpiries has it.
double ExpiryForMetrics(const TlsFiles& files) {
  if (files.certificate.empty()) return std::numeric_limits<double>::infinity();
  return static_cast<double>(ExpiryOf(files).value_or(0));
}

void WarnOfSharedAuthorities(const NodeConfig& config, Tracer& tracer) {
  if (config.tls.authorities.empty() || config.peer_tls.authorities.empty()) return;
  const std::string of_clients = ReadFile(config.tls.authorities, kBundleBytesMax).value_or("");
  if (of_clients.empty() || of_clients != ReadFile(config.peer_tls.authorities, kBundleBytesMax).value_or("")) return;
  tracer.Event(Severity::kWarning, "AuthoritiesShared", {{"file", config.peer_tls.authorities}});
}

}  // namespace

absl::StatusOr<std::unique_ptr<SecurityFiles>> SecurityFiles::Open(const NodeConfig& config, const Clock& clock,
                                                                   Tracer& tracer) {
  std::unique_ptr<SecurityFiles> files(new SecurityFiles(clock, tracer));
  HENGE_RETURN_IF_ERROR(files->OpenTls("certificates for clients", config.tls, /*member=*/"", &files->client_tls_));
  // Without a name in the settings, only the data directory knows the member.
  HENGE_RETURN_IF_ERROR(files->OpenTls("certificates between members", config.peer_tls, config.named ? config.name : "",
                                       &files->peer_tls_));
  WarnOfSharedAuthorities(config, tracer);
  HENGE_RETURN_IF_ERROR(files->OpenAccess(config.access_file));
  if (!files->groups_.empty()) files->thread_ = std::thread([raw = files.get()] { raw->Run(); });
  return files;
}

SecurityFiles::~SecurityFiles() {
  if (!thread_.joinable()) return;
  {
    std::lock_guard lock(mutex_);
    ended_ = true;
  }
  changed_.notify_one();
  thread_.join();
}

absl::Status SecurityFiles::OpenTls(const char* name, const TlsFiles& files, std::string member,
                                    std::unique_ptr<TlsCopy>* copy) {
  if (files.empty()) return absl::OkStatus();
  HENGE_ASSIGN_OR_RETURN(*copy, TlsCopy::Open(files, std::move(member)));
  groups_.push_back({name, [tls = copy->get()](bool) { return tls->Refresh(); }});
  return absl::OkStatus();
}

absl::Status SecurityFiles::OpenAccess(const std::string& path) {
  if (path.empty()) return absl::OkStatus();
  groups_.push_back({"access file", [this, path](bool at_once) { return RefreshAccess(path, at_once); }});
  return RefreshAccess(path, /*at_once=*/true).status();
}

// An editor may have written half of the file. So a change counts once two looks have found the same.
absl::StatusOr<bool> SecurityFiles::RefreshAccess(const std::string& path, bool at_once) {
  HENGE_ASSIGN_OR_RETURN(std::string text, ReadFile(path, kAccessFileBytesMax));
  if (std::exchange(access_draft_, text) != text && !at_once) return absl::AbortedError("somebody writes the file");
  if (text == access_text_ && rules_.load() != nullptr) return false;
  HENGE_ASSIGN_OR_RETURN(AccessRulesPtr rules, ParseAccessFile(text, path));
  rules_.store(std::move(rules));
  access_text_ = std::move(text);
  return true;
}

DoorAccess SecurityFiles::access() {
  DoorAccess access;
  if (rules_.load() != nullptr) access.rules = [this] { return rules_.load(std::memory_order_acquire); };
  access.audit = [this](const Caller& caller, const Need& need, const absl::Status& verdict) {
    audit_.Note(caller, need, verdict);
  };
  return access;
}

void SecurityFiles::Reload() {
  {
    std::lock_guard lock(mutex_);
    reload_ = true;
  }
  changed_.notify_one();
}

CertificateExpiries SecurityFiles::Expiries() const {
  return {{"client", ExpiryForMetrics(client_tls())}, {"peer", ExpiryForMetrics(peer_tls())}};
}

void SecurityFiles::AddFigures(FigureList* sum) const {
  sum->Add(figures_);
  sum->Add(audit_.figures());
}

void SecurityFiles::Run() {
  NameThisThread("henge-files");
  std::unique_lock lock(mutex_);
  while (true) {
    changed_.wait_for(lock, kLookAgain, [this] { return ended_ || reload_; });
    if (ended_) return;
    const bool at_once = std::exchange(reload_, false);
    lock.unlock();
    Look(at_once);
    lock.lock();
  }
}

void SecurityFiles::Look(bool at_once) {
  uint64_t refused = 0;
  for (Group& group : groups_) {
    const absl::StatusOr<bool> changed = group.refresh(at_once);
    if (absl::IsAborted(changed.status())) {
      refused += group.complaint.empty() ? 0 : 1;
      continue;
    }
    if (!changed.ok()) {
      ++refused;
      const std::string why(changed.status().message());
      if (std::exchange(group.complaint, why) != why) {
        tracer_.Event(Severity::kError, "FilesRefused",
                      {{"files", group.name}, {"why", why}, {"advice", std::string("the last good ones still count")}});
      }
      continue;
    }
    const bool mended = !std::exchange(group.complaint, "").empty();
    if (*changed || mended) tracer_.Event(Severity::kInfo, "FilesTaken", {{"files", group.name}});
  }
  figures_.refused = refused;
}

}  // namespace henge
