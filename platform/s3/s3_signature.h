// Signs a request to S3 with AWS Signature Version 4. Pure.
//
// libcurl can sign, too, but its releases disagree on how to encode a URL: 8.14 to 8.18 get a '+' wrong. Here the URL
// and the signature are made of the same encoded text.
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
  std::string token;  // of temporary keys
};

// Nothing in it is encoded.
struct S3Request {
  const char* method = "GET";
  std::string key = {};                             // with the prefix; empty: the bucket
  std::map<std::string, std::string> query = {};    // the names need no encoding
  std::map<std::string, std::string> headers = {};  // names in lower case, and values without spaces
  std::string_view body = {};
};

HttpRequest SignS3Request(S3Request request, const S3Place& place, const AwsKeys& keys, absl::Time now);

}  // namespace henge
