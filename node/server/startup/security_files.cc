#include "node/server/startup/security_files.h"

#include <chrono>
#include <limits>
#include <utility>

#include "core/base/status_macros.h"
#include "node/config/access_file.h"
#include "platform/os/thread_name.h"
#include "platform/tls/private_file.h"
#include "platform/tls/tls_files.h"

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

// Without a name in the settings, only the data directory knows the member.
std::string ConfiguredName(const NodeConfig& config) { return config.named ? config.name : ""; }

absl::StatusOr<TlsTexts> ReadForClients(const TlsFiles& files) {
  HENGE_ASSIGN_OR_RETURN(TlsTexts texts, ReadTlsFiles(files));
  HENGE_RETURN_IF_ERROR(CheckServerTexts(texts, files));
  return texts;
}

absl::StatusOr<TlsTexts> ReadForMembers(const TlsFiles& files, const std::string& name) {
  HENGE_ASSIGN_OR_RETURN(TlsTexts texts, ReadTlsFiles(files));
  HENGE_RETURN_IF_ERROR(CheckMemberTexts(texts, files));
  if (!name.empty()) HENGE_RETURN_IF_ERROR(CheckNamesMember(texts, files, name));
  return texts;
}

absl::StatusOr<TlsTexts> ReadForSites(const TlsFiles& files) {
  HENGE_ASSIGN_OR_RETURN(TlsTexts texts, ReadTlsFiles(files));
  HENGE_RETURN_IF_ERROR(CheckSiteTexts(texts, files));
  return texts;
}

// A client with the name of a site would pass for it, and another site could join as a member.
absl::Status CheckSiteAuthoritiesDiffer(const NodeConfig& config) {
  const std::string of_sites = ReadFile(config.site_tls.authorities, kBundleBytesMax).value_or("");
  for (const auto& [setting, files] : {std::pair("tls.ca", &config.tls), std::pair("tls.peer_ca", &config.peer_tls)}) {
    if (of_sites.empty() || of_sites != ReadFile(files->authorities, kBundleBytesMax).value_or("")) continue;
    return absl::FailedPreconditionError(
        absl::StrCat("tls.site_ca has the same authorities as ", setting, ", so sites could not be told from others: ",
                     "give it one that signs nothing else, such as sites-ca.crt of `henge pki`"));
  }
  return absl::OkStatus();
}

absl::Status CheckAccessFile(const std::string& path) {
  HENGE_ASSIGN_OR_RETURN(const std::string text, ReadFile(path, kAccessFileBytesMax));
  return ParseAccessFile(text, path).status();
}

CertificateCheck CheckBy(CertificateWatch* watch) {
  if (watch == nullptr) return nullptr;
  return [watch](const std::string& remote, const std::string& chain) { return watch->Check(remote, chain); };
}

}  // namespace

std::vector<absl::Status> CheckSecurityFiles(const NodeConfig& config) {
  std::vector<absl::Status> errors;
  if (!config.tls.empty()) errors.push_back(ReadForClients(config.tls).status());
  if (!config.peer_tls.empty()) errors.push_back(ReadForMembers(config.peer_tls, ConfiguredName(config)).status());
  if (!config.site_tls.empty()) {
    errors.push_back(ReadForSites(config.site_tls).status());
    errors.push_back(CheckSiteAuthoritiesDiffer(config));
  }
  if (!config.access_file.empty()) errors.push_back(CheckAccessFile(config.access_file));
  std::erase(errors, absl::OkStatus());
  return errors;
}

void WarnOfSharedAuthorities(const NodeConfig& config, Tracer& tracer) {
  if (config.tls.authorities.empty() || config.peer_tls.authorities.empty()) return;
  const std::string of_clients = ReadFile(config.tls.authorities, kBundleBytesMax).value_or("");
  if (of_clients.empty() || of_clients != ReadFile(config.peer_tls.authorities, kBundleBytesMax).value_or("")) return;
  tracer.Event(Severity::kWarning, "AuthoritiesShared", {{"file", config.peer_tls.authorities}});
}

