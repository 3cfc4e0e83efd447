// Parses the XML of a reply from S3 or STS, and translates its error into a Status. It does no I/O.
#pragma once

#include <initializer_list>
#include <string>

#include <pugixml.hpp>

#include "absl/status/status.h"
#include "platform/s3/http_client.h"

namespace henge {

// Returns true if a request that got this HTTP status may succeed when retried.
bool IsTransientHttpStatus(int status);

class S3Reply {
 public:
  // If `has_data`, the body of a success is an object's content and is not parsed. Any other body may hold an error,
  // even with the status 200.
  S3Reply(HttpReply http, bool has_data);

  // Returns OK or the reply's error, which is UNAVAILABLE if a retry may succeed. `secrets` are removed from the
  // message.
  absl::Status Verdict(std::initializer_list<std::string> secrets) const;

  std::string code() const { return error_.child_value("Code"); }
  // Returns the bucket's region if the reply names it, and otherwise an empty string.
  std::string region() const;
  std::string Header(const std::string& name) const;
  pugi::xml_node root() const { return xml_.document_element(); }
  HttpReply& http() { return http_; }

 private:
  HttpReply http_;
  pugi::xml_document xml_;
  pugi::xml_node error_;
  bool is_truncated_ = false;
};

}  // namespace henge
