#include "node/peer/links/link_connection.h"

#include <mutex>
#include <utility>
#include <vector>

#include <grpcpp/security/credentials.h>
#include <grpcpp/security/tls_certificate_provider.h>
#include <grpcpp/security/tls_certificate_verifier.h>
#include <grpcpp/security/tls_credentials_options.h>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "node/rpc/channel_settings.h"
#include "platform/tls/authorities.h"

namespace henge {
namespace {

constexpr char kNoLinkPort[] = "is none: give the address of a node's site_listen, not that of another port";

// Maps a substring of gRPC's error message to an explanation for the operator.
constexpr std::pair<const char*, const char*> kDialFailures[] = {
    {"Connection refused", "refuses connections: check that a node runs there, with this address as its site_listen"},
    {"wrong version number",
     "doesn't encrypt, and this node does: give the nodes of all sites tls.site_cert, tls.site_key and tls.site_ca"},
    {"alert internal error", "has too many connections: its node's log has ConnectionsRefused"},
    {"http1.x server", kNoLinkPort},
};
constexpr const char* kClosedConnection[] = {"Socket closed", "Connection reset by peer", "Broken pipe",
                                             "Handshake read failed"};

// Returns what is wrong with `chain` as the certificate of a node of `site`, or an empty string if it is valid.
std::string ComplaintAbout(const std::string& chain, const std::string& site, const Authorities& authorities) {
  const std::string issue = absl::StrCat("give its nodes one from `henge pki issue --site ", site, "`");
  if (const absl::Status trusted = authorities.ValidUntil(chain).status(); !trusted.ok()) {
    return absl::StrCat("shows a certificate that is refused, because ", trusted.message(), ": ", issue,
                        ", by an authority in this node's tls.site_ca");
  }
  if (NamesExactly(chain, site)) return "";
  return absl::StrCat("shows a certificate that names \"", absl::CHexEscape(CommonNameIn(chain)), "\", not \"", site,
                      "\": correct the address of the site, or ", issue);
}

}  // namespace

// The result of the handshake's certificate check. Thread-safe, because gRPC may keep it after the connection is gone.
class LinkConnection::Verdict {
 public:
  void Set(std::string complaint) {
    const std::lock_guard lock(mutex_);
    complaint_ = std::move(complaint);
  }
  // Returns an empty string if the certificate is valid, and nullopt if the other side has presented none.
  std::optional<std::string> complaint() const {
    const std::lock_guard lock(mutex_);
    return complaint_;
  }

 private:
  mutable std::mutex mutex_;
  std::optional<std::string> complaint_;  // protected by mutex_
};

// Replaces gRPC's certificate check, whose error doesn't distinguish an untrusted certificate from an expired one.
class LinkConnection::Verifier final : public grpc::experimental::ExternalCertificateVerifier {
 public:
  using Request = grpc::experimental::TlsCustomVerificationCheckRequest;

  Verifier(std::string site, std::string authorities, std::shared_ptr<Verdict> verdict)
      : site_(std::move(site)), authorities_(std::move(authorities)), verdict_(std::move(verdict)) {}

  bool Verify(Request* request, std::function<void(grpc::Status)> /*later*/, grpc::Status* now) override {
    std::string chain;
    for (const grpc::string_ref& pem : {request->peer_cert(), request->peer_cert_full_chain()}) {
      chain.append(pem.begin(), pem.end());
    }
    std::string complaint = ComplaintAbout(chain, site_, Authorities(authorities_));
    *now = complaint.empty() ? grpc::Status::OK : grpc::Status(grpc::StatusCode::UNAUTHENTICATED, complaint);
    verdict_->Set(std::move(complaint));
    return true;
  }
  void Cancel(Request* /*request*/) override {}

 private:
  const std::string site_;
  const std::string authorities_;
  const std::shared_ptr<Verdict> verdict_;
};

LinkConnection::LinkConnection(const std::string& site, const std::string& target, std::optional<TlsTexts> tls)
    : tls_(std::move(tls)),
      verdict_(std::make_shared<Verdict>()),
      channel_(MakePeerChannel(target, site, Credentials(site))),
      stub_(v1::Link::NewStub(channel_)) {}

std::shared_ptr<grpc::ChannelCredentials> LinkConnection::Credentials(const std::string& site) const {
  if (!tls_.has_value()) return grpc::InsecureChannelCredentials();
  namespace tls = grpc::experimental;
  tls::TlsChannelCredentialsOptions options;
  options.set_certificate_provider(std::make_shared<tls::StaticDataCertificateProvider>(
      tls_->authorities, std::vector<tls::IdentityKeyCertPair>{{tls_->key, tls_->certificate}}));
  options.watch_root_certs();
  options.watch_identity_key_cert_pairs();
  options.set_verify_server_certs(false);
  options.set_check_call_host(false);
  options.set_certificate_verifier(
      tls::ExternalCertificateVerifier::Create<Verifier>(site, tls_->authorities, verdict_));
  return tls::TlsCredentials(options);
}

std::string LinkConnection::WhyNotConnected(const grpc::Status& failure) const {
  if (std::string complaint = verdict_->complaint().value_or(""); !complaint.empty()) return complaint;
  if (failure.error_code() == grpc::StatusCode::UNIMPLEMENTED) return kNoLinkPort;
  const std::string text = failure.error_message();
  for (const auto& [part, meaning] : kDialFailures) {
    if (absl::StrContains(text, part)) return meaning;
  }
  for (const char* part : kClosedConnection) {
    if (absl::StrContains(text, part)) return WhyClosed();
  }
  return absl::StrCat("can't be reached (", text, "): check the address, and the network between the sites");
}

// A gRPC server sends no TLS alert when it closes a connection, so the reason has to be inferred from how far the
// handshake came.
std::string LinkConnection::WhyClosed() const {
  if (!tls_.has_value()) {
    return "has closed the connection at once: if it encrypts, give this node tls.site_cert, tls.site_key and "
           "tls.site_ca; otherwise check that its node runs, and that the address is its site_listen";
  }
  if (!verdict_->complaint().has_value()) {
    return "has closed the connection before the handshake: check that its node runs, and that it has tls.site_cert";
  }
  const std::string issue = absl::StrCat("`henge pki issue --site ", CommonNameIn(tls_->certificate), "`");
  const absl::Status own = Authorities(tls_->authorities).ValidUntil(tls_->certificate).status();
  if (!own.ok()) {
    return absl::StrCat("refuses this node's certificate, because ", own.message(),
                        ": replace tls.site_cert by one from ", issue);
  }
  return absl::StrCat("has closed the connection on seeing this node's certificate, which it probably doesn't trust: ",
                      "add the authority to its tls.site_ca, or replace tls.site_cert by one from ", issue,
                      " by its authority. Its log then has CertificateRefused");
}

}  // namespace henge
