#include "platform/s3/s3_store.h"

#include <openssl/evp.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <map>
#include <optional>
#include <random>
#include <set>
#include <sstream>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "core/base/backoff.h"
#include "core/base/status_macros.h"
#include "platform/s3/aws_credentials.h"
#include "platform/s3/s3_reply.h"
#include "platform/s3/s3_signature.h"

namespace henge {
namespace {

// A request is retried for this long after its first failure, and then gets one last attempt.
constexpr std::chrono::seconds kS3OutageMax{20};
constexpr absl::Duration kS3PauseFirst = absl::Milliseconds(100);
constexpr absl::Duration kS3PauseMax = absl::Seconds(4);
constexpr size_t kKeysOfDeleteMax = 1000;

struct S3Call {
  const char* doing;  // The verb for error messages, such as "read".
  const char* method = "GET";
  std::string key = {};  // Includes the prefix. If empty, the call is for the bucket.
  std::map<std::string, std::string> query = {};
  std::map<std::string, std::string> headers = {};
  std::string_view body = {};
  const char* result = nullptr;  // The root element that a successful reply must have, if any.
  bool may_take_long = false;
};
using S3ReplyPtr = std::unique_ptr<S3Reply>;

std::string TextOfXml(const pugi::xml_document& xml) {
  std::ostringstream out;
  xml.save(out, "", pugi::format_raw);
  return out.str();
}

std::string Md5InBase64(std::string_view bytes) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  unsigned size = 0;
  EVP_Digest(bytes.data(), bytes.size(), digest.data(), &size, EVP_md5(), nullptr);
  return absl::Base64Escape({reinterpret_cast<const char*>(digest.data()), size});
}

class S3Store final : public ObjectStore {
 public:
  S3Store(S3Place place, VariableReader variable)
      : place_(std::move(place)), http_(place_.ca_file), credentials_(http_, std::move(variable)) {}

  std::string UrlOf(std::string_view key) const override {
    return absl::StrCat("s3://", place_.bucket, "/", place_.prefix, std::string(key));
  }
  absl::StatusOr<Listing> List(const std::string& prefix, Depth depth) override;
  absl::StatusOr<std::string> Get(const std::string& key) override {
    HENGE_ASSIGN_OR_RETURN(const S3ReplyPtr reply, Send({.doing = "read", .key = place_.prefix + key}));
    return std::move(reply->http().body);
  }
  absl::StatusOr<std::string> GetRange(const std::string& key, uint64_t offset, size_t bytes) override;
  absl::Status Put(const std::string& key, std::string_view bytes) override {
    return Send({.doing = "write", .method = "PUT", .key = place_.prefix + key, .body = bytes}).status();
  }
  absl::Status Delete(std::span<const std::string> keys) override;
  absl::StatusOr<Upload> BeginUpload(const std::string& key) override;
  absl::Status UploadPart(Upload* upload, std::string_view bytes) override;
  absl::Status EndUpload(const Upload& upload) override;
  absl::Status AbortUploads(const std::string& prefix) override;

 private:
  absl::StatusOr<S3ReplyPtr> Send(const S3Call& call);
  // Makes one attempt. Sets `*corrected` if it has switched the region or dropped expired keys, so that a retry may
  // succeed.
  absl::StatusOr<S3ReplyPtr> SendOnce(const S3Call& call, bool* corrected);
  absl::Status Misfit(const std::string& key, const char* what) const {
    return absl::FailedPreconditionError(
        absl::StrCat("the store of ", UrlOf(key), " doesn't answer as S3 does: ", what));
  }

