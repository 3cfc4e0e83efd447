#include "platform/s3/http_client.h"

#include <curl/curl.h>

#include <array>
#include <memory>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"

namespace henge {
namespace {

using CurlLong = long;  // NOLINT(google-runtime-int): the type of libcurl's options

constexpr CurlLong kConnectSeconds = 5;
// A transfer is aborted if it stays below kStallBytesPerSecond for kStallSeconds. For a request with `may_take_long`,
// the time is kLongStallSeconds.
constexpr CurlLong kStallBytesPerSecond = 1;
constexpr CurlLong kStallSeconds = 10;
constexpr CurlLong kLongStallSeconds = 120;
constexpr size_t kHttpReplyBytesMax = size_t{64} << 20;

size_t TakeHttpBody(char* data, size_t /*one*/, size_t bytes, void* reply) {
  std::string& body = static_cast<HttpReply*>(reply)->body;
  if (body.size() + bytes > kHttpReplyBytesMax) return 0;
  body.append(data, bytes);
  return bytes;
}

size_t TakeHttpHeader(char* data, size_t /*one*/, size_t bytes, void* reply) {
  const absl::string_view line(data, bytes);
  if (const size_t colon = line.find(':'); colon != absl::string_view::npos) {
    static_cast<HttpReply*>(reply)->headers[absl::AsciiStrToLower(line.substr(0, colon))] =
        std::string(absl::StripAsciiWhitespace(line.substr(colon + 1)));
  }
  return bytes;
}

absl::Status StatusOfCurl(CURLcode code, const char* details) {
  const std::string why = details[0] == '\0' ? curl_easy_strerror(code) : details;
  if (code == CURLE_PEER_FAILED_VERIFICATION || code == CURLE_SSL_CACERT_BADFILE) {
    return absl::FailedPreconditionError(absl::StrCat(why, ": name the authority of its certificate in s3.ca"));
  }
  if (code == CURLE_WRITE_ERROR) return absl::FailedPreconditionError("the reply is larger than any that S3 gives");
  if (code == CURLE_URL_MALFORMAT || code == CURLE_UNSUPPORTED_PROTOCOL) return absl::FailedPreconditionError(why);
  return absl::UnavailableError(why);
}

}  // namespace

HttpClient::~HttpClient() { curl_easy_cleanup(curl_); }

absl::StatusOr<HttpReply> HttpClient::Send(const HttpRequest& request) {
  if (curl_ == nullptr) curl_ = curl_easy_init();
  if (curl_ == nullptr) return absl::UnavailableError("libcurl can't begin a request");
  curl_easy_reset(curl_);
  CURLcode code = CURLE_OK;
  const auto set = [&](CURLoption option, auto value) {
    if (code == CURLE_OK) code = curl_easy_setopt(curl_, option, value);
  };
  std::unique_ptr<curl_slist, decltype(&curl_slist_free_all)> list(nullptr, curl_slist_free_all);
  for (const std::string& header : request.headers) list.reset(curl_slist_append(list.release(), header.c_str()));
  HttpReply reply;
  std::array<char, CURL_ERROR_SIZE> details{};
  set(CURLOPT_URL, request.url.c_str());
  set(CURLOPT_PATH_AS_IS, CurlLong{1});
  if (request.avoids_proxy) set(CURLOPT_PROXY, "");
  set(CURLOPT_PROTOCOLS_STR, "http,https");
  set(CURLOPT_HTTP_VERSION, CurlLong{CURL_HTTP_VERSION_1_1});
  set(CURLOPT_CUSTOMREQUEST, request.method);
  if (request.method[0] == 'P') {
    set(CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(request.body.size()));
    set(CURLOPT_POSTFIELDS, request.body.empty() ? "" : request.body.data());
  }
  set(CURLOPT_HTTPHEADER, list.get());
  if (!ca_file_.empty()) set(CURLOPT_CAINFO, ca_file_.c_str());
  set(CURLOPT_NOSIGNAL, CurlLong{1});
  set(CURLOPT_CONNECTTIMEOUT, kConnectSeconds);
  set(CURLOPT_LOW_SPEED_LIMIT, kStallBytesPerSecond);
  set(CURLOPT_LOW_SPEED_TIME, request.may_take_long ? kLongStallSeconds : kStallSeconds);
  set(CURLOPT_WRITEFUNCTION, &TakeHttpBody);
  set(CURLOPT_WRITEDATA, &reply);
  set(CURLOPT_HEADERFUNCTION, &TakeHttpHeader);
  set(CURLOPT_HEADERDATA, &reply);
  set(CURLOPT_ERRORBUFFER, details.data());
  if (code == CURLE_OK) code = curl_easy_perform(curl_);
  CurlLong status = 0;
  if (code == CURLE_OK) code = curl_easy_getinfo(curl_, CURLINFO_RESPONSE_CODE, &status);
  curl_easy_reset(curl_);  // Clears the handle's options, which point to local variables.
  if (code != CURLE_OK) return StatusOfCurl(code, details.data());
  reply.status = static_cast<int>(status);
  return reply;
}

std::string UrlEncoded(std::string_view text, std::string_view kept) {
  std::string encoded;
  for (const char c : text) {
    const bool is_plain = absl::ascii_isalnum(static_cast<unsigned char>(c)) || c == '-' || c == '.' || c == '_' ||
                          c == '~' || kept.find(c) != std::string_view::npos;
    encoded += is_plain ? std::string(1, c) : absl::StrFormat("%%%02X", static_cast<unsigned char>(c));
  }
  return encoded;
}

}  // namespace henge
