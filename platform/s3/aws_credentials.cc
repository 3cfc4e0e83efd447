#include "platform/s3/aws_credentials.h"

#include <algorithm>
#include <filesystem>
#include <map>

#include <nlohmann/json.hpp>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "absl/time/clock.h"
#include "core/base/status_macros.h"
#include "platform/os/read_text_file.h"
#include "platform/s3/container_url.h"
#include "platform/s3/s3_reply.h"

namespace henge {
namespace {

constexpr size_t kCredentialsFileBytesMax = size_t{1} << 20;

// Validates the keys and strips whitespace, because a secret from a file often ends with a line break.
absl::StatusOr<AwsKeys> TrimmedKeys(AwsKeys keys, const std::string& source) {
  for (std::string* text : {&keys.id, &keys.secret, &keys.token}) {
    absl::StripAsciiWhitespace(text);
    if (!std::ranges::all_of(*text, absl::ascii_isgraph)) {
      return absl::FailedPreconditionError(absl::StrCat("a key for S3 in ", source, " is not one word: correct it"));
    }
  }
  if (!keys.id.empty() && !keys.secret.empty()) return keys;
  return absl::FailedPreconditionError(
      absl::StrCat(source, " lacks AWS_ACCESS_KEY_ID or AWS_SECRET_ACCESS_KEY: give both"));
}

absl::StatusOr<std::string> ReadSecretFile(const std::string& path) {
  absl::StatusOr<std::string> text = ReadTextFile(path, kCredentialsFileBytesMax);
  if (text.ok()) return text;
  return absl::FailedPreconditionError(absl::StrCat("can't read the credentials for S3: ", text.status().message()));
}

}  // namespace

absl::StatusOr<AwsKeys> AwsCredentials::Find(const S3Place& place) {
  if (!place.credentials_file.empty()) return ReadProfile(place.credentials_file);
  AwsKeys keys{variable_("AWS_ACCESS_KEY_ID"), variable_("AWS_SECRET_ACCESS_KEY"), variable_("AWS_SESSION_TOKEN")};
  if (!keys.id.empty() || !keys.secret.empty()) return TrimmedKeys(std::move(keys), "the environment of the node");
  if (const std::string token_file = variable_("AWS_WEB_IDENTITY_TOKEN_FILE"); !token_file.empty()) {
    return KeysOfRole([&] { return AssumeRole(place, token_file); });
  }
  if (const std::string path = variable_("AWS_SHARED_CREDENTIALS_FILE"); !path.empty()) return ReadProfile(path);
  absl::StatusOr<AwsKeys> of_file = absl::FailedPreconditionError(
      "this node has no credentials for S3: give it AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, s3.credentials_file, "
      "AWS_WEB_IDENTITY_TOKEN_FILE and AWS_ROLE_ARN, or a role through EKS Pod Identity or ECS");
  const std::string usual = variable_("HOME") + "/.aws/credentials";
  if (std::error_code unseen; std::filesystem::exists(usual, unseen)) of_file = ReadProfile(usual);
  if (of_file.ok()) return of_file;
  HENGE_ASSIGN_OR_RETURN(const std::string agent, FindContainerUrl(variable_));
  if (agent.empty()) return of_file;
  return KeysOfRole([&] { return AskContainerAgent(agent); });
}

absl::StatusOr<AwsKeys> AwsCredentials::KeysOfRole(absl::FunctionRef<absl::Status()> renew) {
  if (absl::Now() < renew_at_) return of_role_;
  if (absl::Status renewed = renew(); !renewed.ok()) {
    // If the service that issues the keys is down, the current keys stay in use until they expire. Renewal is retried
    // each minute.
    renew_at_ = std::min(absl::Now() + absl::Minutes(1), expiry_);
    if (absl::Now() >= expiry_) return renewed;
  }
  return of_role_;
}

absl::StatusOr<AwsKeys> AwsCredentials::ReadProfile(const std::string& path) const {
  HENGE_ASSIGN_OR_RETURN(const std::string text, ReadSecretFile(path));
  const std::string profile = variable_("AWS_PROFILE");
  const std::string heading = absl::StrCat("[", profile.empty() ? "default" : profile, "]");
  std::map<std::string, std::string> values;
  bool is_wanted = false;
  for (absl::string_view line : absl::StrSplit(absl::StripPrefix(text, "\xef\xbb\xbf"), '\n')) {
    line = absl::StripAsciiWhitespace(line);
    if (absl::StartsWith(line, "[")) is_wanted = absl::StartsWith(line, heading);
    const size_t equals = line.find('=');
    if (!is_wanted || equals == absl::string_view::npos) continue;
    values[absl::AsciiStrToLower(absl::StripAsciiWhitespace(line.substr(0, equals)))] =
        std::string(line.substr(equals + 1));
  }
  return TrimmedKeys({values["aws_access_key_id"], values["aws_secret_access_key"], values["aws_session_token"]},
                     absl::StrCat("the profile ", heading, " of ", path));
}

absl::Status AwsCredentials::AssumeRole(const S3Place& place, const std::string& token_file) {
  const std::string role = variable_("AWS_ROLE_ARN");
  if (role.empty()) return absl::FailedPreconditionError("AWS_WEB_IDENTITY_TOKEN_FILE needs AWS_ROLE_ARN: set both");
  HENGE_ASSIGN_OR_RETURN(std::string token, ReadSecretFile(token_file));
  absl::StripAsciiWhitespace(&token);
  const std::string session = variable_("AWS_ROLE_SESSION_NAME");
  const std::string form = absl::StrCat(
      "Action=AssumeRoleWithWebIdentity&Version=2011-06-15&RoleArn=", UrlEncoded(role),
      "&RoleSessionName=", session.empty() ? "henge" : UrlEncoded(session), "&WebIdentityToken=", UrlEncoded(token));
  std::string url = variable_("AWS_ENDPOINT_URL_STS");
  if (url.empty()) url = variable_("AWS_ENDPOINT_URL");
  if (url.empty()) url = "https://" + place.AwsHost("sts");
  const std::string doing = absl::StrCat("can't take the role ", role, ": ");
  absl::StatusOr<HttpReply> sent = http_.Send({.method = "POST", .url = url, .body = form});
  if (!sent.ok()) return {sent.status().code(), absl::StrCat(doing, sent.status().message())};
  const S3Reply reply(*std::move(sent), /*has_data=*/false);
  if (const absl::Status refused = reply.Verdict({token}); !refused.ok()) {
    return {absl::IsUnavailable(refused) ? refused.code() : absl::StatusCode::kPermissionDenied,
            absl::StrCat(doing, refused.message())};
  }
  const pugi::xml_node given = reply.root().first_element_by_path("AssumeRoleWithWebIdentityResult/Credentials");
  if (given.empty())
    return absl::UnavailableError(doing + "the reply has no credentials: does the endpoint speak STS?");
  return KeepKeys(
      {given.child_value("AccessKeyId"), given.child_value("SecretAccessKey"), given.child_value("SessionToken")},
      given.child_value("Expiration"), "the reply of STS");
}

// Errors show neither the URL nor the reply. On ECS the URL's path is a secret, and the reply may quote the token.
absl::Status AwsCredentials::AskContainerAgent(const std::string& url) {
  const std::string doing = "can't get the container's credentials: ";
  std::string token = variable_("AWS_CONTAINER_AUTHORIZATION_TOKEN");
  if (const std::string file = variable_("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"); !file.empty()) {
    HENGE_ASSIGN_OR_RETURN(token, ReadSecretFile(file));
  }
  absl::StripAsciiWhitespace(&token);
  if (std::ranges::any_of(token, absl::ascii_iscntrl)) {
    return absl::FailedPreconditionError(doing + "its authorization token is not one line of text: correct it");
  }
  // A plain HTTP agent is on this machine. The request bypasses any proxy, which would see the secrets.
  HttpRequest request{.url = url, .avoids_proxy = !absl::StartsWithIgnoreCase(url, "https:")};
  if (!token.empty()) request.headers.push_back("Authorization: " + token);
  const absl::StatusOr<HttpReply> reply = http_.Send(request);
  if (!reply.ok()) return {reply.status().code(), absl::StrCat(doing, reply.status().message())};
  if (reply->status != 200) {
    const std::string what = absl::StrCat(doing, "the agent answers HTTP ", reply->status);
    if (IsTransientHttpStatus(reply->status)) return absl::UnavailableError(what);
    return absl::PermissionDeniedError(what + ": check the role of the pod or task, and the log of the agent");
  }
  const nlohmann::json given = nlohmann::json::parse(reply->body, nullptr, /*allow_exceptions=*/false);
  if (!given.is_object()) return absl::UnavailableError(doing + "the reply is no whole JSON object");
  const auto text = [&given](const char* name) {
    const auto field = given.find(name);
    return field != given.end() && field->is_string() ? field->get<std::string>() : "";
  };
  return KeepKeys({text("AccessKeyId"), text("SecretAccessKey"), text("Token")}, text("Expiration"),
                  "the reply of the container's agent");
}

absl::Status AwsCredentials::KeepKeys(AwsKeys keys, const std::string& expiration, const std::string& source) {
  HENGE_ASSIGN_OR_RETURN(of_role_, TrimmedKeys(std::move(keys), source));
  // Keys are renewed halfway to their expiry, to tolerate clock skew. Keys without an expiry serve for one request.
  const absl::Time now = absl::Now();
  if (!absl::ParseTime(absl::RFC3339_full, expiration, &expiry_, nullptr)) expiry_ = now;
  renew_at_ = now + (expiry_ - now) / 2;
  return absl::OkStatus();
}

}  // namespace henge
