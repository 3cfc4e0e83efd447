#include "platform/s3/s3_signature.h"

#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/sha.h>

#include <array>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"

namespace henge {
namespace {

constexpr char kSigningAlgorithm[] = "AWS4-HMAC-SHA256";

std::string Sha256InHex(std::string_view bytes) {
  std::array<unsigned char, SHA256_DIGEST_LENGTH> digest{};
  SHA256(reinterpret_cast<const unsigned char*>(bytes.data()), bytes.size(), digest.data());
  return absl::BytesToHexString({reinterpret_cast<const char*>(digest.data()), digest.size()});
}

std::string HmacSha256(const std::string& key, absl::string_view text) {
  std::array<unsigned char, SHA256_DIGEST_LENGTH> digest{};
  HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()), reinterpret_cast<const unsigned char*>(text.data()),
       text.size(), digest.data(), nullptr);
  return {digest.begin(), digest.end()};
}

}  // namespace

HttpRequest SignS3Request(S3Request request, const S3Place& place, const AwsKeys& keys, absl::Time now) {
  std::string url = place.BucketUrl();
  if (!request.key.empty() || !place.path_style) url += "/" + UrlEncoded(request.key, "/");
  const size_t host_at = url.find("//") + 2;
  const size_t path_at = url.find('/', host_at);
  const std::string host = url.substr(host_at, path_at - host_at);
  for (auto& [name, value] : request.query) value = UrlEncoded(value);
  const std::string query = absl::StrJoin(request.query, "&", absl::PairFormatter("="));

  const std::string time = absl::FormatTime("%Y%m%dT%H%M%SZ", now, absl::UTCTimeZone());
  const std::string body_hash = Sha256InHex(request.body);
  // The signed host omits a default port, because a proxy may drop that port from the header and so break the
  // signature.
  request.headers["host"] = std::string(absl::StripSuffix(host, url.starts_with("https:") ? ":443" : ":80"));
  request.headers["x-amz-content-sha256"] = body_hash;
  request.headers["x-amz-date"] = time;
  if (!keys.token.empty()) request.headers["x-amz-security-token"] = keys.token;

  HttpRequest http{
      .method = request.method, .url = absl::StrCat(url, query.empty() ? "" : "?", query), .body = request.body};
  std::string canonical = absl::StrCat(request.method, "\n", url.substr(path_at), "\n", query, "\n");
  std::string names;
  for (const auto& [name, value] : request.headers) {
    absl::StrAppend(&canonical, name, ":", value, "\n");
    absl::StrAppend(&names, names.empty() ? "" : ";", name);
    http.headers.push_back(absl::StrCat(name, ": ", value));
  }
  absl::StrAppend(&canonical, "\n", names, "\n", body_hash);

  const std::string scope = absl::StrCat(time.substr(0, time.find('T')), "/", place.region, "/s3/aws4_request");
  std::string key = "AWS4" + keys.secret;
  for (const absl::string_view step : absl::StrSplit(scope, '/')) key = HmacSha256(key, step);
  const std::string signature =
      HmacSha256(key, absl::StrCat(kSigningAlgorithm, "\n", time, "\n", scope, "\n", Sha256InHex(canonical)));
  http.headers.push_back(absl::StrCat("Authorization: ", kSigningAlgorithm, " Credential=", keys.id, "/", scope,
                                      ", SignedHeaders=", names, ", Signature=", absl::BytesToHexString(signature)));
  return http;
}

}  // namespace henge