absl::StatusOr<std::unique_ptr<SecurityFiles>> SecurityFiles::Open(const NodeConfig& config, const Clock& clock,
                                                                   Tracer& tracer) {
  std::unique_ptr<SecurityFiles> files(new SecurityFiles(clock, tracer));
  SecurityFiles* const raw = files.get();
  if (!config.tls.empty()) {
    HENGE_ASSIGN_OR_RETURN(const TlsTexts texts, ReadForClients(config.tls));
    // With an access file a client may bring a token instead. The door refuses those that have neither.
    files->clients_.server = std::make_unique<TlsServer>(
        config.access_file.empty() ? ClientCertificate::kRequired : ClientCertificate::kOptional,
        config.admits_tls12 ? TlsVersion::kTls12 : TlsVersion::kTls13);
    HENGE_RETURN_IF_ERROR(files->OpenPort(config.tls, texts, &files->clients_));
    files->groups_.push_back({"certificates for clients", [raw](bool) { return raw->RefreshClients(); }});
  }
  if (!config.peer_tls.empty()) {
    const std::string name = ConfiguredName(config);
    HENGE_ASSIGN_OR_RETURN(files->member_texts_, ReadForMembers(config.peer_tls, name));
    files->members_.server = std::make_unique<TlsServer>(ClientCertificate::kRequired);
    HENGE_RETURN_IF_ERROR(files->OpenPort(config.peer_tls, files->member_texts_, &files->members_));
    files->groups_.push_back({"certificates between members", [raw, name](bool) { return raw->RefreshMembers(name); }});
  }
  if (!config.site_tls.empty()) HENGE_RETURN_IF_ERROR(files->OpenSites(config));
  WarnOfSharedAuthorities(config, tracer);
  HENGE_RETURN_IF_ERROR(files->OpenAccess(config.access_file));
  if (!files->groups_.empty()) files->thread_ = std::thread([raw] { raw->Run(); });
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

absl::Status SecurityFiles::OpenPort(const TlsFiles& source, const TlsTexts& texts, Port* port) {
  port->source = source;
  HENGE_RETURN_IF_ERROR(port->server->Use(texts));
  HENGE_ASSIGN_OR_RETURN(port->copy, TlsCopy::Of(texts));
  if (!texts.authorities.empty()) port->watch = std::make_unique<CertificateWatch>(texts.authorities, clock_, tracer_);
  return absl::OkStatus();
}

absl::StatusOr<bool> SecurityFiles::Take(const TlsTexts& texts, Port* port) {
  if (texts == port->copy->texts()) return false;
  HENGE_RETURN_IF_ERROR(port->server->Use(texts));
  if (port->watch != nullptr) port->watch->Trust(texts.authorities);
  HENGE_RETURN_IF_ERROR(port->copy->Take(texts));
  return true;
}

absl::StatusOr<bool> SecurityFiles::RefreshClients() {
  HENGE_ASSIGN_OR_RETURN(const TlsTexts texts, ReadForClients(clients_.source));
  return Take(texts, &clients_);
}

absl::StatusOr<bool> SecurityFiles::RefreshMembers(const std::string& configured_name) {
  HENGE_ASSIGN_OR_RETURN(TlsTexts texts, ReadForMembers(members_.source, configured_name));
  absl::Status accepted = TryWithPeers(texts, members_.source);
  if (!accepted.ok()) {
    // All members may have got a further authority together with its certificates. Each would wait for the others to
    // trust it, so the authorities come first.
    const TlsTexts& present = members_.copy->texts();
    if (texts.certificate == present.certificate) return accepted;
    texts.certificate = present.certificate;
    texts.key = present.key;
    if (!CheckMemberTexts(texts, members_.source).ok() || !TryWithPeers(texts, members_.source).ok()) return accepted;
  }
  HENGE_ASSIGN_OR_RETURN(const bool changed, Take(texts, &members_));
  std::lock_guard lock(mutex_);
  member_texts_ = std::move(texts);
  if (!accepted.ok()) return accepted;
  return changed;
}

absl::Status SecurityFiles::OpenSites(const NodeConfig& config) {
  HENGE_ASSIGN_OR_RETURN(site_texts_, ReadForSites(config.site_tls));
  HENGE_RETURN_IF_ERROR(CheckSiteAuthoritiesDiffer(config));
  sites_.server = std::make_unique<TlsServer>(ClientCertificate::kRequired);
  groups_.push_back({"certificates between sites", [this](bool) { return RefreshSites(); }});
  return OpenPort(config.site_tls, site_texts_, &sites_);
}

absl::StatusOr<bool> SecurityFiles::RefreshSites() {
  HENGE_ASSIGN_OR_RETURN(TlsTexts texts, ReadForSites(sites_.source));
  HENGE_ASSIGN_OR_RETURN(const bool changed, Take(texts, &sites_));
  std::lock_guard lock(mutex_);
  site_texts_ = std::move(texts);
  return changed;
}

LinkSecurity SecurityFiles::link_security() {
  if (sites_.copy == nullptr) return {};
  const auto texts = [this] {
    std::lock_guard lock(mutex_);
    return site_texts_;
  };
  return {FilesOf(sites_), texts, CheckBy(sites_.watch.get())};
}

absl::Status SecurityFiles::TryWithPeers(const TlsTexts& texts, const TlsFiles& files) {
  std::unique_lock lock(mutex_);
  if (texts == member_texts_ || peers_.empty()) return absl::OkStatus();
  const std::string name = name_;
  const std::vector<ProbedPeer> peers = peers_;
  lock.unlock();
  HENGE_RETURN_IF_ERROR(CheckNamesMember(texts, files, name));
  return ProbePeers(peers, peer_tls(), texts);
}

absl::Status SecurityFiles::TryWithPeers(const NodeConfig& config) {
  // All members begin or cease to encrypt at one restart.
  if (config.peer_tls.empty() || members_.copy == nullptr) return absl::OkStatus();
  const absl::StatusOr<TlsTexts> texts = ReadForMembers(config.peer_tls, ConfiguredName(config));
  return texts.ok() ? TryWithPeers(*texts, config.peer_tls) : absl::OkStatus();
}

void SecurityFiles::SetMembers(std::string name, std::vector<ProbedPeer> peers) {
  std::lock_guard lock(mutex_);
  name_ = std::move(name);
  peers_ = std::move(peers);
}

CertificateCheck SecurityFiles::peer_check() const { return CheckBy(members_.watch.get()); }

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
  access.certificate = CheckBy(clients_.watch.get());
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
  CertificateExpiries expiries = {{"client", ExpiryForMetrics(client_tls())}, {"peer", ExpiryForMetrics(peer_tls())}};
  if (sites_.copy != nullptr) expiries["site"] = ExpiryForMetrics(FilesOf(sites_));
  return expiries;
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
