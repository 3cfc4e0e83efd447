// HTTP requests through libcurl. It keeps its connections between requests.
//
// Owned by the S3 store. One thread uses it, and its calls block.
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
  std::string url;  // encoded; it is sent as it is
  std::vector<std::string> headers = {};
  std::string_view body = {};
  bool avoids_proxy = false;   // whatever the environment says
  bool may_take_long = false;  // the server may be silent for minutes before it answers
};

struct HttpReply {
  int status = 0;
  std::map<std::string, std::string> headers;  // by their names in lower case
  std::string body;
};

class HttpClient {
 public:
  // An empty `ca_file` stands for the system's authorities.
  explicit HttpClient(std::string ca_file) : ca_file_(std::move(ca_file)) {}
  ~HttpClient();
  HttpClient(const HttpClient&) = delete;
  HttpClient& operator=(const HttpClient&) = delete;

  // UNAVAILABLE if another attempt may get a reply, and FAILED_PRECONDITION if not.
  absl::StatusOr<HttpReply> Send(const HttpRequest& request);

 private:
  const std::string ca_file_;
  void* curl_ = nullptr;
};

// Escapes all but the characters that are never reserved, and those in `kept`.
std::string UrlEncoded(std::string_view text, std::string_view kept = "");

}  // namespace henge
