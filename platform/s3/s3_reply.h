// Reads a reply of S3 or STS: its XML, and what its error means. Pure.
#pragma once

#include <initializer_list>
#include <string>

#include <pugixml.hpp>

#include "absl/status/status.h"
#include "platform/s3/http_client.h"

namespace henge {

// Whether a request that got this status may succeed later.
bool IsTransientHttpStatus(int status);

class S3Reply {
 public:
  // `has_data`: the body of a success is an object. Any other body may hold an error, also after the status 200.
  S3Reply(HttpReply http, bool has_data);

  // UNAVAILABLE if the same request may succeed later. The message lacks `secrets`, whatever the server has said.
  absl::Status Verdict(std::initializer_list<std::string> secrets) const;

  std::string code() const { return error_.child_value("Code"); }
  // Of the bucket, if the reply names it.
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
