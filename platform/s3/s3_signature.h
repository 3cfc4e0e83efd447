// A pure function that signs a request to S3 with AWS Signature Version 4.
//
// libcurl can sign too, but its releases disagree on how to encode a URL: 8.14 to 8.18 get a '+' wrong. This code
// builds the URL and the signature from the same encoded text.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "absl/time/time.h"
#include "platform/s3/http_client.h"
#include "platform/s3/s3_settings.h"

namespace henge {

struct AwsKeys {
  std::string id;
  std::string secret;
  std::string token;  // The session token, which only temporary keys have.
};

// A request before signing. Its fields are not URL-encoded yet.
struct S3Request {
  const char* method = "GET";
  std::string key = {};                             // Includes the prefix. If empty, the request is for the bucket.
  std::map<std::string, std::string> query = {};    // The names must not need encoding.
  std::map<std::string, std::string> headers = {};  // Names must be in lower case, and values have no spaces.
  std::string_view body = {};
};

HttpRequest SignS3Request(S3Request request, const S3Place& place, const AwsKeys& keys, absl::Time now);

}  // namespace henge
