#include "platform/tls/tls_version.h"

#include <openssl/conf.h>
#include <openssl/crypto.h>

#include <memory>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "platform/tls/openssl_ptr.h"

namespace henge {
namespace {

using ConfPtr = std::unique_ptr<CONF, OpensslDelete<NCONF_free>>;

// In quotes, OpenSSL's parser changes nothing but escapes.
std::string Quoted(const char* value) {
  std::string quoted = "\"";
  for (const char* c = value; *c != '\0'; ++c) {
    if (*c == '"' || *c == '\\') quoted += '\\';
    quoted += *c;
  }
  return quoted + "\"";
}

// The lines of the section that OpenSSL applies to each new context, in the configuration of the system or of the
// process (OPENSSL_CONF).
std::string DefaultLines() {
  const std::unique_ptr<char, void (*)(char*)> path(CONF_get1_default_config_file(),
                                                    [](char* text) { OPENSSL_free(text); });
  const ConfPtr config(NCONF_new(nullptr));
  if (path == nullptr || config == nullptr || NCONF_load(config.get(), path.get(), nullptr) <= 0) return "";
  const char* section = nullptr;
  for (const char* name : {"openssl_conf", "ssl_conf", "system_default"}) {
    section = NCONF_get_string(config.get(), section, name);
    if (section == nullptr) return "";
  }
  std::string lines;
  STACK_OF(CONF_VALUE)* values = NCONF_get_section(config.get(), section);
  for (int i = 0; i < sk_CONF_VALUE_num(values); ++i) {
    const CONF_VALUE* value = sk_CONF_VALUE_value(values, i);
    if (absl::EndsWithIgnoreCase(value->name, "Protocol")) continue;  // MinProtocol as well
    if (absl::EqualsIgnoreCase(value->name, "NumTickets")) continue;
    absl::StrAppend(&lines, value->name, " = ", Quoted(value->value), "\n");
  }
  return lines;
}

}  // namespace

absl::Status RequireTls13() {
  // OpenSSL would load the system's configuration later, and undo this.
  OPENSSL_init_crypto(OPENSSL_INIT_LOAD_CONFIG, nullptr);
  // gRPC sets a minimum of its own, which replaces MinProtocol, but not the list of versions.
  // A ticket costs a quarter of a handshake, and none outlives the process: it is no help after a restart.
  const std::string text =
      absl::StrCat("openssl_conf = henge\n[henge]\nssl_conf = contexts\n[contexts]\nsystem_default = rules\n[rules]\n",
                   DefaultLines(), "Protocol = -ALL, TLSv1.3\nNumTickets = 0\n");
  ERR_clear_error();  // a system without a configuration is fine
  const BioPtr source(BIO_new_mem_buf(text.data(), static_cast<int>(text.size())));
  const ConfPtr config(NCONF_new(nullptr));
  if (source != nullptr && config != nullptr && NCONF_load_bio(config.get(), source.get(), nullptr) > 0 &&
      CONF_modules_load(config.get(), nullptr, 0) > 0) {
    return absl::OkStatus();
  }
  return absl::InternalError(absl::StrCat("OpenSSL can't be told to speak TLS 1.3 only: ", OpensslError(),
                                          ". Check the file in OPENSSL_CONF"));
}

}  // namespace henge
