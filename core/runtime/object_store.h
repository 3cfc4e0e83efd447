// The interface through which backups use a bucket of an object store such as S3.
//
// All calls block, and a single worker makes them. Each call retries internally for as long as that may help. Keys are
// relative to the store's prefix.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

namespace henge {

class ObjectStore {
 public:
  // The maximum number of parts in a multipart upload. Every part but the last must have at least 5 MiB.
  static constexpr uint64_t kUploadPartsMax = 10'000;

  struct Listing {
    std::map<std::string, uint64_t> objects;  // Maps each key, without the listed prefix, to its object's size.
    std::vector<std::string> directories;     // The names have neither the prefix nor the final slash.
  };
  enum class Depth : uint8_t { kOneLevel, kAll };

  virtual ~ObjectStore() = default;

  // Returns the key's URL, for messages.
  virtual std::string UrlOf(std::string_view key) const = 0;

  virtual absl::StatusOr<Listing> List(const std::string& prefix, Depth depth) = 0;
  // Reads a whole object, which should be small. Returns NOT_FOUND if there is no such object.
  virtual absl::StatusOr<std::string> Get(const std::string& key) = 0;
  // Reads `bytes` bytes from `offset` on. Returns fewer only at the end of the object.
  virtual absl::StatusOr<std::string> GetRange(const std::string& key, uint64_t offset, size_t bytes) = 0;
  virtual absl::Status Put(const std::string& key, std::string_view bytes) = 0;
  // Deletes the objects. A key without an object is not an error.
  virtual absl::Status Delete(std::span<const std::string> keys) = 0;

  // A multipart upload in progress. Its object becomes visible only after EndUpload().
  struct Upload {
    std::string key;
    std::string id;
    std::vector<std::string> tags;  // The ETag of each part uploaded so far.
    uint64_t bytes = 0;
  };
  virtual absl::StatusOr<Upload> BeginUpload(const std::string& key) = 0;
  virtual absl::Status UploadPart(Upload* upload, std::string_view bytes) = 0;
  virtual absl::Status EndUpload(const Upload& upload) = 0;
  // Frees the parts of all unfinished uploads whose keys begin with `prefix`.
  virtual absl::Status AbortUploads(const std::string& prefix) = 0;
};

}  // namespace henge
