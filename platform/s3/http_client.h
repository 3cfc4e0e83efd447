// A blocking HTTP client on libcurl, which reuses its connections between requests.
//
// The S3 store owns it, and uses it on one thread.
#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"

namespace henge {

struct HttpRequest {
  const char* method = "GET";
  std::string url;  // Must be encoded already; it is sent unchanged.
  std::vector<std::string> headers = {};
  std::string_view body = {};
  bool avoids_proxy = false;   // If true, ignores any proxy in the environment.
  bool may_take_long = false;  // If true, the server may stay silent for minutes before it replies.
};

struct HttpReply {
  int status = 0;
  std::map<std::string, std::string> headers;  // keyed by lower-case name
  std::string body;
};

class HttpClient {
 public:
  // An empty `ca_file` selects the system's certificate authorities.
  explicit HttpClient(std::string ca_file) : ca_file_(std::move(ca_file)) {}
  ~HttpClient();
  HttpClient(const HttpClient&) = delete;
  HttpClient& operator=(const HttpClient&) = delete;

  // Returns the server's reply, whatever its HTTP status. Without a reply, returns UNAVAILABLE if a retry may help, and
  // otherwise FAILED_PRECONDITION.
  absl::StatusOr<HttpReply> Send(const HttpRequest& request);

 private:
  const std::string ca_file_;
  void* curl_ = nullptr;
};

// Percent-encodes `text`, except for unreserved characters and those in `kept`.
std::string UrlEncoded(std::string_view text, std::string_view kept = "");

}  // namespace henge
