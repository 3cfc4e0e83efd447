#include "platform/s3/s3_reply.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"

namespace henge {
namespace {

constexpr size_t kS3MessageBytesMax = 300;

struct S3Meaning {
  std::string_view code;
  absl::StatusCode status;
  const char* advice;
};

using enum absl::StatusCode;
constexpr S3Meaning kS3Meanings[] = {
    {"NoSuchBucket", kFailedPrecondition, ": create the bucket, or correct backup_dir"},
    {"InvalidAccessKeyId", kPermissionDenied, ": check the credentials of the node"},
    {"SignatureDoesNotMatch", kPermissionDenied, ": check the secret key of the node"},
    {"AccessDenied", kPermissionDenied,
     ": check the credentials of the node, and the rights that docs/guide/backup.md lists"},
    {"RequestTimeTooSkewed", kFailedPrecondition, ": correct the clock of the node"},
    {"PermanentRedirect", kFailedPrecondition, ": correct s3.region or s3.endpoint"},
    {"AuthorizationHeaderMalformed", kFailedPrecondition, ": correct s3.region"},
    {"NoSuchKey", kNotFound, ""},
    {"NoSuchUpload", kNotFound, ""},
    {"InvalidRange", kOutOfRange, ""},
    {"SlowDown", kUnavailable, ""},
    {"Throttling", kUnavailable, ""},
    {"ThrottlingException", kUnavailable, ""},
    {"KMS.ThrottlingException", kUnavailable, ""},
    {"InternalError", kUnavailable, ""},
    {"ServiceUnavailable", kUnavailable, ""},
    {"RequestTimeout", kUnavailable, ""},
    {"OperationAborted", kUnavailable, ""},
    {"IDPCommunicationError", kUnavailable, ""},
    // The next three errors mean that the request's body was damaged in transit.
    {"XAmzContentSHA256Mismatch", kUnavailable, ""},
    {"BadDigest", kUnavailable, ""},
    {"IncompleteBody", kUnavailable, ""},
};

S3Meaning MeaningOfHttp(int status) {
  if (status == 401 || status == 403) return {"", kPermissionDenied, ": check the credentials of the node"};
  if (status == 416) return {"", kOutOfRange, ""};
  return {"", IsTransientHttpStatus(status) ? kUnavailable : kFailedPrecondition, ""};
}

}  // namespace

bool IsTransientHttpStatus(int status) {
  return status == 408 || status == 429 || (status >= 500 && status != 501 && status != 507);
}

S3Reply::S3Reply(HttpReply http, bool has_data) : http_(std::move(http)) {
  if (http_.body.empty() || (has_data && http_.status / 100 == 2)) return;
  is_truncated_ = xml_.load_buffer(http_.body.data(), http_.body.size()).status != pugi::status_ok;
  // The replies of STS and of a multi-object delete nest their Error element one level down.
  error_ = std::string_view(root().name()) == "Error" ? root() : root().child("Error");
}

std::string S3Reply::Header(const std::string& name) const {
  const auto found = http_.headers.find(name);
  return found == http_.headers.end() ? "" : found->second;
}

std::string S3Reply::region() const {
  const std::string named = Header("x-amz-bucket-region");
  return named.empty() ? error_.child_value("Region") : named;
}

absl::Status S3Reply::Verdict(std::initializer_list<std::string> secrets) const {
  if (http_.status / 100 == 2 && error_.empty()) {
    return is_truncated_ ? absl::UnavailableError("the reply is no whole XML: does the endpoint speak S3?")
                         : absl::OkStatus();
  }
  const auto* const known = std::ranges::find(kS3Meanings, code(), &S3Meaning::code);
  const S3Meaning meaning = known == std::end(kS3Meanings) ? MeaningOfHttp(http_.status) : *known;
  std::string said = error_.empty() ? "no error of S3" : absl::StrCat(code(), ", ", error_.child_value("Message"));
  for (const std::string& secret : secrets) {
    if (!secret.empty()) absl::StrReplaceAll({{secret, "..."}}, &said);
  }
  if (said.ends_with('.')) said.pop_back();
  return {meaning.status, absl::StrCat("HTTP ", http_.status, " (",
                                       absl::CHexEscape(said.substr(0, kS3MessageBytesMax)), ")", meaning.advice)};
}

}  // namespace henge