  S3Place place_;
  HttpClient http_;
  AwsCredentials credentials_;
  std::minstd_rand jitter_{std::random_device()()};
};

absl::StatusOr<S3ReplyPtr> S3Store::SendOnce(const S3Call& call, bool* corrected) {
  HENGE_ASSIGN_OR_RETURN(const AwsKeys keys, credentials_.Find(place_));
  S3Request plain{call.method, call.key, call.query, call.headers, call.body};
  if (call.method[0] == 'P') plain.headers["content-type"] = "application/octet-stream";
  // Content-MD5 is required for a multi-object delete, and for every write to a bucket with Object Lock, even an empty
  // one.
  if (!call.body.empty() || std::string_view(call.method) == "PUT") {
    plain.headers["content-md5"] = Md5InBase64(call.body);
  }
  HttpRequest request = SignS3Request(std::move(plain), place_, keys, absl::Now());
  request.may_take_long = call.may_take_long;
  HENGE_ASSIGN_OR_RETURN(HttpReply http, http_.Send(request));
  auto reply = std::make_unique<S3Reply>(std::move(http), /*has_data=*/call.method[0] == 'G' && call.result == nullptr);
  absl::Status verdict = reply->Verdict({keys.secret, keys.token});
  if (verdict.ok() && call.result != nullptr && std::string_view(reply->root().name()) != call.result) {
    return absl::UnavailableError("the reply lacks its result: does the endpoint speak S3?");
  }
  if (verdict.ok()) return reply;
  if (const std::string region = reply->region(); IsRegionName(region) && region != place_.region) {
    place_.region = region;
    *corrected = true;
  } else if (reply->code() == "ExpiredToken") {
    credentials_.Forget();
    *corrected = true;
  }
  return verdict;
}

absl::StatusOr<S3ReplyPtr> S3Store::Send(const S3Call& call) {
  std::optional<std::chrono::steady_clock::time_point> failed_at;
  absl::Duration pause = kS3PauseFirst;
  bool was_corrected = false;
  for (int attempts = 1;; ++attempts) {
    const bool is_last = failed_at.has_value() && std::chrono::steady_clock::now() - *failed_at >= kS3OutageMax;
    bool corrected = false;
    absl::StatusOr<S3ReplyPtr> reply = SendOnce(call, &corrected);
    if (reply.ok()) return reply;
    if (corrected && !std::exchange(was_corrected, true)) continue;
    if (!failed_at.has_value()) failed_at = std::chrono::steady_clock::now();
    if (!absl::IsUnavailable(reply.status()) || is_last) {
      return absl::Status(
          reply.status().code(),
          absl::StrCat("can't ", call.doing, " s3://", place_.bucket, "/", call.key.empty() ? place_.prefix : call.key,
                       attempts > 1 ? absl::StrCat(" in ", attempts, " attempts") : "", ": ",
                       reply.status().message()));
    }
    absl::SleepFor(pause * std::uniform_real_distribution(0.5, 1.0)(jitter_));
    pause = NextBackoff(pause, kS3PauseMax);
  }
}

absl::StatusOr<ObjectStore::Listing> S3Store::List(const std::string& prefix, Depth depth) {
  const std::string whole = place_.prefix + prefix;
  S3Call call{.doing = "list", .query = {{"list-type", "2"}, {"prefix", whole}}, .result = "ListBucketResult"};
  if (depth == Depth::kOneLevel) call.query["delimiter"] = "/";
  Listing listing;
  std::set<std::string> tokens;
  for (;;) {
    HENGE_ASSIGN_OR_RETURN(const S3ReplyPtr reply, Send(call));
    for (const pugi::xml_node object : reply->root().children("Contents")) {
      const std::string key = object.child_value("Key");
      if (key.starts_with(whole)) listing.objects[key.substr(whole.size())] = object.child("Size").text().as_ullong();
    }
    for (const pugi::xml_node common : reply->root().children("CommonPrefixes")) {
      const std::string key = common.child_value("Prefix");
      if (!key.starts_with(whole) || key.size() == whole.size()) continue;
      listing.directories.push_back(key.substr(whole.size(), key.size() - whole.size() - 1));
    }
    if (!reply->root().child("IsTruncated").text().as_bool()) return listing;
    const std::string& token = call.query["continuation-token"] = reply->root().child_value("NextContinuationToken");
    if (token.empty() || !tokens.insert(token).second) return Misfit(prefix, "its listing has no next page");
  }
}

absl::StatusOr<std::string> S3Store::GetRange(const std::string& key, uint64_t offset, size_t bytes) {
  absl::StatusOr<S3ReplyPtr> reply =
      Send({.doing = "read",
            .key = place_.prefix + key,
            .headers = {{"range", absl::StrCat("bytes=", offset, "-", offset + bytes - 1)}}});
  if (absl::IsOutOfRange(reply.status())) return "";
  HENGE_RETURN_IF_ERROR(reply.status());
  HttpReply& http = (*reply)->http();
  // A server may ignore the range and reply with the whole object.
  if (http.status == 200) http.body.erase(0, std::min<uint64_t>(offset, http.body.size()));
  http.body.resize(std::min(http.body.size(), bytes));
  return std::move(http.body);
}

absl::Status S3Store::Delete(std::span<const std::string> keys) {
  for (size_t first = 0; first < keys.size(); first += kKeysOfDeleteMax) {
    pugi::xml_document xml;
    pugi::xml_node list = xml.append_child("Delete");
    list.append_child("Quiet").text() = true;
    for (const std::string& key : keys.subspan(first, std::min(kKeysOfDeleteMax, keys.size() - first))) {
      list.append_child("Object").append_child("Key").text() = (place_.prefix + key).c_str();
    }
    const std::string body = TextOfXml(xml);
    const S3Call call{
        .doing = "delete in", .method = "POST", .query = {{"delete", ""}}, .body = body, .result = "DeleteResult"};
    absl::Status deleted = Send(call).status();
    // Fall back to single deletes, because Google Cloud Storage has no multi-object delete.
    for (size_t i = first; absl::IsFailedPrecondition(deleted) && i < keys.size(); ++i) {
      absl::Status one = Send({.doing = "delete", .method = "DELETE", .key = place_.prefix + keys[i]}).status();
      if (!one.ok() && !absl::IsNotFound(one)) return one;
      if (i + 1 == keys.size()) return absl::OkStatus();
    }
    HENGE_RETURN_IF_ERROR(deleted);
  }
  return absl::OkStatus();
}

absl::StatusOr<ObjectStore::Upload> S3Store::BeginUpload(const std::string& key) {
  HENGE_ASSIGN_OR_RETURN(const S3ReplyPtr reply, Send({.doing = "write",
                                                       .method = "POST",
                                                       .key = place_.prefix + key,
                                                       .query = {{"uploads", ""}},
                                                       .result = "InitiateMultipartUploadResult"}));
  Upload upload{.key = key, .id = reply->root().child_value("UploadId")};
  if (upload.id.empty()) return Misfit(key, "it gives an upload no id");
  return upload;
}

absl::Status S3Store::UploadPart(Upload* upload, std::string_view bytes) {
  HENGE_ASSIGN_OR_RETURN(
      const S3ReplyPtr reply,
      Send({.doing = "write",
            .method = "PUT",
            .key = place_.prefix + upload->key,
            .query = {{"partNumber", absl::StrCat(upload->tags.size() + 1)}, {"uploadId", upload->id}},
            .body = bytes}));
  upload->bytes += bytes.size();
  if (upload->tags.emplace_back(reply->Header("etag")).empty()) return Misfit(upload->key, "it gives a part no ETag");
  return absl::OkStatus();
}

absl::Status S3Store::EndUpload(const Upload& upload) {
  pugi::xml_document xml;
  pugi::xml_node list = xml.append_child("CompleteMultipartUpload");
  for (size_t i = 0; i < upload.tags.size(); ++i) {
    pugi::xml_node part = list.append_child("Part");
    part.append_child("PartNumber").text() = i + 1;
    part.append_child("ETag").text() = upload.tags[i].c_str();
  }
  const std::string body = TextOfXml(xml);
  const absl::StatusOr<S3ReplyPtr> ended = Send({.doing = "write",
                                                 .method = "POST",
                                                 .key = place_.prefix + upload.key,
                                                 .query = {{"uploadId", upload.id}},
                                                 .body = body,
                                                 .result = "CompleteMultipartUploadResult",
                                                 .may_take_long = true});
  if (!absl::IsNotFound(ended.status())) return ended.status();
  // An earlier attempt may have completed the upload and lost its reply, so check whether the object exists.
  HENGE_ASSIGN_OR_RETURN(const Listing found, List(upload.key, Depth::kAll));
  return found.objects.contains("") && found.objects.at("") == upload.bytes ? absl::OkStatus() : ended.status();
}

absl::Status S3Store::AbortUploads(const std::string& prefix) {
  const std::string whole = place_.prefix + prefix;
  S3Call call{.doing = "list the uploads in",
              .query = {{"prefix", whole}, {"uploads", ""}},
              .result = "ListMultipartUploadsResult"};
  std::set<std::string> markers;
  for (;;) {
    HENGE_ASSIGN_OR_RETURN(const S3ReplyPtr reply, Send(call));
    for (const pugi::xml_node upload : reply->root().children("Upload")) {
      const S3Call abort{.doing = "abort the upload of",
                         .method = "DELETE",
                         .key = upload.child_value("Key"),
                         .query = {{"uploadId", upload.child_value("UploadId")}}};
      if (!abort.key.starts_with(whole)) continue;
      if (absl::Status aborted = Send(abort).status(); !aborted.ok() && !absl::IsNotFound(aborted)) return aborted;
    }
    if (!reply->root().child("IsTruncated").text().as_bool()) return absl::OkStatus();
    const std::string& key = call.query["key-marker"] = reply->root().child_value("NextKeyMarker");
    const std::string& id = call.query["upload-id-marker"] = reply->root().child_value("NextUploadIdMarker");
    if (!markers.insert(key + id).second) return Misfit(prefix, "its list of uploads has no next page");
  }
}

}  // namespace

std::unique_ptr<ObjectStore> MakeS3Store(S3Place place, VariableReader variable) {
  return std::make_unique<S3Store>(std::move(place), std::move(variable));
}

}  // namespace henge
